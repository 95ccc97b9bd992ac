package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Undone is what Undo did.
type Undone struct {
	Plan  string   // id
	Roots []string // the roots that were restored
	Files int      // the number of originals that were restored
	Taken int      // the number of added files that were removed
}

// Undo reverses an in-place repair in all roots of the run. path is a backup folder, its journal, or the directory that
// was repaired. Undo also reverses an interrupted repair, and finishes an interrupted Undo.
//
// It refuses, and changes nothing, if a broker is running or an original is missing or altered. It also refuses if
// anything has changed since the repair, because a broker's writes would be lost.
func Undo(ctx context.Context, path string) (*Undone, error) { return undo(ctx, disk{}, path) }

const undoneMeanwhile = "another kafsck has already undone the repair of %s; nothing was changed"

func undo(ctx context.Context, sys system, path string) (*Undone, error) {
	named, err := findBackup(path)
	if err != nil {
		return nil, err
	}
	first, list, err := readJournals(named)
	if errors.Is(err, fs.ErrNotExist) {
		return dropUnjournalled(sys, named)
	} else if err != nil {
		return nil, err
	}
	var dirs []string
	for _, j := range list {
		dirs = append(dirs, j.logDir())
	}
	release, err := holdDirs(dirs)
	if err != nil {
		return nil, err
	}
	defer release()
	// Another run may have finished before this one locked the directories.
	if first, list, err = readJournals(first.dir); errors.Is(err, fs.ErrNotExist) {
		return nil, refused(undoneMeanwhile, path)
	} else if err != nil {
		return nil, err
	}
	done := &Undone{Plan: first.Plan}
	if prepared(first, list) {
		if err := done.revert(ctx, sys, list); err != nil {
			return nil, err
		}
	}
	var created []string
	for _, j := range list {
		created = append(created, j.CreatedRoots...)
	}
	// Remove the backup that the user named last, so that the same command finishes an interrupted undo.
	for _, b := range append(slices.DeleteFunc(slices.Clone(first.All), func(b backup) bool { return b == first.dir || !b.exists() }), first.dir) {
		if err := b.remove(sys); err != nil {
			return nil, undoHalfway(err, first.dir)
		}
	}
	for _, dir := range created { // only now, because an interrupted undo must be able to lock the directory again
		if err := removeIfPresent(sys, dir); err != nil {
			return nil, fmt.Errorf("the repair is undone, but the directory that it created remains: %w", err)
		}
	}
	return done, nil
}

// prepared reports whether all roots of a run have a complete journal. If not, either no root has changed or all have
// been restored.
func prepared(first *journal, list []*journal) bool {
	return len(list) == len(first.All) && !slices.ContainsFunc(list, func(j *journal) bool { return j.State == stateStage })
}

// revert restores the roots.
func (u *Undone) revert(ctx context.Context, sys system, list []*journal) error {
	if allIn(list, stateReady) {
		_, err := unbegun.follow(sys, list, ctx.Err)
		return err
	}
	complete := allIn(list, stateDone)
	began, err := backward.follow(sys, list, func() error {
		for _, j := range list {
			u.Roots = append(u.Roots, j.Root)
			if err := u.count(j); err != nil {
				return err
			}
		}
		return cmp.Or(unchanged(ctx, list, goBack), ctx.Err())
	})
	if !began && errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w. Repeat the command as the user who applied the repair; nothing was changed", err)
	}
	_, refusal := errors.AsType[*Refused](err)
	isNotHalfway := !began && (refusal || complete)
	if err == nil || isNotHalfway {
		return err
	}
	return undoHalfway(err, list[0].dir)
}

func allIn(list []*journal, s state) bool {
	return !slices.ContainsFunc(list, func(j *journal) bool { return j.State != s })
}

