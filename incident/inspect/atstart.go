package inspect

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// markExceptions marks the findings that need something before the start of this log, although their kind usually does not.
func markExceptions(c *model.Copy, s check.Subject, load check.Loader, list []finding.Finding) {
	for f := range lists.Pointers(list) {
		switch needs.ExceptionOf(f.Code) {
		case needs.IfTiered:
			f.HarmsStart = s.Extent.Remote.IsPossible()
		case needs.IfRecoveryFails:
			f.HarmsStart = c.State == replica.Live && mayFailRecovery(c, load())
		}
	}
}

// mayFailRecovery reports whether the start may fail on a log, or shorten it. loaded is nil if that could not be predicted.
func mayFailRecovery(c *model.Copy, loaded *broker.Loaded) bool {
	if c.Log.Partition.LogDir.InUse() { // the steps stop it cleanly, so its start recovers no log
		return false
	}
	return loaded == nil || isShortenedOrFails(c, loaded)
}

func isShortenedOrFails(c *model.Copy, loaded *broker.Loaded) bool {
	return loaded.Outcome != broker.OK || loaded.LogEndOffset < c.Log.LogEndOffset
}

// effectOfStart says what a plain start does to a replica with some findings. It predicts the start only for damaged bytes.
func effectOfStart(c *model.Copy, load check.Loader, list []finding.Finding) (effect model.AtStart) {
	cutsBatches := false
	for f := range lists.Pointers(list) {
		switch need := needs.Of(f); {
		case need == needs.None:
		case check.Has(f.Code, check.Gap), f.Code == finding.IndexOrphan, f.Code == finding.OldestSegmentRemoved:
			effect = max(effect, model.KeepsHole)
		case check.Has(f.Code, check.DamagedBytes|check.Tail) && isCutOff(c, load):
			effect = max(effect, model.FindsShort)
			cutsBatches = cutsBatches || check.Has(f.Code, check.DamagedBytes)
		case check.Has(f.Code, check.Tail) && isDamagedOnlyAtEnd(c):
			effect = max(effect, model.Misreads)
		case need == needs.Refetch, check.Has(f.Code, check.Tail):
			effect = model.KeepsDamage
		case need == needs.Start:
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

// dropsRecords reports whether the start fails on a damaged log, or removes intact batches from it.
func dropsRecords(c *model.Copy, load check.Loader) bool {
	if c.AtStart == model.FindsIntact {
		return false
	}
	loaded := load()
	if loaded == nil {
		return len(c.Log.Damage(true)) > 0
	}
	return isShortenedOrFails(c, loaded)
}

// isCutOff reports whether the start truncates a log at its first damage.
func isCutOff(c *model.Copy, load check.Loader) bool {
	dir := c.Log.Partition.LogDir
	if dir.CleanShutdown || dir.InUse() { // the steps stop a running broker cleanly, so its start recovers no log either
		return false
	}
	loaded := load()
	if loaded == nil {
		return false
	}
	isEpochFileMalformed := c.Log.Partition.Epochs != nil && c.Log.Partition.Epochs.Malformed != nil
	if loaded.Outcome != broker.OK { // once that file is repaired, the start cuts a tail of the active segment off
		return isEpochFileMalformed && hasOnlyActiveTail(c)
	}
	// A repair of the recovery points comes first, and the start then passes over the older segments.
	hasRecoveryPoints := dir.RecoveryPoints.ListsLogs()
	stays := func(a anomaly.Anomaly) bool {
		isActive := a.Segment == len(c.Log.Segments)-1
		if a.From < 0 {
			return !isActive
		}
		return a.From < loaded.LogEndOffset || (!isActive && !hasRecoveryPoints)
	}
	return !slices.ContainsFunc(c.Log.Damage(true), stays)
}

func hasOnlyActiveTail(c *model.Copy) bool {
	return !slices.ContainsFunc(c.Log.Damage(true), func(a anomaly.Anomaly) bool {
		precedesBatches := a.From >= 0 && a.From < c.Log.LogEndOffset
		return a.Segment != len(c.Log.Segments)-1 || precedesBatches
	})
}

// isDamagedOnlyAtEnd reports whether a repair can cut all damage off without leaving a hole.
func isDamagedOnlyAtEnd(c *model.Copy) bool {
	return !slices.ContainsFunc(c.Log.Damage(true), func(a anomaly.Anomaly) bool {
		lacksOffsets := a.From >= 0 && a.From < a.To
		return a.Segment != len(c.Log.Segments)-1 && lacksOffsets
	})
}

// afterStart judges the findings of a replica on the log as the start leaves it.
func afterStart(inc *model.Inputs, p *model.Partition, c *model.Copy, s check.Subject, load check.Loader, list []finding.Finding) []finding.Finding {
	if c.State != replica.Live {
		return list
	}
	if removed := past.Of(p, c).Removed; removed != nil && !s.Extent.HasRemotePart() {
		list = slices.DeleteFunc(list, func(old finding.Finding) bool { return old.Code == finding.OldestSegmentRemoved })
		list = append(list, deletedOldest(p, c, s, removed))
	}
	wasFreed := c.Broker.In(inc.Options.Freed) // kafsck usage moves the oldest segments off a full disk
	for f := range lists.Pointers(list) {
		if f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Note && !wasFreed {
			compareOldest(p, c, f)
		}
	}
	c.AtStart = effectOfStart(c, load, list)
	if excuseObsolete(p, c, list) {
		c.AtStart = effectOfStart(c, load, list)
	}
	hasLostEnd := slices.ContainsFunc(list, func(f finding.Finding) bool { return f.Code == finding.TornTail || needs.Of(&f) == needs.Start })
	c.IsEndCutOff = hasLostEnd && isCutOff(c, load)
	c.DropsRecords = model.StandingIn(p, c.Broker) == model.OnlyReplica && dropsRecords(c, load)
	list = append(list, undoneDeletion(p, c, s, list)...)
	hasDamagedBytes := slices.ContainsFunc(list, func(f finding.Finding) bool { return check.Has(f.Code, check.DamagedBytes) })
	return slices.DeleteFunc(list, func(f finding.Finding) bool {
		return f.Code == finding.CleanerStuckBefore && !hasDamagedBytes && isCutOff(c, load)
	})
}

// compareOldest makes a warning of oldest segments that are gone with their indexes, if this is the broker's own disk, or if
// another replica was given with its older segments. Whoever copies only the newest segments does so on every broker.
func compareOldest(p *model.Partition, c *model.Copy, f *finding.Finding) {
	dir := c.Log.Partition
	isExplained := dir.IsLoose() || isDeletingOldest(p, c) || c.Extent().HasRemotePart()
	if isExplained || past.MayBeDeleting(p, c) {
		return
	}
	isOnlyCopy := len(p.Live()) == 1 && (model.HasUnreadPeer(p) || model.StandingIn(p, c.Broker) == model.OnlyReplica)
	if isOnlyCopy && model.IsEntire(dir.LogDir) {
		f.Severity = finding.Warning
		f.Summary = fmt.Sprintf("it lacks %s; its oldest segments were removed, but not by Kafka", words.Offsets(f.At.From, f.At.To))
		f.AddClaim("the log directory has its .lock file, so it is not a copy of only the newest files")
		return
	}
	for _, other := range p.ReadableLive() {
		x := other.Extent()
		isComplete := len(other.Log.Segments) > 1 && x.Listed.IsPossible() && x.Listed.Offset >= x.Local
		if isComplete && p.LatestLogStart(other) < f.At.To {
			f.Severity = finding.Warning
			f.Summary = fmt.Sprintf("it lacks %s, which %s has; its oldest segments were removed by hand, or were not copied",
				words.Offsets(max(f.At.From, p.LatestLogStart(other)), f.At.To), other.Broker.Label())
			return
		}
	}
}
