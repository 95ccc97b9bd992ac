package assemble

import (
	"fmt"
	"io"
	"iter"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/logread"
	"kafsck/segment"
)

// FileRange is the bytes [From, To) of a file.
type FileRange struct {
	File     *logdir.File
	Member   *Member // in place of File
	From, To int64
}

// PlannedLog is a log that is not written yet: the bytes of each .log file, by name.
type PlannedLog map[string][]FileRange

// sections opens each range in log order. A range holds whole batches, so it can be read by itself.
func (l PlannedLog) sections(r *logread.Reader) iter.Seq2[string, *io.SectionReader] {
	return func(yield func(string, *io.SectionReader) bool) {
		for _, name := range lists.SortedKeys(l) {
			for _, x := range l[name] {
				if x.Member != nil {
					data, err := x.Member.open()
					if !r.Check(err) || !yield(x.Member.bundle.Name, io.NewSectionReader(data, x.From, x.To-x.From)) {
						return
					}
					continue
				}
				f, err := x.File.Open()
				if err != nil {
					r.Check(fmt.Errorf("%s: %w", x.File.Path, err))
					return
				}
				more := yield(x.File.Path, io.NewSectionReader(f, x.From, x.To-x.From))
				if f.Close(); !more || r.Err() != nil {
					return
				}
			}
		}
	}
}

// Frames yields the frames of the whole log.
func (l PlannedLog) Frames(r *logread.Reader) iter.Seq[*segment.Frame] {
	return func(yield func(*segment.Frame) bool) {
		for path, s := range l.sections(r) {
			for f, err := range segment.Walk(s, s.Size(), segment.ScanOptions{}) {
				if err != nil {
					err = fmt.Errorf("%s: %w", path, err)
				}
				if !r.Check(err) || !yield(f) {
					return
				}
			}
		}
	}
}
