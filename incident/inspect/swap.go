package inspect

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// maxSwapFiles bounds the files that are named in one finding.
const maxSwapFiles = 12

// leftBySwap sorts what a replacement of segments leaves in a directory:
//
//	phase                           .cleaned  .swap  .log of the range  .log.deleted
//	1  being written                    x               x
//	2  renamed to .swap, one by one     x       x       x
//	3  complete                                 x       x
//	4  originals renamed                        x      (x)                  x
//	5  done                                                                 x
type leftBySwap struct {
	cleaned, swaps []*logdir.File // all kinds of files
	deleted        []*logdir.Segment
}

func swapFiles(p *logdir.Partition) (l leftBySwap) {
	for _, s := range p.Segments {
		for _, f := range []*logdir.File{s.Log, s.Index, s.TimeIndex, s.TxnIndex, s.Snapshot} {
			if f == nil {
				continue
			}
			switch logdir.SuffixOf(f.Name) {
			case logdir.Cleaned:
				l.cleaned = append(l.cleaned, f)
			case logdir.Swap:
				l.swaps = append(l.swaps, f)
			}
		}
		if s.Suffix == logdir.Deleted && s.Log != nil && s.Log.Size > 0 {
			l.deleted = append(l.deleted, s)
		}
	}
	return l
}

// interruptedSwap judges an unfinished replacement of segments: how far it got, what the next start does with the
// files, and whether that loses records.
func interruptedSwap(ctx context.Context, inc *model.Inputs, p *model.Partition, c *model.Copy, s check.Subject) []finding.Finding {
	if !c.State.Served() {
		return nil
	}
	left := swapFiles(c.Log.Partition)
	switch {
	case len(left.cleaned) > 0:
		return []finding.Finding{swapIncomplete(s, left)}
	case len(left.swaps) > 0:
		return swapComplete(ctx, inc, p, c, s, left)
	case s.Compacted:
		return swapDone(c, s, left)
	}
	return nil
}

func swapFinding(s check.Subject, severity finding.Severity, f *logdir.File, summary string) finding.Finding {
	return finding.Finding{Code: finding.InterruptedSwap, Severity: severity, At: s.At(f.Path), Count: 1, Summary: summary, Next: check.Next(finding.InterruptedSwap)}
}

// swapIncomplete reports a replacement that the next start discards (LogLoader.removeTempFilesAndCollectSwapFiles).
func swapIncomplete(s check.Subject, left leftBySwap) finding.Finding {
	lowest := left.cleaned[0].BaseOffset
	for _, f := range left.cleaned {
		lowest = min(lowest, f.BaseOffset)
	}
	gone := slices.Clone(left.cleaned)
	for _, f := range left.swaps {
		if f.BaseOffset >= lowest {
			gone = append(gone, f)
		}
	}
	what := "its files were still being written (.cleaned)"
	if len(left.swaps) > 0 {
		what = "its files were being renamed from .cleaned to .swap"
	}
	f := swapFinding(s, finding.Note, left.cleaned[0], "a segment replacement was interrupted while "+what+"; the next start discards the new files and keeps the originals")
	f.At.From = lowest
	f.Count = len(gone)
	f.AddClaim("the next start deletes %s", fileNames(gone))
	f.Next = "No action is needed, because no record exists only in these files. kafsck predict start lists what the start deletes."
	return f
}

// swapComplete follows passes 2 and 3 of LogLoader, and compares the result with the original segments.
func swapComplete(ctx context.Context, inc *model.Inputs, p *model.Partition, c *model.Copy, s check.Subject, left leftBySwap) []finding.Finding {
	severity, why := finding.Note, "this is normal if the broker was killed during the replacement"
	if c.Log.Partition.LogDir.CleanShutdown {
		severity, why = finding.Warning, "a clean shutdown leaves no such files, so something other than Kafka renamed or copied them"
	}
	version := model.LikelyRelease(p.Cluster)
	loaded, err := model.LoadCopy(ctx, c, version)
	if err != nil {
		if ctx.Err() == nil {
			p.ReadFailed(c.Dir, err)
		}
		return nil
	}
	var originals []string
	var others, renamed int
	for _, a := range loaded.Actions {
		switch {
		case a.Action == broker.ActRename:
			renamed++
		case a.Action != broker.ActDelete && a.Action != broker.ActDeleteSnapshot:
		case strings.HasSuffix(a.File, ".log"):
			text := a.File
			if a.ToOffset > a.From {
				text += " (" + words.Offsets(a.From, a.ToOffset) + ")"
			}
			originals = append(originals, text)
		default:
			others++
		}
	}
	state := "the originals are already renamed to .deleted"
	switch {
	case len(originals) > 0:
		state = "the originals are still there"
	case len(left.deleted) == 0:
		state = "no original is left"
	}
	f := swapFinding(s, severity, left.swaps[0], "a segment replacement was interrupted after its files were renamed to .swap; "+state+", and the next start installs the .swap files")
	f.At.From = left.swaps[0].BaseOffset
	f.Count = len(left.swaps)
	f.AddClaim("the next start renames %s to their final names", fileNames(left.swaps))
	if len(originals) > 0 {
		beside := ""
		if others > 0 {
			beside = ", and " + words.Quantity(others, "file") + " that belong to them"
		}
		f.AddClaim("it deletes %s%s", named(originals), beside)
	} else if others > 0 {
		f.AddClaim("it deletes %s", words.Quantity(others, "other file"))
	}
	f.AddClaim("%s", why)
	if loaded.Outcome != broker.OK && loaded.Outcome != broker.BecomesStray {
		f.AddClaim("that start fails: %s", loaded.Why)
	}
	if !inc.Options.FilesOnly {
		swapCovers(p, c, &f)
	}
	return []finding.Finding{f}
}

