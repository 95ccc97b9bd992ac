package check

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// half is a segment whose .log is missing or renamed, while other files with the same base offset kept their names.
type half struct {
	base    int64
	file    *logdir.File // the file that shows it
	renamed *logdir.File // the .log.deleted, nil when the .log is gone
	twin    bool         // another .log with that base offset exists
	gone    bool         // the offsets of the .log are in no segment of the log
}

// halves finds the partly removed segments of a directory that a broker would load.
//
// Kafka renames one file at a time, the .log first (LogSegment.changeFileSuffixes). A truncation may also rename a
// segment that never had index files. So a .log.deleted counts as partly renamed only if it is not empty and one of its
// indexes still has its original name.
func halves(l *replica.Log) iter.Seq[half] {
	type names struct{ log, index, deletedLog, deletedIndex *logdir.File }
	byBase := map[int64]*names{}
	var order []int64
	for _, s := range l.Partition.Segments {
		n := byBase[s.BaseOffset]
		if n == nil {
			n = &names{}
			byBase[s.BaseOffset] = n
			order = append(order, s.BaseOffset)
		}
		for _, f := range []*logdir.File{s.Log, s.Index, s.TimeIndex, s.TxnIndex} {
			switch {
			case f == nil:
			case f.Kind == logdir.KindLog && f.Suffix == logdir.Deleted:
				n.deletedLog = f
			case f.Kind == logdir.KindLog:
				n.log = f // a .swap or .cleaned explains its indexes too
			case f.Suffix == logdir.Deleted:
				n.deletedIndex = f
			case f.Suffix == logdir.NoSuffix && n.index == nil:
				n.index = f
			}
		}
	}
	return func(yield func(half) bool) {
		for _, base := range order {
			n := byBase[base]
			if n.index == nil {
				continue
			}
			h := half{base: base, file: n.index, twin: n.log != nil}
			switch {
			case n.deletedLog != nil && n.deletedLog.Size > 0 && n.deletedIndex == nil:
				h.renamed, h.file = n.deletedLog, n.deletedLog
			case n.log != nil:
				continue
			}
			h.gone = !h.twin && inGap(l, base)
			if !yield(h) {
				return
			}
		}
	}
}

// inGap reports whether a gap between two segments begins at an offset, or
// whether the log ends there while its watermark lies above.
func inGap(l *replica.Log, base int64) bool {
	return gapEnd(l, base) >= 0 || base == l.LogEndOffset && lacks(l) != ""
}

// Directory checks the file names and the small files of a partition directory, which a broker handles before it reads
// any record. kraft is set if the broker's cluster does not use ZooKeeper.
func Directory(l *replica.Log, s Subject, kraft bool) []finding.Finding {
	p := l.Partition
	// A broker loads these directories too before it sets them aside, so their small files can fail its start.
	if l.State == replica.Delete || l.State == replica.Stray {
		return append(partitionMetadata(p, s, kraft), epochFileText(p, s)...)
	}
	if !l.State.Served() {
		return nil
	}
	return slices.Concat(Names(p, s, kraft), renames(l, s), snapshots(l, s))
}

// Names checks the small files and the file names of a directory without reading its log. The directory must be one
// that a broker would load.
func Names(p *logdir.Partition, s Subject, kraft bool) []finding.Finding {
	return slices.Concat(partitionMetadata(p, s, kraft), epochFileText(p, s), oddNames(p.Unknown, s), renamedSegments(p, s))
}

// partitionMetadata checks partition.metadata as PartitionMetadataFile.read and LogManager.isStrayKraftReplica do.
func partitionMetadata(p *logdir.Partition, s Subject, kraft bool) []finding.Finding {
	switch {
	case p.MetaFile == nil && p.Partition < 0: // no broker loads a folder of this name
	case p.MetaFile == nil && kraft && p.State == logdir.Live && !p.Incomplete:
		return only(raise(finding.PartitionMetadataMissing, damage, s.At(p.Dir), "partition.metadata is missing, so the broker would rename the directory to -stray"))
	case p.Meta != nil && p.Meta.Malformed != nil:
		f := raise(finding.PartitionMetadataMalformed, damage, s.At(p.MetaFile.Path), fmt.Sprintf("partition.metadata cannot be parsed: %s", p.Meta.Malformed),
			badLine(p.MetaFile.Path, p.Meta.Malformed))
		f.Kafka = startOutcome(p.Meta.Malformed.Unchecked)
		return only(f)
	}
	return nil
}