// dropUnjournalled removes a backup that has no journal, because a run was stopped at its first or last step.
func dropUnjournalled(sys system, b backup) (*Undone, error) {
	release, err := holdDirs([]string{b.logDir()})
	if err != nil {
		return nil, err
	}
	defer release()
	held, err := b.holdsOriginals()
	switch {
	case err != nil:
		return nil, err
	case held:
		return nil, refused("%s has originals, but no %s. Move the journal back; nothing was changed", b, journalName)
	case !b.exists():
		return nil, refused(undoneMeanwhile, b)
	}
	return &Undone{Plan: b.plan()}, b.remove(sys)
}

// count adds the files that the undo of a root restores and removes. For an interrupted undo, it includes those already
// done.
func (u *Undone) count(j *journal) error {
	if j.State != stateReady {
		u.Files += len(j.Splices)
	}
	if j.State != stateReady && len(j.Moves) == 0 { // the repair has only removed empty folders
		u.Files += len(j.Removed)
	}
	for _, m := range j.Moves {
		aside, asideErr := exists(j.original(m.File))
		waits, waitsErr := exists(j.waiting(m.File))
		if err := cmp.Or(asideErr, waitsErr); err != nil {
			return err
		}
		begun := j.State == stateUndo || j.State == stateGone
		switch {
		case m.Old && (aside || begun):
			u.Files++
		case !m.Old && (!waits || begun):
			u.Taken++
		}
	}
	return nil
}

// readJournals reads all journals of the run that a backup belongs to. It refuses if the backup was moved, because the
// journals then describe other folders. It also refuses if a journal is missing after files have been moved.
func readJournals(named backup) (first *journal, list []*journal, err error) {
	if first, err = readJournal(named); err != nil {
		return nil, nil, err
	}
	here, err := os.Stat(named.file(journalName))
	if err != nil {
		return nil, nil, err
	}
	found := false
	var gone backup
	for _, dir := range first.All {
		if info, err := os.Stat(dir.file(journalName)); err == nil && os.SameFile(here, info) {
			found, first.dir = true, dir
		}
		switch j, err := readJournal(dir); {
		case !strings.HasSuffix(string(dir), beforeID+first.Plan):
			return nil, nil, refused("%s and %s belong to different plans; nothing was changed", first.dir, dir)
		case errors.Is(err, fs.ErrNotExist):
			gone = dir // nothing has been moved in any root yet, or this root's undo is complete
		case err != nil:
			return nil, nil, err
		default:
			list = append(list, j)
		}
	}
	// The directories may not be locked yet, so another undo can have removed the journal in the meantime.
	if _, err := os.Stat(named.file(journalName)); err != nil {
		return nil, nil, err
	}
	if !found {
		return nil, nil, refused("%s was moved or copied. Its journal is for %s, with the originals in %s. Move both back there, then undo again; nothing was changed", first.dir, first.Root, strings.Join(words.Each(first.All), ", "))
	}
	if gone != "" && slices.ContainsFunc(list, (*journal).changedRoot) {
		return nil, nil, refused("the repair covered several directories, and one folder of originals is missing: %s. Move it back, then run the undo again; nothing was changed", gone)
	}
	return first, list, nil
}

// undoHalfway wraps an error that occurred after an undo began.
func undoHalfway(err error, b backup) error {
	return &incomplete{err, fmt.Sprintf("the undo is incomplete, so do not start the broker. Run kafsck repair undo %s to finish it", b)}
}

