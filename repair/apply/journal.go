package apply

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/repair/plan"
)

// state is the phase that a journal has reached.
type state string

const (
	stateStage state = "stage" // the new files are being made
	stateReady state = "ready" // they are complete and verified, and nothing has changed yet
	stateMove  state = "move"  // files are being moved into place
	stateDone  state = "done"
	stateUndo  state = "undo" // files are being moved back
	stateGone  state = "undone"
)

// journalVersion is the version that is written. In version 1 the journal was written again for each state, and had a
// hash of every file.
const journalVersion = 2

// journal lists what an in-place repair moves in one root. The files that exist show how far each move has got, so any
// move can be repeated:
//
//	root/F   old/F   new/F
//	before   -       after    nothing was moved
//	-        before  after    the original is aside
//	after    before  -        done
type journal struct {
	dir backup
	// ownsLock means that a repair, not a broker, created the .lock of the log directory.
	ownsLock bool
	// These are set for a journal of version 1, when it is read.
	hasNestedNewFiles bool // the folder of new files repeats the folders of the root
	leavesNoMarker    bool // a run that was killed has left only an empty lock file
	movesEarly        bool // stateMove was entered before all roots had a journal

	Type      string `json:"type"` // "repair-journal"
	Version   int    `json:"version"`
	Plan      string `json:"plan"`  // id
	State     state  `json:"state"` // a state file of the backup takes precedence
	Root      string `json:"root"`
	Partition bool   `json:"partition,omitempty"`
	Created   bool   `json:"created,omitempty"` // version 1: the root is one of CreatedRoots
	// CreatedRoots are the roots that the whole run created, and that an undo removes.
	CreatedRoots []string `json:"createdRoots,omitempty"`
	Command      []string `json:"command,omitempty"` // see Options.Command
	WorkDir      string   `json:"workDir,omitempty"` // where Command ran
	Name         string   `json:"name,omitempty"`    // the root's name in the plan
	// Partial means that entries directly below the root are ignored unless the journal lists them.
	Partial bool             `json:"partial,omitempty"`
	HadLock bool             `json:"hadLock,omitempty"`
	Splices []splicedSegment `json:"splices,omitempty"`
	All     []backup         `json:"all"` // the backup folders of the whole run
	Moves   []move           `json:"moves"`
	Removed []string         `json:"removedFolders,omitempty"`
	Made    []string         `json:"madeFolders,omitempty"`
	// Aside is the folder on another disk that takes the files of the removed folders, or "".
	Aside string `json:"aside,omitempty"`
	// Stays and Folders list the files and folders that the repair leaves unchanged, so that later writes by others can
	// be detected.
	Stays   []stay   `json:"stays"`
	Folders []string `json:"folders"`
	// Closed summarizes the remaining unchanged files. Unlike the plan's hashes, these also cover modification times.
	Closed []plan.ClosedSegments `json:"closed,omitempty"`
}

// stay is a file that the repair does not touch.
type stay struct {
	File    string    `json:"file"` // as in the plan
	Size    int64     `json:"size"`
	SHA256  string    `json:"sha256,omitempty"`
	ModTime time.Time `json:"modTime"`
}

// move is a file that is replaced, added or removed. A version of it that was never read has a time instead of a hash.
type move struct {
	File    string    `json:"file"` // as in the plan
	Old     bool      `json:"old"`  // there is an original
	New     bool      `json:"new"`  // there is a new one
	Size    int64     `json:"size"` // of the new one
	SHA256  string    `json:"sha256,omitempty"`
	ModTime time.Time `json:"modTime,omitzero"`
	// Of the original.
	OldSize    int64     `json:"oldSize"`
	OldSHA256  string    `json:"oldSHA256,omitempty"`
	OldModTime time.Time `json:"oldModTime,omitzero"`
}

// splicedSegment is a segment that is modified in place instead of being replaced. The hashes are those of the added
// and the removed bytes.
type splicedSegment struct {
	File string `json:"file"`
	splice
	OldSize   int64  `json:"oldSize"`
	SHA256    string `json:"sha256"`
	OldSHA256 string `json:"oldSHA256"`
}

func (s *splicedSegment) newSize() int64 { return s.OldSize - s.Old + s.New }

// maxJournal bounds what is read of a journal.
const maxJournal = 1 << 30

