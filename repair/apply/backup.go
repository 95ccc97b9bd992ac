package apply

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/internal/lists"
	"kafsck/logdir"
)

// backup is where a repair in place keeps the originals and the journal of one root. A broker does not start with a
// foreign folder in its log directory, so the backup is a folder beside it:
//
//	/kafka/data.kafsck-ID/journal.json     /kafka/data.t-0.kafsck-ID/… for the root /kafka/data/t-0
//	                     /old/t-0/0.index
//
// A partition outside any log directory has that folder directly beside it.
//
// If the log directory is a mount point, or the user cannot write beside it, the backup is instead a name prefix for
// plain files inside it, which Kafka ignores:
//
//	/kafka/data/.originals.kafsck-ID.journal.json
//	            .originals.kafsck-ID.old.t-0%2F0.index
type backup string

// The parts of a backup.
const (
	newFolder   = "new"  // new files not yet moved into place, and the bytes that splices add
	oldFolder   = "old"  // originals
	cutFolder   = "cut"  // the bytes that splices remove
	dirsFolder  = "dirs" // in a flat backup, empty files with the owner and mode of each removed folder
	journalName = "journal.json"
	statePrefix = "state-" // an empty file, so that a change of the state needs no space
	// The reserve files preallocate the space that the changes and their undo will need.
	forwardReserve, undoReserve = "reserve", "reserve-for-undo"
)

const (
	flatPrefix = ".originals"
	beforeID   = ".kafsck-"
)

// backupOf returns the backup that an earlier run of the plan started for a root, or else the one to create.
func backupOf(r *root, plan string) backup {
	logDir := logDirOf(r.host, r.Partition)
	beside, inside := logDir, filepath.Join(logDir, flatPrefix)
	if r.Partition {
		beside, inside = beside+"."+filepath.Base(r.host), fmt.Sprint(inside, "-", r.index)
	}
	folder, flat := backup(beside+beforeID+plan), backup(inside+beforeID+plan)
	isLoneCopy := r.Partition && !logdir.IsLogDir(os.DirFS(logDir))
	if isLoneCopy && !folder.exists() && !flat.exists() { // no broker reads the folder that it lies in
		return backup(r.host + beforeID + plan)
	}
	goesBeside := !flat.exists() && hasRoomBeside(filepath.Dir(logDir), logDir)
	if folder.exists() || goesBeside {
		return folder
	}
	return flat
}

// backupsAround lists the backups beside and inside a log directory. Some may be those of a directory with a longer name.
func backupsAround(logDir string) []backup { return new(Backups).around(logDir) }

// Backups finds the backups of many log directories. It lists each folder only once, so it does not see later changes.
// The zero value is ready for use.
type Backups struct {
	candidates map[string][]os.DirEntry // by folder
}

func (known *Backups) candidatesIn(dir string) []os.DirEntry {
	if _, isListed := known.candidates[dir]; !isListed {
		if known.candidates == nil {
			known.candidates = map[string][]os.DirEntry{}
		}
		entries, _ := os.ReadDir(dir) // no backup was made in a folder that this user cannot list
		known.candidates[dir] = lists.Filter(entries, func(e os.DirEntry) bool { return strings.Contains(e.Name(), beforeID) })
	}
	return known.candidates[dir]
}

func (known *Backups) finishedAround(logDir string) []backup {
	return lists.Filter(known.around(filepath.Clean(logDir)), func(b backup) bool {
		s, _ := b.state()
		return s == stateDone
	})
}

func (known *Backups) around(logDir string) (list []backup) {
	for dir, prefix := range map[string]string{filepath.Dir(logDir): filepath.Base(logDir) + ".", logDir: flatPrefix} {
		for _, e := range known.candidatesIn(dir) {
			before, after, found := strings.Cut(e.Name(), beforeID)
			id, _, _ := strings.Cut(after, ".")
			hasBackupName := found && goodID(id) && strings.HasPrefix(e.Name(), prefix)
			isBeside := dir != logDir // a backup is a folder there, and a set of files inside the log directory
			if hasBackupName && e.IsDir() == isBeside {
				list = append(list, backup(filepath.Join(dir, before+beforeID+id)))
			}
		}
	}
	list = append(list, backupsOfCopies(logDir)...)
	slices.Sort(list)
	return slices.Compact(list)
}

// backupsOfCopies lists the backups of the copied partitions in a folder that is no log directory.
func backupsOfCopies(dir string) (list []backup) {
	if logdir.IsLogDir(os.DirFS(dir)) {
		return nil
	}
	entries, _ := os.ReadDir(dir) // no backup was made in a folder that this user cannot list
	for _, e := range entries {
		_, id, _ := strings.Cut(e.Name(), beforeID)
		b := backup(filepath.Join(dir, e.Name()))
		if e.IsDir() && goodID(id) && b.isOfCopy() {
			list = append(list, b)
		}
	}
	return list
}

// isOfCopy reports whether the backup lies directly beside the partition that it belongs to.
func (b backup) isOfCopy() bool {
	repaired := strings.TrimSuffix(string(b), beforeID+b.plan())
	if logdir.IsLogDir(os.DirFS(repaired)) {
		return false
	}
	j, err := readJournal(b)
	return err == nil && j.Partition && j.Root == repaired
}

