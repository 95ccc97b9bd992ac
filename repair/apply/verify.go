package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/files/rofs"
	"kafsck/logdir"
	"kafsck/repair"
)

// verify compares the result with the plan: what leaves the logs, the findings that must be gone, and what a broker
// makes of it when it starts. It reads the changed logs as a quick run does.
func (x *run) verify(ctx context.Context) error {
	x.countBytes()
	x.unread = map[at][]logdir.UnreadRange{}
	var findings []func() error
	for _, r := range x.l.roots {
		if r.written {
			findings = append(findings, func() error { return x.verifyFindings(ctx, r) })
		}
	}
	if err := x.verifyLosses(ctx); err != nil {
		return err
	}
	remaining := parallel(findings) // what a start makes of the result is the better explanation
	return cmp.Or(x.verifyStarts(ctx), x.verifyRebuilt(), remaining)
}

func (x *run) fail(where, format string, args ...any) error {
	return &Failed{Where: where, What: fmt.Sprintf(format, args...)}
}

func readFull(r io.ReaderAt, b []byte, at int64) error {
	n, err := r.ReadAt(b, at)
	if n == len(b) {
		return nil
	}
	if err == nil || err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// result opens the result of one root as a case of its own.
func (x *run) result(r *root) (*logdir.Case, error) {
	if x.inPlace {
		return logdir.DiscoverFS(x.overlay(r), filepath.Base(r.host), logdir.Options{})
	}
	at := filepath.Join(x.stage, filepath.FromSlash(r.Name))
	if !r.Partition {
		return logdir.Discover([]string{at}, logdir.Options{})
	}
	var dirs []string
	for _, t := range x.l.files {
		dir, _, _ := strings.Cut(t.file, "/")
		if dir = filepath.Join(at, dir); t.root == r && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return logdir.Discover(dirs, logdir.Options{})
}

// resultOrInput opens a root as a broker will find it. It fails if any part cannot be listed.
func (x *run) resultOrInput(r *root) (c *logdir.Case, err error) {
	if r.written {
		c, err = x.result(r)
	} else {
		c, err = logdir.Discover([]string{r.Path}, logdir.Options{})
	}
	if err == nil {
		err = firstObstacle(c.Errors)
	}
	if err != nil && c != nil {
		c.Close()
	}
	return c, err
}

// firstObstacle returns the first failed read that prevents a verification. Bad sectors do not, because zeros in
// their place are judged like any damage. Nor does a partition's text file without read permission, because no plan
// changes that partition.
func firstObstacle(failed []logdir.PathError) error {
	for _, e := range failed {
		ofPartition := path.Base(e.Path) == "leader-epoch-checkpoint" || path.Base(e.Path) == "partition.metadata"
		if !rofs.IsBadSectors(e) && !(ofPartition && errors.Is(e, fs.ErrPermission)) {
			return e
		}
	}
	return nil
}

// isCut reports whether an action that a promise rests on was taken out of the plan.
func (l *layout) isCut(p *repair.Promise) bool {
	return slices.ContainsFunc(p.Actions, func(id string) bool { return l.cut[id] })
}

func (l *layout) isLeft(id string) bool {
	return slices.ContainsFunc(l.left, func(n NotDone) bool { return n.ID == id })
}

// waits: an action on the partition is not done, so that the promise is for another day.
func (x *run) waits(p *repair.Promise) bool {
	if slices.ContainsFunc(p.Actions, x.l.isLeft) {
		return true
	}
	for i := range x.l.plan.Actions {
		a := &x.l.plan.Actions[i]
		if a.Root == p.Root && (a.Partition == p.Partition || a.Dir == p.Dir) && x.l.isLeft(a.ID) {
			return true
		}
	}
	return false
}

// dirOf is the slash path of a partition directory below its root.
func dirOf(r *root, p *logdir.Partition) string {
	if r.Partition {
		return path.Base(cmp.Or(filepath.ToSlash(p.HostPath), p.Root))
	}
	return path.Base(p.Root)
}