// startOutcome says what a start does if it cannot read a file of a partition. LogManager.loadLogs handles only an
// IOException; any other exception aborts the start.
func startOutcome(unchecked bool) string {
	if unchecked {
		return "Fails to start, with an uncaught exception."
	}
	return "Takes the entire log directory offline. A broker with only one log directory stops."
}

func epochFileText(p *logdir.Partition, s Subject) []finding.Finding {
	if p.Epochs == nil || p.Epochs.Malformed == nil {
		return nil
	}
	m := p.Epochs.Malformed
	f := raise(finding.EpochFileMalformed, damage, s.At(p.EpochsFile.Path), fmt.Sprintf("leader-epoch-checkpoint cannot be parsed (%s)", m),
		badLine(p.EpochsFile.Path, m))
	f.Kafka = startOutcome(m.Unchecked)
	return only(f)
}

// oddNames checks the directory entries whose names mean nothing to a broker.
func oddNames(unknown []*logdir.File, s Subject) (out []finding.Finding) {
	var left, bad []*logdir.File
	for _, f := range unknown {
		switch {
		case f.Kind == logdir.KindTemporary:
			left = append(left, f)
		case f.Kind == logdir.KindBadSegmentName && f.Suffix != logdir.Deleted && f.Mode.IsRegular():
			bad = append(bad, f) // .deleted files are removed before their names are read
		}
	}
	if len(left) > 0 {
		out = append(out, raiseForFiles(finding.TmpFileLeftover, note, s, left, words.Count(len(left), "unfinished checkpoint write left a .tmp file", "unfinished checkpoint writes left .tmp files")))
	}
	if len(bad) > 0 {
		f := raise(finding.BadSegmentName, damage, s.At(bad[0].Path), words.Count(len(bad), "file has a segment suffix but is not named by base offset", "files have a segment suffix but are not named by base offset"))
		f.Count, f.Files = len(bad), paths(bad)
		for _, x := range firstExamples(bad) {
			f.AddAbout(x.Path, ": %s", x.Why)
		}
		if hasNumericStem(bad[0].Name) {
			f.Kafka = "Ignores this file and creates one with the 20-digit name, so these records are not served."
		}
		out = append(out, f)
	}
	return out
}

// renamedSegments reports segments that kafsck recognised by content and a broker would not read.
func renamedSegments(p *logdir.Partition, s Subject) (out []finding.Finding) {
	for file := range p.AllFiles() {
		if !file.Renamed {
			continue
		}
		f := raise(finding.BadSegmentName, damage, s.At(file.Path), fmt.Sprintf("%s is a renamed or rotated segment; rename it back to %020d.log", file.Name, file.BaseOffset),
			finding.About(file.Path, " starts with a record batch, and the segment for that offset is missing or empty"))
		if !strings.HasSuffix(file.Name, ".log") {
			f.Kafka = "Ignores the file: its records are not served."
		}
		f.Next = "Stop the broker, decompress the file if necessary, and rename it. Exclude the log directory from log rotation."
		out = append(out, f)
	}
	return out
}

// hasNumericStem reports whether Kafka can parse an offset from a file name, in whatever number of digits.
func hasNumericStem(name string) bool {
	stem, _, _ := strings.Cut(name, ".")
	_, err := strconv.ParseInt(stem, 10, 64)
	return err == nil && stem[0] != '-'
}

func paths(list []*logdir.File) (out []string) {
	for _, f := range list {
		out = append(out, f.Path)
	}
	return out
}

func fileList(list []*logdir.File) (out []finding.Evidence) {
	for _, f := range firstExamples(list) {
		out = append(out, finding.About(f.Path, ", %s", inBytes(f.Size)))
	}
	return out
}

