package historytest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The offset checkpoints of a log directory.
const (
	cleanerFile        = "cleaner-offset-checkpoint"
	logStartsFile      = "log-start-offset-checkpoint"
	watermarksFile     = "replication-offset-checkpoint"
	recoveryPointsFile = "recovery-point-offset-checkpoint"
)

// CheckpointFault is one fault of one offset checkpoint.
type CheckpointFault struct {
	File string // relative to the disks
	How  string

	content []byte // nil if the file is deleted
}

func (f CheckpointFault) String() string { return f.File + " " + f.How }

// CheckpointFaults lists each way in which one of the offset checkpoints among some disks can lose its lines.
func CheckpointFaults(disks string) (faults []CheckpointFault, err error) {
	err = filepath.WalkDir(disks, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{cleanerFile, logStartsFile, watermarksFile, recoveryPointsFile}, entry.Name()) {
			return err
		}
		lines := entriesOf(path)
		if len(lines) == 0 {
			return nil
		}
		file, err := filepath.Rel(disks, path)
		faults = append(faults, CheckpointFault{file, "is deleted", nil}, CheckpointFault{file, "is empty", []byte{}},
			CheckpointFault{file, "is malformed", []byte("junk\n")})
		for i, line := range lines {
			rest := slices.Delete(slices.Clone(lines), i, i+1)
			text := fmt.Sprintf("0\n%d\n%s", len(rest), strings.Join(rest, ""))
			faults = append(faults, CheckpointFault{file, "lacks " + strings.TrimSpace(line), []byte(text)})
		}
		return err
	})
	return faults, err
}

// entriesOf returns the lines after the header of a checkpoint, or nil unless the header counts them.
func entriesOf(file string) []string {
	text, _ := os.ReadFile(file)
	lines := slices.Collect(strings.Lines(string(text)))
	if len(lines) < 2 || lines[1] != fmt.Sprintln(len(lines)-2) {
		return nil
	}
	return lines[2:]
}

// apply replaces the file, which may be a hard link. It keeps its time, as damage to a disk does.
func (f CheckpointFault) apply(disks string) error {
	path := filepath.Join(disks, f.File)
	info, err := os.Stat(path)
	if err = errors.Join(err, os.Remove(path)); err != nil || f.content == nil {
		return err
	}
	return errors.Join(os.WriteFile(path, f.content, 0o644), os.Chtimes(path, info.ModTime(), info.ModTime()))
}

// CheckCheckpoint applies the laws on one damaged checkpoint. They compare with the answer on the disks as they are, so a
// recording without a Truth will do.
func (h *History) CheckCheckpoint(result *Result, f CheckpointFault) error {
	dir := filepath.Join(h.Scratch, "checkpoint")
	if err := errors.Join(os.RemoveAll(dir), Link(h.Disks, dir, nil), f.apply(dir)); err != nil {
		return err
	}
	intact, errIntact := h.answerTo(Complete)
	a, err := ask(h.Kafsck, []string{dir})
	if err := errors.Join(errIntact, err); err != nil {
		return err
	}
	h.gainsNoLoss(result, f, a, intact)
	keepsLoss(result, f, a, intact)
	if filepath.Base(f.File) != logStartsFile {
		return nil
	}
	return errors.Join(h.keepsDeletions(result, f, filepath.Dir(f.File)), h.keepsDeletions(result, f, "."))
}

// gainsNoLoss is the law that the fault proves no loss that did not happen.
func (h *History) gainsNoLoss(result *Result, f CheckpointFault, a, intact *answer) {
	for _, l := range a.losses {
		if l.Committed != yes || l.From == nil || l.To == nil {
			continue
		}
		for offset := *l.From; offset < *l.To; offset++ {
			p := h.Partition(l.Partition)
			hasHappened := p != nil && p.refute(l, offset) == ""
			if !hasHappened && !intact.callsLost(l.Partition, offset) {
				result.Worsen(FalseLoss)
				result.Violate("checkpoint/false-loss", "if %v, offset %d of %s is called lost: %v; before: %v", f, offset, l.Partition, a, intact)
				break
			}
		}
	}
}

