package check

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// difference maps one kind of difference between leader-epoch-checkpoint and the batches to a finding. The kinds
// without a row are either normal or reported by another rule.
type difference struct {
	kind    epoch.DifferenceKind
	code    finding.Code
	summary string
}

// differences lists causes before their consequences. For example, if Kafka loads other entries than the file has,
// every other difference follows from that.
var differences = []difference{
	{epoch.RemoteMissing, finding.EpochFileLacksRemote, "leader-epoch-checkpoint lacks the epochs of segments in remote storage"},
	{epoch.FileAbsent, finding.EpochFileMissing, "leader-epoch-checkpoint is absent, though batches have leader epochs"},
	{epoch.FileEmpty, finding.EpochFileMissing, "leader-epoch-checkpoint has no entries, though batches have leader epochs"},
	{epoch.FileOnOldFormat, finding.EpochFileOnLegacyFormat, "leader-epoch-checkpoint has entries, but no batch of this log has a leader epoch"},
	{epoch.NotMonotonic, finding.EpochFileNotMonotonic, "leader-epoch-checkpoint is out of order, so Kafka drops some of its entries when it loads the file"},
	{siblingFile, finding.EpochFileOfSibling, "leader-epoch-checkpoint belongs to another replica and does not match the batches of this log"},
	{epoch.InsideOtherEpoch, finding.EpochStartWrong, "an epoch in leader-epoch-checkpoint starts inside the batches of another epoch"},
	{epoch.WrongStart, finding.EpochStartWrong, "an epoch in leader-epoch-checkpoint starts later than its first batch"},
	{epoch.EpochMissing, finding.EpochRangeMissing, "batches have an epoch that leader-epoch-checkpoint does not list"},
	{epoch.BatchesMissing, finding.EpochBatchesMissing, "leader-epoch-checkpoint lists an epoch whose batches are not in the log"},
	{epoch.BeyondEnd, finding.EpochStartsBeyondEnd, "leader-epoch-checkpoint has an entry above the log end, so this replica was once longer"},
	{epoch.AtEnd, finding.EpochEntryWithoutBatches, "the leader of the newest epoch has written nothing yet"},
	{epoch.EpochFallsBack, finding.EpochFallsBack, "batches have an older epoch than batches before them"},
}

// siblingFile is a kind that needs more than one replica to be seen.
const siblingFile epoch.DifferenceKind = "sibling-file"

// sweeping lists the kinds that explain all later differences.
var sweeping = []epoch.DifferenceKind{epoch.FileAbsent, epoch.FileEmpty, epoch.FileOnOldFormat, epoch.NotMonotonic, siblingFile, epoch.InsideOtherEpoch}

// Epochs judges how leader-epoch-checkpoint differs from the batches of a log.
func Epochs(l *replica.Log, s Subject, ds []epoch.Difference) (out []finding.Finding) {
	if !l.State.Served() || onlyLogs(l.Partition) {
		return nil
	}
	if !slices.ContainsFunc(ds, func(x epoch.Difference) bool { return contradiction(l, x) }) {
		ds = lists.Without(ds, func(x epoch.Difference) bool { return x.Kind == siblingFile })
	}
	for _, d := range differences {
		var list []epoch.Difference
		kind := d.kind
		for _, x := range ds {
			if x.Kind == kind && !explainedElsewhere(l, x) && (!x.Legitimate || kind == epoch.AtEnd || kind == epoch.EpochFallsBack || awaitsRebuild(x)) {
				list = append(list, x)
			}
		}
		if len(list) == 0 {
			continue
		}
		swept := slices.Contains(sweeping, kind)
		if swept {
			for _, x := range ds {
				if x.Kind != kind && !x.Legitimate {
					list = append(list, x)
				}
			}
		}
		out = append(out, epochFinding(l, s, d, list))
		if swept {
			break
		}
	}
	return out
}

// contradiction reports whether the batches disprove an entry of the file, not counting batches whose own epoch is
// damaged. Healthy replicas have equal files, so without a contradiction an equal file does not suggest that it was
// copied.
func contradiction(l *replica.Log, d epoch.Difference) bool {
	return d.Kind == epoch.InsideOtherEpoch && !l.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.EpochOutOfLine && a.From <= d.StartOffset && d.StartOffset < a.To
	})
}

