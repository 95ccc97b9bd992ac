package knownfile

import (
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
)

// closedName is the file that the folder of an incident gets when it is closed.
const closedName = "closed.jsonl"

// ClosedLine returns the last line of that file. ms is the time of the incident's last evidence.
func ClosedLine(ms int64) []byte {
	return fmt.Appendf(nil, "{\"type\":\"closed\",\"timeMs\":%d}\n", ms)
}

// ReadEvidence adds the losses of an incident's earlier evidence, which settle the events that it has seen. With
// onlyGone, they never account for records that a copy still has.
func (l *List) ReadEvidence(in io.Reader, onlyGone bool) error {
	return l.read(File{Name: "the first evidence", settles: true, onlyGone: onlyGone}, in)
}

// IsPast reports whether a file lies in the folder of an incident that was closed before the present one. l may be nil.
func (l *List) IsPast(name string) bool {
	if l == nil {
		return false
	}
	dir := filepath.Dir(name)
	return dir != l.Folder && slices.ContainsFunc(l.Files, func(f File) bool {
		isEarlier := l.BeganMs == 0 || f.newestMs < l.BeganMs
		return f.closed && isEarlier && filepath.Dir(f.Name) == dir
	})
}

// Past returns a new list with only the files of the past incidents.
func (l *List) Past() *List {
	past := &List{Folder: l.Folder, partitions: maps.Clone(l.partitions)}
	past.Files = slices.DeleteFunc(slices.Clone(l.Files), func(f File) bool { return !l.IsPast(f.Name) })
	for name, list := range past.partitions {
		past.partitions[name] = slices.DeleteFunc(slices.Clone(list), func(p *Partition) bool { return !l.IsPast(p.File) })
	}
	return past
}

// HasPresent reports whether some file is not of a past incident. l may be nil.
func (l *List) HasPresent() bool {
	return l != nil && slices.ContainsFunc(l.Files, func(f File) bool { return !l.IsPast(f.Name) })
}

// PastUntilMs returns the newest time that the files of past incidents show, or 0. l may be nil.
func (l *List) PastUntilMs() (ms int64) {
	if l == nil {
		return 0
	}
	for _, f := range l.Files {
		if f.closed && l.IsPast(f.Name) {
			ms = max(ms, f.newestMs)
		}
	}
	return ms
}