// callsLost reports whether the answer says that an offset had a record which was committed, and is lost or at risk.
func (a *answer) callsLost(partition string, offset int64) bool {
	return slices.ContainsFunc(a.losses, func(l loss) bool {
		covers := l.From != nil && *l.From <= offset && (l.To == nil || offset < *l.To)
		return l.Partition == partition && l.Committed == yes && covers
	})
}

// keepsLoss is the law that a proved loss stays at least a doubt, unless the damaged file may have been its only trace.
func keepsLoss(result *Result, f CheckpointFault, a, intact *answer) {
	showsEnds := filepath.Base(f.File) == watermarksFile || filepath.Base(f.File) == recoveryPointsFile
	for _, l := range intact.losses {
		isShownElsewhere := l.Basis == "copy" || !showsEnds
		if l.Committed != yes || l.AtRisk || !isShownElsewhere {
			continue
		}
		if a.isAllClear() && !a.allowsMore(&Partition{Name: l.Partition}) {
			result.Worsen(Silent)
			result.Violate("checkpoint/silent", "if %v, the loss in %s is gone: %v; before: %v", f, l.Partition, a, intact)
		}
	}
}

// keepsDeletions is the law that a repair of a folder among the disks restores each log start that the folder shows. Or else it
// leaves the first epoch entry alone, and does not report success for a new file.
func (h *History) keepsDeletions(result *Result, f CheckpointFault, folder string) error {
	logDir := filepath.Dir(f.File)
	shown := shownDeletions(filepath.Join(h.Disks, logDir), filepath.Join(h.Disks, folder))
	if len(shown) == 0 {
		return nil
	}
	dir := filepath.Join(h.Scratch, "checkpoint-repaired")
	if err := errors.Join(os.RemoveAll(dir), CopyTree(filepath.Join(h.Disks, folder), filepath.Join(dir, folder)), f.apply(dir)); err != nil {
		return err
	}
	out, err := h.Kafsck("repair", "--yes", filepath.Join(dir, folder))
	if err != nil || out.Code > 4 {
		return errors.Join(err, fmt.Errorf("repair exits with %d if %v: %s", out.Code, f, out.Stderr))
	}
	starts := logStartsOf(filepath.Join(dir, logDir))
	// A repair that leaves both files as they are makes nothing readable. Only a malformed file always needs one.
	text, _ := os.ReadFile(filepath.Join(dir, f.File))
	isUntouched := bytes.Equal(text, f.content) && !strings.HasPrefix(string(text), "junk")
	for name, start := range shown {
		_, listed := firstEpochEntry(filepath.Join(dir, logDir, name))
		isLeftOpen := listed >= start && (out.Code != 0 || isUntouched)
		if starts[name] < start && !isLeftOpen {
			result.Violate("checkpoint/deletion-erased", "if %v, repair of %q exits with %d, and %s starts at %d with epochs from %d, although it was deleted below %d",
				f, folder, out.Code, name, starts[name], listed, start)
		}
	}
	return nil
}

// CopyTree copies a folder with the times of its files. Zeros at the end of a file become a hole, as in Kafka's indexes.
func CopyTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		target := to + strings.TrimPrefix(path, from)
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.MkdirAll(target, 0o755)
		}
		info, errInfo := entry.Info()
		content, errContent := os.ReadFile(path)
		if err := errors.Join(errInfo, errContent); err != nil {
			return err
		}
		err = os.WriteFile(target, bytes.TrimRight(content, "\x00"), info.Mode())
		return errors.Join(err, os.Truncate(target, info.Size()), os.Chtimes(target, info.ModTime(), info.ModTime()))
	})
}
