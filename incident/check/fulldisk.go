package check

import (
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// FullDisk is a log directory that has run out of space.
type FullDisk struct {
	Broker string
	Dir    *logdir.LogDir
	// Line names the line of a server log that says so. It is empty if only the file system does.
	Line string
	// Freed is set if the directory has room again, and the broker has not been started since.
	Freed bool
	// OwnBytes is the size of kafsck's own files there. HasUnfinishedRepair is set if a repair still needs some of them.
	OwnBytes            int64
	HasUnfinishedRepair bool
}

// Stops reports whether the broker cannot run until space is freed.
func (x FullDisk) Stops() bool {
	return !x.Freed && (x.Line != "" || !x.Dir.Live && !x.Dir.Space.Shared)
}

// Summary describes the state of the disk.
func (x FullDisk) Summary() string {
	switch s := x.Dir.Space; {
	case x.Freed:
		return "the disk was full, and has free space now"
	case !s.Full():
		return "the disk is full: a write failed with \"No space left on device\""
	case s.NoInodes:
		return "the disk is full: it has no free inodes"
	default:
		return "the disk is full: " + words.Bytes(s.Free) + " of " + words.Bytes(s.Size) + " are free"
	}
}

// Finding returns the finding about the disk.
func (x FullDisk) Finding() finding.Finding {
	f := raise(finding.DiskFull, warning, onBroker(x.Broker, x.Dir.Path), x.Summary())
	switch {
	case x.Stops():
		f.Severity = damage
	case x.Freed:
		f.Next = ""
	case x.Dir.Space.Shared:
		f.Summary += "; it holds several brokers, so ignore this if they are copies"
	}
	if x.OwnBytes > 0 && !x.Freed {
		f.Summary += "; kafsck's own backups and files of prestart take " + words.Bytes(x.OwnBytes)
		f.Next = OwnFiles(x.OwnBytes, x.HasUnfinishedRepair) + " " + Next(finding.DiskFull)
	}
	if x.Line != "" {
		f.Evidence = []finding.Evidence{{Claim: x.Line + ": No space left on device"}}
	}
	return f
}

// OwnFiles says how much kafsck's own files take, and when they may be deleted.
func OwnFiles(bytes int64, hasUnfinishedRepair bool) string {
	size := "kafsck's own files take " + words.Bytes(bytes) + ". "
	if hasUnfinishedRepair {
		return size + "Leave them where they are until the unfinished repair has been repeated or undone."
	}
	return size + "They may have the only copy of some records. Delete them once the broker is in sync, and a verdict without --quick finds no loss. " +
		"Until then you can move them to another disk, where kafsck no longer finds them by itself."
}