func readJournal(dir backup) (*journal, error) {
	at := dir.file(journalName)
	info, err := os.Stat(at)
	if err != nil {
		return nil, err
	}
	if info.Size() > maxJournal {
		return nil, refused("%s is not a kafsck journal; nothing was changed", at)
	}
	b, err := os.ReadFile(at)
	if err != nil {
		return nil, err
	}
	j := &journal{dir: dir}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(j); err != nil {
		return nil, refused("%s cannot be read as a journal: %v; nothing was changed", at, err)
	}
	if why := j.problem(); why != "" {
		return nil, refused("%s %s; nothing was changed", at, why)
	}
	if j.Version == 1 {
		j.convertVersion1()
	}
	s, err := dir.state()
	j.State = cmp.Or(s, j.State)
	return j, err
}

// convertVersion1 fills in what a journal of version 1 does not state. The file on disk stays as it is.
func (j *journal) convertVersion1() {
	j.HadLock = j.Partition || slices.ContainsFunc(j.Stays, func(s stay) bool { return s.File == lockName })
	if j.Created {
		j.CreatedRoots = []string{j.Root}
	}
	j.hasNestedNewFiles = true
	j.leavesNoMarker = true
	j.movesEarly = true
}

// problem returns why a journal must not be followed, or "".
func (j *journal) problem() string {
	hasKnownFormat := j.Type == "repair-journal" && j.Version >= 1 && j.Version <= journalVersion
	fitsItsBackup := goodID(j.Plan) && strings.HasSuffix(string(j.dir), beforeID+j.Plan)
	if !hasKnownFormat || !fitsItsBackup || !filepath.IsAbs(j.Root) {
		return fmt.Sprintf("is not a journal of version 1 to %d", journalVersion)
	}
	names := slices.Concat(j.Removed, j.Made, j.Folders)
	for _, m := range j.Moves {
		names = append(names, m.File)
		cannotCheckOld := m.Old && m.OldSHA256 == "" && m.OldModTime.IsZero()
		cannotCheckNew := m.New && m.SHA256 == "" && m.ModTime.IsZero()
		if cannotCheckOld || cannotCheckNew {
			return fmt.Sprintf("has no SHA-256 for %q", m.File)
		}
	}
	for _, s := range j.Splices {
		names = append(names, s.File)
		if min(s.At, s.Old, s.New) < 0 || s.Old > s.OldSize-s.At {
			return fmt.Sprintf("has an invalid range of %q", s.File)
		}
	}
	for _, c := range j.Closed {
		names = append(names, c.Before)
	}
	for _, name := range names {
		if !fs.ValidPath(name) || name == "." {
			return fmt.Sprintf("contains the invalid name %q", name)
		}
	}
	return ""
}

// write puts the journal in place, by one rename.
func (j *journal) write(sys system) error {
	b, err := json.Marshal(j)
	if err != nil {
		return err
	}
	tmp := j.dir.file(journalName + ".tmp")
	if err := writeFile(sys, tmp, append(b, '\n')); err != nil {
		return err
	}
	if err := sys.Rename(tmp, j.dir.file(journalName)); err != nil {
		return err
	}
	return sys.SyncDir(j.dir.folder())
}

// enter records another state. That needs no free space.
func (j *journal) enter(sys system, s state) error {
	was, err := j.dir.state()
	switch to := j.dir.file(statePrefix + string(s)); {
	case err != nil || was == s:
	case was == "":
		err = createEmpty(sys, to)
	default:
		err = sys.Rename(j.dir.file(statePrefix+string(was)), to)
	}
	if err != nil {
		return err
	}
	j.State = s
	return sys.SyncDir(j.dir.folder())
}

// changedRoot reports whether the root may differ from what it was before the repair.
func (j *journal) changedRoot() bool {
	if j.movesEarly && j.State == stateMove {
		_, err := os.Lstat(j.dir.file(oldFolder))
		return !errors.Is(err, fs.ErrNotExist)
	}
	return j.State == stateMove || j.State == stateDone || j.State == stateUndo
}

// waiting returns the path of a new file before it is moved into place, or of the bytes that a splice adds.
func (j *journal) waiting(file string) string {
	if j.hasNestedNewFiles {
		return filepath.Join(j.dir.file(newFolder), filepath.FromSlash(file))
	}
	return j.dir.path(newFolder, file)
}

// logDir returns the log directory of the root.
func (j *journal) logDir() string { return logDirOf(j.Root, j.Partition) }

func (j *journal) inRoot(file string) string {
	if file == metaName && j.metaIsAside() {
		return j.asidePath()
	}
	if j.Partition {
		_, rest, _ := strings.Cut(file, "/")
		file = rest
	}
	return filepath.Join(j.Root, filepath.FromSlash(file))
}
