package apply

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/plan"
)

// A refetch moves a log into the backup, like any original. With Options.Aside, its files then go on to another disk. At any
// moment, each has a complete copy in one of those two places.

// partSuffix marks a copy that has not been verified yet.
const partSuffix = ".part"

func isRefetch(a *plan.Action) bool { return a.Kind == plan.Refetch }

// refetches reports whether the run moves a partition's directory out of a root.
func (l *layout) refetches(r *root, partition string) bool {
	return slices.ContainsFunc(l.todoFor[at{r, partition}], isRefetch)
}

// onlyRefetches reports whether every log either stays as it is or leaves its directory, so that verifyElections is all there is to verify.
func (l *layout) onlyRefetches() bool {
	return !slices.ContainsFunc(l.todo, func(a *plan.Action) bool { return !isRefetch(a) })
}

// refuseUnasked refuses a refetch that nobody checks against the running cluster.
func (x *run) refuseUnasked() error {
	if slices.ContainsFunc(x.l.todo, isRefetch) && (x.opt.MayRefetch == nil || !x.opt.InPlace) {
		return refused("this plan moves a log aside, which is safe only while another broker leads it. Run kafsck repair LOGDIR --bootstrap-server HOST:PORT; nothing was written")
	}
	return nil
}

// mayRefetch asks the cluster, directly before the first change.
func (x *run) mayRefetch(list []*journal) error {
	var partitions []string
	for a := range lists.Pointers(x.done.Plan.Actions) {
		if isRefetch(a) && a.Carried() {
			partitions = append(partitions, a.Partition)
		}
	}
	if len(partitions) == 0 {
		return x.verifyElections(list, nil)
	}
	if x.opt.MayRefetch == nil {
		return refused("this repair moves a log aside, which needs an answer of the cluster. Give --bootstrap-server, or revert it with kafsck repair undo; nothing was moved")
	}
	if err := x.opt.MayRefetch(partitions); err != nil {
		return &Refused{Reason: err.Error() + "; nothing was moved or repaired", IsByCluster: true}
	}
	return x.verifyElections(list, partitions)
}

// asideOf returns the folder on another disk for the logs that leave a root, or "".
func (x *run) asideOf(r *root) string {
	leavesRoot := func(a *plan.Action) bool { return isRefetch(a) && x.l.roots[a.Root] == r }
	if x.opt.Aside == "" || !slices.ContainsFunc(x.l.todo, leavesRoot) {
		return ""
	}
	return filepath.Join(x.opt.Aside, fmt.Sprintf("refetched-%s-%d", x.l.plan.ID, r.index))
}

// asideFile returns the path of an original on the other disk, or "" if it stays in the backup.
func (j *journal) asideFile(file string) string {
	if j.Aside == "" || !slices.Contains(j.Removed, parent(file)) {
		return ""
	}
	return filepath.Join(j.Aside, filepath.FromSlash(file))
}

// original returns where an original is once it has left the root.
func (j *journal) original(file string) string {
	inBackup := j.dir.path(oldFolder, file)
	if aside := j.asideFile(file); aside != "" {
		isInBackup, _ := exists(inBackup) // the caller meets the same error
		if isAside, _ := exists(aside); isAside && !isInBackup {
			return aside
		}
	}
	return inBackup
}

// offload takes the originals of the removed folders from the backup to the other disk.
func (j *journal) offload(sys system) error {
	for _, m := range j.Moves {
		if aside := j.asideFile(m.File); aside != "" && m.Old {
			if err := transfer(sys, j.dir.path(oldFolder, m.File), aside); err != nil {
				return err
			}
		}
	}
	return nil
}

// reload reverses offload, however far that has got.
func (j *journal) reload(sys system) error {
	if j.Aside == "" {
		return nil
	}
	for _, m := range j.Moves {
		if aside := j.asideFile(m.File); aside != "" && m.Old {
			if err := cmp.Or(transfer(sys, aside, j.dir.path(oldFolder, m.File)), removeIfPresent(sys, aside+partSuffix)); err != nil {
				return err
			}
		}
	}
	for _, dir := range slices.Backward(j.Removed) {
		if err := removeIfPresent(sys, filepath.Join(j.Aside, filepath.FromSlash(dir))); err != nil {
			return err
		}
	}
	return removeIfPresent(sys, j.Aside)
}

// transfer moves a file to another file system, unless it is there already. Only a verified copy gets the new name.
func transfer(sys system, from, to string) error {
	info, err := os.Lstat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	isCopied, err := exists(to)
	if err != nil {
		return err
	}
	if !isCopied {
		if err := copyVerified(sys, from, to+partSuffix, info); err != nil {
			return err
		}
		if err := sys.Rename(to+partSuffix, to); err != nil {
			return err
		}
	}
	for dir, levels := filepath.Dir(to), 3; levels > 0; dir, levels = filepath.Dir(dir), levels-1 { // its folders may be new too
		if err := sys.SyncDir(dir); err != nil {
			return err
		}
	}
	return sys.Remove(from)
}

func copyVerified(sys system, from, to string, info fs.FileInfo) error {
	if err := cmp.Or(makeParents(sys, to), removeIfPresent(sys, to)); err != nil {
		return err
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := sys.Create(to)
	if err != nil {
		return err
	}
	want := sha256.New()
	_, err = io.Copy(io.MultiWriter(target, want), source)
	if err := cmp.Or(err, target.Close()); err != nil {
		return err
	}
	if err := cmp.Or(sys.CopyAttributes(to, info), sys.SyncFile(to)); err != nil {
		return err
	}
	got, err := sumOf(context.Background(), to)
	if err == nil && got != hex.EncodeToString(want.Sum(nil)) {
		return fmt.Errorf("%s differs from %s, of which it should be a copy", to, from)
	}
	return err
}