// explainedElsewhere reports whether another finding has the same cause. An entry above the log end belongs to a high
// watermark above the log end, and an entry without batches belongs to the gap, the damage or the empty segment at its offsets.
func explainedElsewhere(l *replica.Log, d epoch.Difference) bool {
	switch d.Kind {
	case epoch.BeyondEnd:
		isMovedByLogStart := l.LogStartOffset > l.LogEndOffset && d.StartOffset < l.LogEndOffset
		return lacks(l) != "" || isMovedByLogStart
	case epoch.BatchesMissing:
		for _, a := range l.Anomalies.Kept {
			switch a.Kind {
			case anomaly.BadChecksum, UnknownMagic, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.Gap, anomaly.SegmentGap:
				if a.From <= d.StartOffset && d.StartOffset < a.To {
					return true
				}
			}
		}
		return isInEmptySegment(l, max(d.StartOffset, l.LogStartOffset))
	}
	return false
}

// isInEmptySegment reports whether an offset belongs to a closed segment without a byte.
func isInEmptySegment(l *replica.Log, offset int64) bool {
	next := slices.IndexFunc(l.Segments, func(s *logdir.Segment) bool { return s.BaseOffset > offset })
	return next > 0 && l.Segments[next-1].Log.Size == 0
}

func epochFinding(l *replica.Log, s Subject, d difference, list []epoch.Difference) finding.Finding {
	c, _ := Lookup(d.code)
	severity := c.Severities[0]
	switch d.kind {
	case epoch.InsideOtherEpoch:
		severity = damage
	case epoch.FileAbsent, epoch.FileEmpty:
		severity = warning
		if RebuildsEpochs(l) {
			severity = note
		}
	}
	at := s.At(l.Partition.Dir)
	if f := l.Partition.EpochsFile; f != nil {
		at.File = f.Path
	}
	first := list[0]
	at.Epoch, at.From = first.Epoch, first.StartOffset
	f := raise(d.code, severity, at, d.summary)
	if awaitsRebuild(first) {
		f.Kafka, f.Next = "Writes the file again at its next start.", "No action is needed."
	}
	for _, x := range list {
		if x.Kind == d.kind {
			f.Count++
		}
	}
	f.Count--
	if f.Count > 1 {
		f.Summary = fmt.Sprintf("%s (%d entries)", f.Summary, f.Count)
	}
	for _, x := range firstExamples(list) {
		if x.Epoch < 0 {
			f.AddClaim("%s", x.Reason)
		} else {
			f.AddClaim("epoch %d at %d: %s", x.Epoch, x.StartOffset, x.Reason)
		}
	}
	switch d.kind {
	case epoch.NotMonotonic, siblingFile, epoch.InsideOtherEpoch, epoch.WrongStart:
		f.Evidence = append(f.Evidence, columns(l)...)
	}
	return f
}

// awaitsRebuild reports whether a file lacks entries that the next start restores.
func awaitsRebuild(x epoch.Difference) bool {
	return (x.Kind == epoch.FileAbsent || x.Kind == epoch.FileEmpty) && x.Legitimate && x.Want != ""
}

// RebuildsEpochs reports whether the next start scans the log from its first segment, and
// so writes the whole file again (LogLoader.recoverLog).
func RebuildsEpochs(l *replica.Log) bool {
	d := l.Partition.LogDir
	return !d.CleanShutdown && !d.Bare && len(l.Segments) > 0 && (len(l.Segments) == 1 || recoveryPoint(d, l.Partition) < l.Segments[1].BaseOffset)
}

// columns shows the entries in three forms: as written, as Kafka loads them, and as rebuilt from the batches.
func columns(l *replica.Log) []finding.Evidence {
	return []finding.Evidence{
		{Claim: "in the file", Got: entries(l.Checkpoint)},
		{Claim: "as Kafka loads it", Got: entries(l.Loaded)},
		{Claim: "from the batches", Got: entries(l.Lineage.Rebuild())},
	}
}

// entries lists epochs and starts, as a line of the file has them.
func entries(list []epoch.Entry) string {
	const most = 12
	var parts words.Phrases
	for i, e := range list {
		if i == most {
			parts.Addf("and %d more", len(list)-most)
			break
		}
		parts.Addf("%d %d", e.Epoch, e.StartOffset)
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, ", ")
}
