package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/format/bundle"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// The consequences that unchanged names in a refusal, one for each operation that calls it.
const (
	goBack   = "an undo would lose newer data, or mix old and new files"
	goOn     = "continuing would mix old and new files"
	notAgain = "the repair was already applied, and cannot be applied again"
)

// unchanged refuses if an original is not where the journals say, or if something, such as a broker, has written to the
// directories since the repair. It must be called before anything is moved.
//
//	moved, or to be     by size and SHA-256, or by size and time if the file was never read
//	spliced             by the size and the changed bytes
//	left as it was      by size and time; by SHA-256, if that is known, where the time is another
//	whatever else       has come since
func unchanged(ctx context.Context, list []*journal, what string) error {
	for _, j := range list {
		if j.State == stateGone { // the root is restored, and a broker may be running on it
			continue
		}
		d := &differences{j: j, what: what}
		if err := cmp.Or(d.moves(ctx), d.splices(ctx), d.rest(ctx)); err != nil {
			return err
		}
		if len(d.lost) > 0 {
			return refused("%s lacks some of the original files that the repair moved there: %s. Restore them from another copy of the directory if you have one; nothing was changed", j.dir.file(oldFolder), words.Some(d.lost, 5))
		}
		if len(d.since) > 0 {
			return refused("%s has changed since the repair, perhaps because a broker ran: %s. So %s. The originals are in %s; nothing was changed", j.Root, words.Some(d.since, 5), what, j.dir.file(oldFolder))
		}
	}
	return nil
}

// differences collects the ways in which a root and its backup folder differ from a journal.
type differences struct {
	j     *journal
	what  string   // goBack, goOn or notAgain
	lost  []string // originals that are missing or altered
	since []string // changes made since the repair
}