// plan returns the id of the plan.
func (b backup) plan() string {
	return string(b[strings.LastIndex(string(b), beforeID)+len(beforeID):])
}

// logDir returns the log directory, for a backup without a journal.
func (b backup) logDir() string {
	if b.flat() {
		return b.folder()
	}
	if b.isOfCopy() {
		return filepath.Dir(string(b))
	}
	dir := strings.TrimSuffix(string(b), beforeID+b.plan())
	for there, _ := exists(dir); !there && filepath.Ext(dir) != ""; there, _ = exists(dir) { // strip the partition name
		dir = strings.TrimSuffix(dir, filepath.Ext(dir))
	}
	return dir
}

func (b backup) flat() bool { return strings.HasPrefix(filepath.Base(string(b)), flatPrefix) }

// file returns the path of one of the backup's own files or folders.
func (b backup) file(name string) string {
	if b.flat() {
		return string(b) + "." + name
	}
	return filepath.Join(string(b), name)
}

// path returns where a file of the root is stored in one of the backup's parts. Each folder costs a disk block per
// partition, so only the originals, which people look for, are stored in folders.
func (b backup) path(folder, file string) string {
	if !b.flat() && folder == oldFolder {
		return filepath.Join(string(b), folder, filepath.FromSlash(file))
	}
	const longest = 200 // with the prefix, a name has at most 255 bytes
	name := strings.ReplaceAll(strings.ReplaceAll(file, "%", "%25"), "/", "%2F")
	if len(name) > longest {
		name = sumOfBytes([]byte(file))[:32] + name[len(name)-longest+32:]
	}
	return b.file(folder + "." + name)
}

// folder returns the folder that has the backup's own files.
func (b backup) folder() string { return filepath.Dir(b.file(journalName)) }

// files lists the files whose path begins with that of one of the backup's parts. "" lists all.
func (b backup) files(part string) (list []string, err error) {
	err = filepath.WalkDir(b.folder(), func(p string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && b.flat() && p != b.folder():
			return fs.SkipDir
		case !e.IsDir() && strings.HasPrefix(p, b.file(part)):
			list = append(list, p)
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return list, err
}

func (b backup) exists() bool {
	if b.flat() {
		list, _ := b.files("")
		return len(list) > 0
	}
	_, err := os.Lstat(string(b))
	return err == nil
}

// written returns the time of the journal, or the zero time if there is none.
func (b backup) written() time.Time {
	info, err := os.Stat(b.file(journalName))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// state returns what the state file says, or "" if there is none.
func (b backup) state() (state, error) {
	for _, s := range []state{stateMove, stateDone, stateUndo, stateGone} {
		if there, err := exists(b.file(statePrefix + string(s))); there || err != nil {
			return s, err
		}
	}
	return "", nil
}

// holdsOriginals reports whether the backup may have the only copy of some bytes, even if its journal is lost.
func (b backup) holdsOriginals() (bool, error) {
	originals, err := b.files(oldFolder)
	s, stateErr := b.state()
	isInUse := s != "" && s != stateGone
	return len(originals) > 0 || isInUse, cmp.Or(err, stateErr)
}

// reserve fills a file, so that removing it later frees space.
func (b backup) reserve(sys system, name string, size int64) error {
	f, err := sys.Create(b.file(name))
	if err != nil {
		return err
	}
	filler := make([]byte, min(size, chunk))
	rand.Read(filler) // a file system may compress zeros
	for ; size > 0 && err == nil; size -= chunk {
		_, err = f.Write(filler[:min(size, chunk)])
	}
	return errors.Join(err, f.Close())
}

// sync makes everything in the backup durable.
func (b backup) sync(sys system) error {
	if !b.flat() {
		if err := syncTree(sys, string(b)); err != nil {
			return err
		}
		return sys.SyncDir(filepath.Dir(string(b)))
	}
	list, err := b.files("")
	for _, file := range list {
		if err == nil {
			err = sys.SyncFile(file)
		}
	}
	return cmp.Or(err, sys.SyncDir(b.folder()))
}

// empty removes what a repair has put into the backup, the journal and its state last. It never removes an original.
func (b backup) empty(sys system) error {
	originals, err := b.files(oldFolder)
	if err != nil {
		return err
	}
	if len(originals) > 0 {
		return &fs.PathError{Op: "remove", Path: originals[0], Err: errors.New("an original file was not restored")}
	}
	for _, part := range []string{newFolder, cutFolder, dirsFolder, oldFolder, forwardReserve, undoReserve, reportName, journalName + ".tmp", journalName, statePrefix + string(stateGone)} {
		list, err := b.files(part)
		if err != nil {
			return err
		}
		for _, file := range append(list, b.file(part)) {
			if err := removeAll(sys, file); err != nil {
				return err
			}
		}
	}
	return nil
}

// remove empties the backup and removes its folder.
func (b backup) remove(sys system) error {
	if err := b.empty(sys); err != nil {
		return err
	}
	if !b.flat() {
		if err := removeIfPresent(sys, string(b)); err != nil && !errors.Is(err, fs.ErrPermission) { // root may have made it where this user cannot write
			return err
		}
	}
	return sys.SyncDir(filepath.Dir(string(b)))
}
