package model

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// IdList formats ids as Kafka's tools do: "[1, 2]".
func IdList(ids []int32) string { return "[" + words.Join(ids, ", ") + "]" }

// BrokerList formats broker ids or names: "broker 1", "brokers 1 and 2".
func BrokerList[T any](names []T) string {
	return words.Plural(len(names), "broker ", "brokers ") + words.List(words.Each(names))
}

func Evidencef(format string, args ...any) finding.Evidence {
	return finding.Evidence{Claim: fmt.Sprintf(format, args...)}
}

// HasCode reports whether one of the findings has the code.
func HasCode(list []finding.Finding, code finding.Code) bool {
	return slices.ContainsFunc(list, func(f finding.Finding) bool { return f.Code == code })
}

// UnreadFile turns a failed read into a PathError with the path of the file.
func UnreadFile(failed *segment.ReadError) logdir.PathError {
	plain := *failed
	plain.Path = ""
	if pe, ok := errors.AsType[*fs.PathError](plain.Err); ok {
		plain.Err = pe.Err
	}
	return logdir.PathError{Path: failed.Path, Err: &plain}
}

// FailedRead turns a failed read into a PathError. The path is that of the file if err names one, and otherwise
// dir.
func FailedRead(dir string, err error) logdir.PathError {
	if failed, ok := errors.AsType[*segment.ReadError](err); ok && failed.Path != "" {
		return UnreadFile(failed)
	}
	return logdir.PathError{Path: dir, Err: err}
}

func BoolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