// moves looks at the files that the repair moves. See journal for where they may be.
func (d *differences) moves(ctx context.Context) error {
	j := d.j
	for _, m := range j.Moves {
		at, old := j.inRoot(m.File), j.original(m.File)
		there, thereErr := exists(at)
		aside, asideErr := exists(old)
		waits, waitsErr := exists(j.waiting(m.File))
		if err := cmp.Or(thereErr, asideErr, waitsErr); err != nil {
			return err
		}
		if m.Old && aside {
			if err := d.hold(ctx, &d.lost, m.File, old, m.OldSize, m.OldSHA256, m.OldModTime); err != nil {
				return err
			}
		}
		var err error
		isReplaced := m.New && !waits // the new file has left the backup, so the one in the root is not the original
		originalIsInRoot := there && !isReplaced
		switch {
		case m.Old && !aside && !originalIsInRoot:
			d.lost = append(d.lost, m.File+" is missing")
		case m.Old && !aside && j.State == stateDone:
			err = d.hold(ctx, &d.lost, m.File, at, m.OldSize, m.OldSHA256, m.OldModTime)
		case m.Old && !aside: // it was not moved yet, or is back
			err = d.hold(ctx, &d.since, m.File, at, m.OldSize, m.OldSHA256, m.OldModTime)
		case m.New && !waits && !there:
			d.since = append(d.since, m.File+" is gone")
		case m.New && !waits:
			err = d.hold(ctx, &d.since, m.File, at, m.Size, m.SHA256, m.ModTime)
		case there:
			d.since = append(d.since, m.File+" is new")
		}
		willBeMovedIn := m.New && waits && d.what == goOn
		if err == nil && willBeMovedIn {
			err = d.hold(ctx, &d.since, j.waiting(m.File), j.waiting(m.File), m.Size, m.SHA256, m.ModTime)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// splices checks the segments that the repair modifies in place. While a splice is in progress, only its saved bytes
// can be verified.
func (d *differences) splices(ctx context.Context) error {
	j := d.j
	for _, s := range j.Splices {
		if err := d.hold(ctx, &d.lost, s.savedName(s.File), j.dir.path(cutFolder, s.savedName(s.File)), s.Old, s.OldSHA256, time.Time{}); err != nil {
			return err
		}
		if d.what == goOn {
			if err := d.hold(ctx, &d.since, j.waiting(s.File), j.waiting(s.File), s.New, s.SHA256, time.Time{}); err != nil {
				return err
			}
		}
		wrong, err := s.differs(ctx, j.inRoot(s.File), j.State)
		if err != nil {
			return err
		}
		if wrong != "" {
			d.since = append(d.since, s.File+" "+wrong)
		}
	}
	return nil
}

// differs describes how a segment differs from what is expected in a state of the repair, or returns "".
func (s *splicedSegment) differs(ctx context.Context, file string, now state) (string, error) {
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return "is gone", nil
	} else if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	size, length, sum := s.newSize(), s.New, s.SHA256
	if now == stateReady {
		size, length, sum = s.OldSize, s.Old, s.OldSHA256
	}
	// A repair or an undo that was killed during the splice leaves any size between its position and the longer version.
	wasInterrupted := now == stateMove || now == stateUndo
	if wasInterrupted && s.At <= info.Size() && info.Size() <= max(size, s.OldSize) {
		return "", nil
	}
	if info.Size() != size {
		return fmt.Sprintf("has %d bytes instead of %d", info.Size(), size), nil
	}
	got, err := sumOfRange(ctx, f, s.At, length)
	return words.If(got != sum, "has different contents", ""), err
}

// hold appends a message to list if a file does not have the given size and SHA-256. Without a hash, it compares the
// modification time.
func (d *differences) hold(ctx context.Context, list *[]string, name, file string, size int64, sum string, modified time.Time) error {
	wrong, err := differs(ctx, file, size, sum, modified)
	if wrong != "" {
		*list = append(*list, name+" "+wrong)
	}
	return err
}

// differs describes how a file differs from the given size and SHA-256, or returns "" if it matches.
func differs(ctx context.Context, file string, size int64, sum string, modified time.Time) (string, error) {
	info, err := os.Lstat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "is missing", nil
	case err != nil:
		return "", err
	case !info.Mode().IsRegular():
		return "is not a regular file", nil
	case info.Size() != size:
		return fmt.Sprintf("has %d bytes instead of %d", info.Size(), size), nil
	case sum == "":
		return words.If(info.ModTime().Equal(modified), "", "has another modification time"), nil
	}
	got, err := sumOf(ctx, file)
	if err != nil || got == sum {
		return "", err
	}
	return "has different contents", nil
}

// rest checks everything else in the root.
func (d *differences) rest(ctx context.Context) error {
	j := d.j
	j.forgetMetadataLog()
	checked, stays := map[string]bool{}, map[string]*stay{}
	for _, m := range j.Moves {
		checked[m.File] = true
	}
	for _, s := range j.Splices {
		checked[s.File] = true
	}
	for _, c := range j.Closed {
		files, err := closedFiles(j.Root, c)
		if err != nil {
			return err
		}
		for _, in := range files {
			checked[in.File] = true
		}
		if c.Describe(files) != c {
			d.since = append(d.since, "the files before "+c.Before+" differ")
		}
	}
	for i := range j.Stays {
		stays[j.Stays[i].File] = &j.Stays[i]
	}
	folders := map[string]bool{} // true if the folder must exist
	for _, dir := range slices.Concat(j.Removed, j.Made) {
		folders[dir] = false
	}
	for _, dir := range j.Folders {
		folders[dir] = true
	}
	seen := map[string]bool{}
	err := filepath.WalkDir(j.Root, func(p string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		rel, err := filepath.Rel(j.Root, p)
		if err != nil {
			return err
		}
		name := path.Join(j.prefix(), filepath.ToSlash(rel))
		_, isFolder := folders[name]
		outside := j.Partial && filepath.Dir(p) == j.Root && !isFolder && !checked[name] && stays[name] == nil
		switch {
		case !e.IsDir() && bundle.IsPrestartFile(name): // the steps run prestart between the repair and the start
			return nil
		case outside, logdir.IsRepairFile(name), name == logdir.MetadataDir && !isFolder:
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		case p == j.Root && !e.IsDir():
			d.since = append(d.since, "it is no longer a folder")
			return nil
		case e.IsDir():
			seen[name] = true
			if !isFolder && p != j.Root {
				d.since = append(d.since, name+" is new")
				return fs.SkipDir
			}
			return nil
		}
		s := stays[name]
		switch {
		case s == nil && name == lockName && j.ownsLock:
		case s == nil && !checked[name]:
			d.since = append(d.since, name+" is new")
		case s != nil:
			seen[name] = true
			wrong, err := s.differs(ctx, j.inRoot(name))
			if err != nil {
				return err
			}
			if wrong != "" {
				d.since = append(d.since, name+" "+wrong)
			}
		}
		return nil
	})
	if err != nil {
		if _, lookErr := os.Lstat(j.Root); !errors.Is(lookErr, fs.ErrNotExist) { // the repair may have removed a root that is a partition directory
			return err
		}
	}
	gone := map[string]bool{}
	for _, dir := range j.Folders {
		gone[dir] = !seen[dir]
		if gone[dir] && !gone[path.Dir(dir)] {
			d.since = append(d.since, dir+" is gone")
		}
	}
	for _, s := range j.Stays {
		if !seen[s.File] && !gone[path.Dir(s.File)] && !bundle.IsPrestartFile(s.File) {
			d.since = append(d.since, s.File+" is gone")
		}
	}
	return nil
}

// forgetMetadataLog stops watching a metadata log that the repair leaves as it is. Raft writes to it before the log
// manager of a node refuses the marker folder.
func (j *journal) forgetMetadataLog() {
	inside := func(name string) bool { return strings.HasPrefix(name+"/", logdir.MetadataDir+"/") }
	moved := slices.ContainsFunc(j.Moves, func(m move) bool { return inside(m.File) })
	if moved || slices.ContainsFunc(j.Splices, func(s splicedSegment) bool { return inside(s.File) }) {
		return
	}
	j.Folders = slices.DeleteFunc(j.Folders, inside)
	j.Stays = slices.DeleteFunc(j.Stays, func(s stay) bool { return inside(s.File) })
	j.Closed = slices.DeleteFunc(j.Closed, func(c plan.ClosedSegments) bool { return inside(c.Before) })
}

// differs describes how a file has changed, or returns "" if it has not. The broker's lock file is never opened,
// because closing it would release the lock that this process holds.
func (s *stay) differs(ctx context.Context, file string) (string, error) {
	info, err := os.Lstat(file)
	if err != nil {
		return "", err
	}
	same := info.ModTime().Equal(s.ModTime) || path.Base(s.File) == lockName
	if same && info.Mode().IsRegular() && info.Size() == s.Size {
		return "", nil
	}
	return differs(ctx, file, s.Size, s.SHA256, s.ModTime)
}

// prefix returns the part of the plan's file names that precedes the path within the root. It is the directory's name
// for a partition directory, and "" otherwise.
func (j *journal) prefix() string {
	if !j.Partition {
		return ""
	}
	for _, m := range j.Moves {
		first, _, _ := strings.Cut(m.File, "/")
		return first
	}
	for _, dir := range slices.Concat(j.Removed, j.Folders) {
		first, _, _ := strings.Cut(dir, "/")
		return first
	}
	return filepath.Base(j.Root)
}