// renames judges segments of which some files are gone.
func renames(l *replica.Log, s Subject) (out []finding.Finding) {
	var orphans []half
	lost := 0
	for h := range halves(l) {
		if h.renamed == nil {
			if h.base >= l.LogEndOffset && h.gone {
				continue // activeSegment reports it
			}
			if h.gone {
				orphans = append([]half{h}, orphans...)
				lost++
			} else {
				orphans = append(orphans, h)
			}
			continue
		}
		severity, what := warning, "a .log of that base offset exists as well"
		switch {
		case h.gone:
			severity, what = loss, "no other file of this replica has its offsets, and the next start deletes it"
		case !h.twin: // the .log is renamed first, so the renaming was still under way
			severity, what = note, "other segments hold its offsets"
		}
		at := s.At(h.file.Path)
		at.From = h.base
		out = append(out, raise(finding.PartialRename, severity, at, fmt.Sprintf("segment %d: the .log was renamed to .log.deleted, but its index files were not; %s", h.base, what),
			finding.About(h.renamed.Path, ", %s", inBytes(h.renamed.Size))))
	}
	if len(orphans) > 0 {
		severity, summary := note, words.Count(len(orphans), "index file has no .log", "index files have no .log")
		if lost > 0 {
			severity = loss
			summary = words.Count(lost, "segment has index files but no .log, and its offsets are in no other segment", "segments have index files but no .log, and their offsets are in no other segment")
		}
		f := raise(finding.IndexOrphan, severity, s.At(orphans[0].file.Path), summary)
		f.Count = len(orphans)
		for _, h := range orphans {
			f.Files = append(f.Files, h.file.Path)
		}
		if lost > 0 {
			f.At.From = orphans[0].base
			f.At.To = gapEnd(l, orphans[0].base)
		}
		for _, h := range firstExamples(orphans) {
			claim := finding.About(h.file.Path, " has no .log")
			if end := gapEnd(l, h.base); h.gone && end > h.base {
				claim.Claim += ": " + span(h.base, end) + " are missing"
			}
			f.Evidence = append(f.Evidence, claim)
		}
		out = append(out, f)
	}
	return out
}

// gapEnd returns the end of the gap between segments that begins at an offset, or -1 if there is no such gap.
func gapEnd(l *replica.Log, from int64) int64 {
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.SegmentGap && a.From == from {
			return a.To
		}
	}
	return -1
}

// snapshots checks the names of the producer snapshots. A valid one is at a segment's base offset or at the log end
// (ProducerStateManager.removeStraySnapshots).
func snapshots(l *replica.Log, s Subject) (out []finding.Finding) {
	bases := map[int64]bool{l.LogEndOffset: true}
	for _, seg := range l.Segments {
		bases[seg.BaseOffset] = true
	}
	for h := range halves(l) {
		bases[h.base] = true // renames reports what happened to the segment
	}
	var stray, beyond []*logdir.File
	for _, seg := range l.Partition.Segments {
		f := seg.Snapshot
		switch {
		case f == nil || f.Suffix != logdir.NoSuffix || bases[f.BaseOffset]:
		case f.BaseOffset > l.LogEndOffset:
			beyond = append(beyond, f)
		default:
			stray = append(stray, f)
		}
	}
	if len(stray) > 0 {
		out = append(out, raiseForFiles(finding.ProducerSnapshotStray, note, s, stray, words.Count(len(stray), "producer snapshot matches no segment's base offset", "producer snapshots match no segment's base offset")))
	}
	// If the high watermark or the recovery point is above the log end, another finding already reports the missing
	// tail.
	if len(beyond) > 0 && lacks(l) == "" {
		severity := note // old versions leave them behind when they truncate
		if l.Partition.LogDir.CleanShutdown && !l.HasLegacy {
			severity = warning
		}
		out = append(out, raiseForFiles(finding.ProducerSnapshotBeyondEnd, severity, s, beyond, fmt.Sprintf("%s above the log end offset, %d", words.Count(len(beyond), "producer snapshot is", "producer snapshots are"), l.LogEndOffset)))
	}
	return out
}
