package findings

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// effectOfStart says what a plain start does to a replica with some findings. It predicts the start only for damaged bytes.
func effectOfStart(c *model.Copy, load check.Loader, list []finding.Finding) (effect model.AtStart) {
	cutsBatches := false
	for f := range lists.Pointers(list) {
		switch {
		case f.Severity == finding.Note, f.Code == finding.CleanerStuckBefore: // the damage has a finding of its own
		case check.Has(f.Code, check.Gap), f.Code == finding.IndexOrphan, f.Code == finding.OldestSegmentRemoved:
			effect = max(effect, model.KeepsHole)
		case check.Has(f.Code, check.DamagedBytes|check.Tail) && isCutOff(c, load):
			effect = max(effect, model.FindsShort)
			cutsBatches = cutsBatches || check.Has(f.Code, check.DamagedBytes)
		case check.Has(f.Code, check.Tail) && isDamagedOnlyAtEnd(c):
			effect = max(effect, model.Misreads)
		case check.Has(f.Code, check.LogEdit|check.Tail), check.Has(f.Code, check.Undecoded) && isDamage(*f):
			effect = model.KeepsDamage
		case check.Has(f.Code, check.ShortLog), f.Code == finding.ProducerSnapshotBeyondEnd:
			effect = max(effect, model.FindsShort)
		case check.Planned(f):
			effect = max(effect, model.Misreads)
		}
	}
	if cutsBatches && effect > model.FindsShort { // a repair of the rest would have to drop those batches
		return model.KeepsDamage
	}
	return effect
}

// isCutOff reports whether the start truncates a log at its first damage.
func isCutOff(c *model.Copy, load check.Loader) bool {
	dir := c.Log.Partition.LogDir
	if dir.CleanShutdown || dir.InUse() { // the steps stop a running broker cleanly, so its start recovers no log either
		return false
	}
	loaded := load()
	if loaded == nil || loaded.Outcome != broker.OK {
		return false
	}
	// A repair of the recovery points comes first, and the start then passes over the older segments.
	hasRecoveryPoints := dir.RecoveryPoints != nil && dir.RecoveryPoints.Malformed == nil && len(dir.RecoveryPoints.Entries) > 0
	stays := func(a replica.Anomaly) bool {
		isActive := a.Segment == len(c.Log.Segments)-1
		if a.From < 0 {
			return !isActive
		}
		return a.From < loaded.LogEndOffset || (!isActive && !hasRecoveryPoints)
	}
	return !slices.ContainsFunc(c.Log.Damage(true), stays)
}

// isDamagedOnlyAtEnd reports whether a repair can cut all damage off without leaving a hole.
func isDamagedOnlyAtEnd(c *model.Copy) bool {
	return !slices.ContainsFunc(c.Log.Damage(true), func(a replica.Anomaly) bool {
		lacksOffsets := a.From >= 0 && a.From < a.To
		return a.Segment != len(c.Log.Segments)-1 && lacksOffsets
	})
}

// afterStart judges the findings of a replica on the log as the start leaves it.
func afterStart(inc *model.Inputs, p *model.Partition, c *model.Copy, s check.Subject, load check.Loader, list []finding.Finding) []finding.Finding {
	if c.State != replica.Live {
		return list
	}
	if f, found := deletedOldest(p, c, s); found {
		list = slices.DeleteFunc(list, func(old finding.Finding) bool { return old.Code == finding.OldestSegmentRemoved })
		list = append(list, f)
	}
	wasFreed := c.Broker.In(inc.Options.Freed) // kafsck usage moves the oldest segments off a full disk
	for f := range lists.Pointers(list) {
		if f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Note && !wasFreed {
			compareOldest(p, c, f)
		}
	}
	c.AtStart = effectOfStart(c, load, list)
	list = append(list, undoneDeletion(p, c, s, list)...)
	hasDamagedBytes := slices.ContainsFunc(list, func(f finding.Finding) bool { return check.Has(f.Code, check.DamagedBytes) })
	return slices.DeleteFunc(list, func(f finding.Finding) bool {
		return f.Code == finding.CleanerStuckBefore && !hasDamagedBytes && isCutOff(c, load)
	})
}

