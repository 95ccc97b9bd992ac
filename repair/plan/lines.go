package plan

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/internal/words"
)

// EditLines sets or removes lines of an offset checkpoint and updates the count. Other lines keep their bytes
// and order. An edited line that occurs twice becomes one, at the place of the first.
//
//	0             0
//	3             3
//	kv 0 812      kv 0 812
//	t 0 300   ->  t 0 280        t 0 = 280
//	kv 1 77       kv 1 77
//
// Empty content starts a new file. Of several edits for one partition, the last counts. A file that Kafka would refuse
// is an error.
func EditLines(content []byte, edits []OffsetLine) ([]byte, error) {
	f := checkpoint.ParseOffsets(content)
	if f.Malformed != nil {
		return nil, fmt.Errorf("not edited, because the file is malformed: %s", f.Malformed)
	}
	// A valid file has two header lines and then one for each entry.
	lines := splitLines(content)
	lines = lines[min(2, len(lines)):]
	if len(lines) != len(f.Entries) {
		return nil, fmt.Errorf("not edited, because it has %d lines for %d entries", len(lines), len(f.Entries))
	}
	done := make([]bool, len(edits))
	last := map[OffsetLine]int{}
	for j, e := range edits {
		last[e.key()] = j
	}
	var out words.Phrases
	for i, e := range f.Entries {
		at, edited := last[OffsetLine{Topic: e.Topic, Partition: e.Partition}]
		switch {
		case !edited:
			out.Add(lines[i])
		case edits[at].Offset != nil && !done[at]:
			out.Add(edits[at].text())
		}
		if edited {
			done[at] = true
		}
	}
	for j, e := range edits {
		if !done[j] && e.Offset != nil && last[e.key()] == j {
			out.Add(e.text())
		}
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "0\n%d\n", len(out))
	for _, l := range out {
		b.WriteString(l + "\n")
	}
	return b.Bytes(), nil
}

// Dir returns the name of the partition's directory.
func (l *OffsetLine) Dir() string { return l.Topic + "-" + strconv.Itoa(int(l.Partition)) }

func (l *OffsetLine) text() string {
	return l.Topic + " " + strconv.Itoa(int(l.Partition)) + " " + strconv.FormatInt(*l.Offset, 10)
}

// splitLines splits as java.io.BufferedReader does: at LF, CR and CR LF.
func splitLines(b []byte) []string {
	s := strings.ReplaceAll(strings.ReplaceAll(string(b), "\r\n", "\n"), "\r", "\n")
	if s = strings.TrimSuffix(s, "\n"); s == "" {
		return nil
	}
	return strings.Split(s, "\n")
}

const (
	HighWatermarks = "replication-offset-checkpoint"
	RecoveryPoints = "recovery-point-offset-checkpoint"
	LogStarts      = "log-start-offset-checkpoint"
	CleanerOffsets = "cleaner-offset-checkpoint"
	CleanMarker    = ".kafka_cleanshutdown"
)

// MaxTextFile bounds the text files that are hashed: discovery reads no larger ones.
const MaxTextFile = 16 << 20

// key is the line without its offset.
func (l OffsetLine) key() OffsetLine {
	l.Offset = nil
	return l
}
