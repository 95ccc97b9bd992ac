package input

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"kafsck/format/archive"
	"kafsck/internal/budget"
	"kafsck/internal/overlap"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// maxChanged is how many files a note about changes names.
const maxChanged = 5

// Changes collects the .log files that changed after they were listed. What was read from such a
// file may be inconsistent.
type Changes struct {
	paths []string // at most maxChanged
	n     int
	first string // what happened to the first file
	// Failed are the files that could not be checked.
	Failed []logdir.PathError
}

// CheckPartitions calls Check for the segments of the given directories, several directories at a
// time.
func (x *Changes) CheckPartitions(dirs []*logdir.Partition) {
	for looks := range overlap.Map(len(dirs), budget.Requests(), func(i int) (looks []look) {
		for _, s := range dirs[i].Segments {
			if s.Log != nil && mayChange(s.Log) {
				looks = append(looks, lookAt(s.Log))
			}
		}
		return looks
	}) {
		for _, l := range looks {
			x.compare(l)
		}
	}
}

// Check compares a file's size and modification time with the values seen at discovery.
func (x *Changes) Check(f *logdir.File) {
	if mayChange(f) {
		x.compare(lookAt(f))
	}
}

// mayChange reports whether f is a segment on disk. A member of an archive does not change.
func mayChange(f *logdir.File) bool {
	fsys, _ := f.Source()
	return f.Kind == logdir.KindLog && f.Err == nil && f.Mode.IsRegular() && archive.Of(fsys) == nil
}

// look is the result of a new stat call on a file.
type look struct {
	file *logdir.File
	info fs.FileInfo
	err  error
}

func lookAt(f *logdir.File) look {
	info, err := rofs.Stat(f.Source())
	return look{f, info, err}
}

func (x *Changes) compare(l look) {
	f, info, err := l.file, l.info, l.err
	what := ""
	switch {
	case errors.Is(err, fs.ErrNotExist):
		what = "was deleted or renamed"
	case err != nil:
		x.Failed = append(x.Failed, logdir.PathError{Path: f.Path, Err: fmt.Errorf("checking whether it changed: %w", segment.PlainCause(err))})
		return
	case info.Size() > f.Size:
		what = fmt.Sprintf("grew by %s bytes", words.Comma(info.Size()-f.Size))
	case info.Size() < f.Size:
		what = fmt.Sprintf("shrank by %s bytes", words.Comma(f.Size-info.Size()))
	case !info.ModTime().Equal(f.ModTime):
		what = "was written to"
	default:
		return
	}
	if x.n++; x.n == 1 {
		x.first = what
	}
	if len(x.paths) < maxChanged {
		x.paths = append(x.paths, f.Path)
	}
}

// Notes returns a note about the changes, if there were any.
func (x *Changes) Notes() []logdir.Note {
	if x.n == 0 {
		return nil
	}
	text := fmt.Sprintf("%s %s while it was read", x.paths[0], x.first)
	if x.n > 1 {
		text = fmt.Sprintf("%s .log files changed while they were read: %s %s; ", words.Comma(x.n), x.paths[0], x.first)
		text += "also " + strings.Join(x.paths[1:], ", ")
		if more := x.n - len(x.paths); more > 0 {
			text += fmt.Sprintf(" and %s more", words.Comma(more))
		}
	}
	text += ". A process is writing here, so the results for the ends of these logs may be out of date. A copy, or the files of a stopped broker, would be certain."
	return []logdir.Note{{Kind: logdir.NoteChanged, Paths: x.paths, Text: text}}
}