// findBackup returns a backup of the repair that the user's path refers to.
func findBackup(path string) (backup, error) {
	abs, err := realPath(path)
	if flat := backup(path); errors.Is(err, fs.ErrNotExist) && flat.flat() && flat.exists() {
		abs, err = filepath.Abs(path)
	}
	if errors.Is(err, fs.ErrNotExist) { // the repair may have moved it aside
		if parent, parentErr := realPath(filepath.Dir(filepath.Clean(path))); parentErr == nil {
			if found := backupsThatChanged(filepath.Join(parent, filepath.Base(path))); len(found) > 0 {
				return onlyBackup(path, found)
			}
		}
	}
	if err != nil {
		return "", err
	}
	abs = strings.TrimRight(strings.TrimSuffix(abs, journalName), "."+string(filepath.Separator))
	if _, id, _ := strings.Cut(filepath.Base(abs), beforeID); goodID(id) {
		return backup(abs), nil
	}
	var found []backup
	open := unfinishedIn(abs)
	for _, b := range slices.Concat(backupsAround(abs), backupsAround(filepath.Dir(abs))) {
		name := strings.TrimSuffix(string(b), beforeID+b.plan())
		belongs := name == abs || name == filepath.Dir(abs)+"."+filepath.Base(abs) || filepath.Dir(name) == abs
		if !belongs {
			j, err := readJournal(b)
			belongs = err == nil && (j.Root == abs || j.logDir() == abs)
		}
		isWanted := belongs && (open == nil || open.Plan == b.plan())
		if isWanted && !slices.ContainsFunc(found, func(o backup) bool { return o.plan() == b.plan() }) {
			found = append(found, b)
		}
	}
	if len(found) == 0 {
		found = backupsThatChanged(abs)
	}
	info, err := os.Stat(abs)
	isKafkaFile := err == nil && !info.IsDir() && logdir.IsKafkaFile(filepath.Base(abs))
	if len(found) == 0 && isKafkaFile {
		return findBackup(filepath.Dir(path)) // kafsck repair takes a file for its directory
	}
	return onlyBackup(path, found)
}

// backupsThatChanged returns a backup of each repair that changed a path, which may lie inside its root or above it.
func backupsThatChanged(abs string) (found []backup) {
	parent := filepath.Dir(abs)
	for _, b := range slices.Concat(backupsAround(parent), backupsAround(filepath.Dir(parent)), backupsBelow(abs, maxFolderDepth)) {
		j, err := readJournal(b)
		if err == nil && j.changes(abs) && !slices.ContainsFunc(found, func(o backup) bool { return o.plan() == b.plan() }) {
			found = append(found, b)
		}
	}
	return found
}

// maxFolderDepth is how far below a folder of nodes or disks their backups are looked for.
const maxFolderDepth = 4

// backupsBelow lists the backups in a folder and in its subfolders, without entering partitions.
func backupsBelow(dir string, depth int) (list []backup) {
	if depth == 0 || logdir.IsLogDir(os.DirFS(dir)) {
		return backupsAround(dir)
	}
	entries, _ := os.ReadDir(dir) // no backup was made in a folder that this user cannot list
	for _, e := range entries {
		below := filepath.Join(dir, e.Name())
		_, id, _ := strings.Cut(e.Name(), beforeID)
		switch {
		case !e.IsDir():
		case goodID(id):
			list = append(list, backup(below))
		default:
			list = append(list, backupsBelow(below, depth-1)...)
		}
	}
	return list
}

// changes reports whether the repair changed the given path, or anything below it.
func (j *journal) changes(abs string) bool {
	files := slices.Clone(j.Removed)
	for _, m := range j.Moves {
		files = append(files, m.File)
	}
	for _, s := range j.Splices {
		files = append(files, s.File)
	}
	return slices.ContainsFunc(files, func(file string) bool {
		changed := filepath.Join(j.logDir(), filepath.FromSlash(file))
		return changed == abs || strings.HasPrefix(changed, abs+string(filepath.Separator))
	})
}

func onlyBackup(path string, found []backup) (backup, error) {
	// A run that was killed before it wrote its journal leaves a folder, and has changed nothing.
	repairs := lists.Filter(found, func(b backup) bool {
		holdsOriginals, err := b.holdsOriginals()
		return holdsOriginals || err != nil
	})
	if len(repairs) > 0 {
		found = repairs
	}
	switch len(found) {
	case 0:
		return "", refused("%s was not repaired in place: there is no journal in it or next to it (DIR.kafsck-ID/%s)", path, journalName)
	case 1:
		return found[0], nil
	}
	slices.SortStableFunc(found, func(a, b backup) int { return b.written().Compare(a.written()) })
	return "", refused("%s was repaired in place more than once. Name the repair to undo, starting with the latest, which is listed first: %s", path, strings.Join(words.Each(found), ", "))
}
