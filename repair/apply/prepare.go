package apply

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"kafsck/repair/plan"
)

// prepare performs the steps of a repair in place that need disk space, without changing any root. It returns the
// complete journals.
func (x *run) prepare(ctx context.Context, written []*root) (list []*journal, err error) {
	if err := x.openRoots(ctx); err != nil {
		return nil, err
	}
	for _, r := range written {
		j, err := x.beginBackup(r, written)
		if err != nil {
			return nil, err
		}
		list = append(list, j)
	}
	if err := x.makeFiles(ctx); err != nil {
		return nil, err
	}
	if err := x.stillListed(); err != nil {
		return nil, err
	}
	if err := x.verify(ctx); err != nil {
		return nil, err
	}
	for _, d := range x.l.drops {
		x.done.Dropped = append(x.done.Dropped, x.droppedInPlace(d))
	}
	record, err := json.MarshalIndent(&x.done, "", "\t")
	if err != nil {
		return nil, err
	}
	for i, r := range written {
		if err := x.flushPassedSegments(r); err != nil {
			return nil, err
		}
		if err := x.listChanges(r, list[i]); err != nil {
			return nil, err
		}
		if err := x.completeBackup(list[i], append(record, '\n')); err != nil {
			return nil, err
		}
	}
	for _, j := range list {
		j.State = stateReady
		if err := cmp.Or(ctx.Err(), j.write(x.sys)); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// beginBackup starts an empty backup. Its first journal lets an undo find all that an interrupted run leaves.
func (x *run) beginBackup(r *root, written []*root) (*journal, error) {
	j := &journal{dir: r.backup, Type: "repair-journal", Version: journalVersion, Plan: x.l.plan.ID, State: stateStage, Root: r.host, Partition: r.Partition,
		Name: r.Name, CreatedRoots: x.created, Command: x.opt.Command, Partial: x.l.plan.Patch != nil && !r.Partition}
	j.Aside = x.asideOf(r)
	j.WorkDir, _ = os.Getwd() // it only helps to repeat the command
	for _, o := range written {
		j.All = append(j.All, o.backup)
	}
	locked, err := exists(j.lockPath())
	j.HadLock = locked && !hasLockMark(j.lockPath())
	if err != nil {
		return nil, err
	}
	if err := r.backup.empty(x.sys); err != nil {
		return nil, err
	}
	if err := makeParents(x.sys, r.backup.file(journalName)); err != nil {
		return nil, err
	}
	if err := x.protect(r, j); err != nil {
		return nil, err
	}
	return j, j.write(x.sys)
}

// droppedInPlace describes where the backup keeps some dropped bytes.
func (x *run) droppedInPlace(d *drop) plan.Dropped {
	dropped, at := d.told(), d.root.backup.path(oldFolder, d.file)
	if t := x.l.target(d.root, d.file); t != nil && t.splice != nil {
		at = d.root.backup.path(cutFolder, t.splice.savedName(d.file))
	}
	dropped.Kept = filepath.ToSlash(at[len(d.root.backup)+1:])
	return dropped
}

// completeBackup adds the record of the run, the folders for the originals and the reserves, and flushes all.
func (x *run) completeBackup(j *journal, record []byte) error {
	if err := writeFile(x.sys, j.dir.file(reportName), record); err != nil {
		return err
	}
	for _, m := range j.Moves {
		if !m.Old {
			continue
		}
		if err := makeParents(x.sys, j.dir.path(oldFolder, m.File)); err != nil {
			return err
		}
	}
	ahead := folderSpace(len(j.Made)+len(j.Removed), len(j.Moves))
	back := ahead
	for _, s := range j.Splices {
		ahead, back = ahead+s.New+block, back+s.oldStored+block
	}
	if err := errors.Join(j.dir.reserve(x.sys, forwardReserve, ahead), j.dir.reserve(x.sys, undoReserve, back)); err != nil {
		return err
	}
	return j.dir.sync(x.sys)
}

// folderSpace is enough for the gate, for some new folders, and for the entries of files that move between folders.
func folderSpace(folders, moves int) int64 {
	const entriesInBlock = 32
	return block * int64(3+folders+moves/entriesInBlock)
}

// knownSum returns the SHA-256 of an input, or "".
func knownSum(in *plan.PlanInput) string {
	if in.SHA256 == plan.NotHashed {
		return ""
	}
	return in.SHA256
}

// listChanges records in a journal the changes to make in its root.
func (x *run) listChanges(r *root, j *journal) error {
	moves := map[string]*move{}
	at := func(file string) *move {
		if moves[file] == nil {
			moves[file] = &move{File: file}
		}
		return moves[file]
	}
	kept := map[string]bool{}
	for _, c := range x.l.plan.Closed {
		if c.Root != r.index {
			continue
		}
		files, err := closedFiles(r.host, c)
		if err != nil {
			return err
		}
		for _, in := range files {
			kept[in.File] = true
		}
		j.Closed = append(j.Closed, c.Describe(files))
	}
	folders := map[string]bool{}
	for _, t := range x.l.files {
		if t.root != r {
			continue
		}
		for dir := parent(t.file); dir != "."; dir = parent(dir) {
			folders[dir] = true
		}
		if x.stays(t) && kept[t.file] {
			continue
		}
		if x.stays(t) {
			kept[t.file] = true
			j.Stays = append(j.Stays, stay{t.file, r.inputs[t.file].Size, knownSum(r.inputs[t.file]), r.infos[t.file].ModTime()})
			continue
		}
		if s := t.splice; s != nil {
			kept[t.file] = true
			j.Splices = append(j.Splices, splicedSegment{t.file, *s, r.inputs[t.file].Size, t.sum, s.oldSum})
			continue
		}
		info, err := os.Lstat(x.staged(t))
		if err == nil && t.sum != "" { // without a hash, it is a link to an original
			err = x.setAccess(x.staged(t), j.inRoot(t.file), info)
		}
		if err != nil {
			return err
		}
		m := at(t.file)
		m.New, m.Size, m.SHA256, m.ModTime = true, t.size, t.sum, info.ModTime()
	}
	for name, in := range r.inputs {
		if !kept[name] {
			m := at(name)
			m.Old, m.OldSize, m.OldSHA256, m.OldModTime = true, in.Size, knownSum(in), r.infos[name].ModTime()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(moves)) {
		j.Moves = append(j.Moves, *moves[name])
	}
	was := map[string]bool{}
	for _, dir := range r.folders {
		was[dir] = true
		if x.l.removes(r, dir) && !x.l.keepsFolder(r, dir) {
			j.Removed = append(j.Removed, dir)
		} else {
			j.Folders = append(j.Folders, dir)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(folders)) {
		if !was[dir] {
			j.Made = append(j.Made, dir)
		}
	}
	return nil
}