// swapCovers raises the finding to a loss if the .swap files are damaged, or lack records of the segments that they
// replace.
func swapCovers(p *model.Partition, c *model.Copy, f *finding.Finding) {
	for i, seg := range c.Log.Segments {
		if seg.Suffix != logdir.Swap {
			continue
		}
		for _, a := range c.Log.Anomalies.Kept {
			if a.Segment != i {
				continue
			}
			switch a.Kind {
			case anomaly.TornTail, anomaly.JunkBytes, anomaly.ZeroTail, anomaly.ZeroHole, anomaly.BadChecksum, check.UnknownMagic, anomaly.IndexPointsNowhere:
			default:
				continue
			}
			where := seg.Log
			if a.File != nil {
				where = a.File
			}
			f.Severity = finding.Loss
			f.Summary = "a segment replacement was interrupted, and its .swap file is truncated or damaged; the next start replaces the original with it anyway"
			f.AddAbout(where.Path, ", position %d: %s; if Kafka recovers this segment, it truncates the log here and deletes all later segments", a.Position, strings.ReplaceAll(string(a.Kind), "-", " "))
			break
		}
	}
	var lost []string
	n, uncompared := 0, false
	for o := range p.ReadableCopies {
		if o.Dir != c.Dir || o.Broker != c.Broker || o.State != replica.Replaced && o.State != replica.Deleted {
			continue
		}
		if o.State == replica.Deleted && !swapReplaces(c, o) {
			continue
		}
		gone, err := diff.MissingWith(c.Content(), o.Content(), c.Log.LogStartOffset, p.DiffOptions())
		if err != nil {
			p.ReadFailed(o.Dir, err)
		}
		lacksHashes := func(l *replica.Log) bool { return l.Lacks(f.At.From, math.MaxInt64, bundle.Hashes) != nil }
		uncompared = uncompared || err != nil || lacksHashes(c.Log) || lacksHashes(o.Log)
		for _, g := range gone {
			if n++; n == 1 {
				f.At.From, f.At.To = g.From, g.To
			}
			if n <= maxSwapFiles {
				lost = append(lost, words.Offsets(g.From, g.To))
			}
		}
	}
	if n == 0 {
		if uncompared && f.Severity < finding.Loss {
			f.Severity = finding.Warning
			f.Summary += "; they were not compared with the originals, so that start may lose records"
		}
		return
	}
	more := ""
	if n > len(lost) {
		more = fmt.Sprintf(" and %d more ranges", n-len(lost))
	}
	if f.Severity != finding.Loss {
		f.Severity = finding.Loss
		f.Summary = "a segment replacement was interrupted, and its .swap files lack records of the originals; the next start deletes the originals anyway"
	}
	f.AddClaim("only the originals have %s%s, and no later record supersedes these records", strings.Join(lost, ", "), more)
}

// swapReplaces reports whether a .swap file covers the offsets of some .deleted segments.
func swapReplaces(c, o *model.Copy) bool {
	for _, s := range c.Log.Segments {
		if s.Suffix == logdir.Swap && len(o.Log.Segments) > 0 && s.BaseOffset <= o.Log.Segments[0].BaseOffset {
			return true
		}
	}
	return false
}

// swapDone reports the originals of a finished replacement, which remain until file.delete.delay.ms has passed.
// Retention deletes from the start of the log and truncation from its end, so a .deleted file in between must have been
// replaced.
func swapDone(c *model.Copy, s check.Subject, left leftBySwap) []finding.Finding {
	var inside []*logdir.File
	for _, d := range left.deleted {
		if len(c.Log.Segments) > 0 && d.BaseOffset >= c.Log.Segments[0].BaseOffset && d.BaseOffset < lists.Last(c.Log.Segments).BaseOffset {
			inside = append(inside, d.Log)
		}
	}
	if len(inside) == 0 {
		return nil
	}
	f := swapFinding(s, finding.Note, inside[0], "a segment replacement has finished; the broker has yet to delete "+words.Quantity(len(inside), ".log.deleted file"))
	f.At.From = inside[0].BaseOffset
	f.Count = len(inside)
	f.AddClaim("the next start deletes %s", fileNames(inside))
	f.Next = "No action is needed. If you want a record that compaction removed, copy these files before the broker starts."
	return []finding.Finding{f}
}

func fileNames(list []*logdir.File) string {
	var names []string
	for _, f := range list {
		names = append(names, f.Name)
	}
	return named(names)
}

func named(names []string) string {
	if n := len(names); n > maxSwapFiles {
		return fmt.Sprintf("%s and %d more files", strings.Join(names[:maxSwapFiles], ", "), n-maxSwapFiles)
	}
	return strings.Join(names, ", ")
}