// deletedOldest reports oldest segments whose indexes remain. Kafka raises the log start and cuts the epoch file before it
// deletes a segment, and renames all its files. Whoever copies only the newest segments takes no older index.
func deletedOldest(p *model.Partition, c *model.Copy, s check.Subject) (f finding.Finding, found bool) {
	dir := c.Log.Partition
	first := s.Extent.Local
	isPartial := dir.IsLoose() || dir.OmittedSegments() > 0 || len(c.Log.Segments) == 0
	if isPartial || s.Extent.HasRemotePart() || mayBeDeleting(p, c) {
		return f, false
	}
	start, _ := dir.LogDir.LogStarts.Line(dir)
	if len(c.Log.Checkpoint) > 0 {
		start = max(start, c.Log.Checkpoint[0].StartOffset)
	}
	var orphans []*logdir.Segment
	for _, x := range dir.Segments {
		hasIndex := x.Index != nil || x.TimeIndex != nil
		isOrphan := hasIndex && x.Log == nil && x.Suffix == logdir.NoSuffix
		if isOrphan && x.BaseOffset < first {
			orphans = append(orphans, x)
		}
	}
	if len(orphans) == 0 || start >= first {
		return f, false
	}
	explains := func(x *logdir.Segment) bool {
		isRenamed := x.Suffix == logdir.Deleted && x.BaseOffset == lists.Last(orphans).BaseOffset
		return x.Log != nil && x.BaseOffset < first && (isRenamed || x.Suffix == logdir.Swap)
	}
	if slices.ContainsFunc(dir.Segments, explains) {
		return f, false
	}
	f = finding.Finding{Code: finding.OldestSegmentRemoved, Severity: finding.Damage, Count: 1, At: s.At(c.Dir), Next: check.Next(finding.OldestSegmentRemoved)}
	f.At.From = max(start, orphans[0].BaseOffset)
	f.At.To = first
	f.Summary = fmt.Sprintf("the oldest .log %s removed, but not by Kafka, so it lacks %s", words.Plural(len(orphans), "file was", "files were"), words.Offsets(f.At.From, first))
	f.AddClaim("the indexes of segment %d remain, and no checkpoint shows a deletion", orphans[0].BaseOffset)
	return f, true
}

// compareOldest makes a warning of oldest segments that are gone with their indexes, if another replica was given with its older
// segments. Whoever copies only the newest segments does so on every broker.
func compareOldest(p *model.Partition, c *model.Copy, f *finding.Finding) {
	dir := c.Log.Partition
	isDeleting := slices.ContainsFunc(dir.Segments, func(x *logdir.Segment) bool { return x.Suffix != logdir.NoSuffix })
	isExplained := dir.IsLoose() || isDeleting || p.ExtentOf(c).HasRemotePart()
	if isExplained || mayBeDeleting(p, c) {
		return
	}
	for _, other := range p.ReadableLive() {
		l := other.Log
		isComplete := len(l.Segments) > 1 && len(l.Checkpoint) > 0 && l.Checkpoint[0].StartOffset >= l.Segments[0].BaseOffset
		if isComplete && p.LatestLogStart(other) < f.At.To {
			f.Severity = finding.Warning
			f.Summary = fmt.Sprintf("it lacks %s, which %s has; its oldest segments were removed by hand, or were not copied",
				words.Offsets(max(f.At.From, p.LatestLogStart(other)), f.At.To), other.Broker.Label())
			return
		}
	}
}

// mayBeDeleting reports whether retention or the cleaner may have removed a segment while the files were copied.
func mayBeDeleting(p *model.Partition, c *model.Copy) bool {
	if !c.Hot() || c.Log.Partition.LogDir.Live {
		return false
	}
	config := p.Config().OnBroker(c.Broker.ID)
	return p.Compacted() || config.Get(clusterstate.RetentionMs).Int() >= 0 || config.Get(clusterstate.RetentionBytes).Int() >= 0
}
