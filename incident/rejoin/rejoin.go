// Package rejoin says what one broker's disk shows by itself: what its logs need before a start, and which questions only the
// other replicas can answer.
package rejoin

import (
	"math"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// Judge sets p.OwnLogs and p.HandedOver.
func Judge(opt *model.Options, p *model.Partition) {
	if p.Ruling.Removed || p.Metadata.Foreign {
		return
	}
	for _, c := range p.ReadableLive() {
		if opt.Files && !opt.Tell && hasHandedOver(p, c) { // diff and check report every difference
			p.HandedOver = append(p.HandedOver, c.Broker)
		}
		x := describe(p, c)
		// kafsck usage moves the oldest segments off a full disk, so their absence is intended.
		x.MayLackOldest = x.MayLackOldest && !c.Broker.In(opt.Freed)
		isIntact := x.AtStart == model.FindsIntact && len(x.Faults) == 0 && !x.IsTorn
		needsStep := x.MayLackOldest || x.NeedsComparison || x.KeepsTombstonesMs != nil
		needsStep = needsStep || len(x.TruncatedFiles) > 0
		if !isIntact || needsStep || x.Standing > model.HasInSyncPeer {
			p.OwnLogs = append(p.OwnLogs, x)
		}
	}
}

func describe(p *model.Partition, c *model.Copy) model.OwnLog {
	dir := c.Log.Partition
	x := model.OwnLog{Broker: c.Broker, LogDir: dir.LogDir.Path, AtStart: c.AtStart, Bytes: c.Log.Bytes, HasCleanMarker: dir.LogDir.CleanShutdown}
	x.Standing = standingOf(p, c)
	x.IsEndCutOff = c.IsEndCutOff
	x.DropsRecords = c.DropsRecords
	x.IsCleaned = dir.Cleaner().IsListed()
	x.TruncatedFiles = truncatedFiles(p, c)
	x.AreTruncatedLeftOut = slices.ContainsFunc(dir.Prestart, func(end *logdir.Partition) bool { return end.Origin.SetAside && end.Origin.LeftOut != "" })
	addMembers(&x, p)
	own := findingsOf(p, c)
	addFindings(&x, own)
	// If the directory may be a hot copy, no finding says so. But the steps start the disk as they see it.
	x.IsShort = x.IsShort || c.Log.EndsBelowHighWatermark()
	x.IsCutByRepair = slices.ContainsFunc(dir.Prestart, func(end *logdir.Partition) bool {
		return end.Origin.Repaired && end.Origin.Last.End == c.Log.LogEndOffset
	})
	x.MayLackMarker = x.IsShort && c.Log.Txns != nil && len(c.Log.Txns.Open) > 0
	if x.IsShort || (x.AtStart != model.FindsIntact && x.AtStart != model.Misreads) {
		x.UnreadISR = model.UnreadISR(p)
	}
	// Without that file or a line, nothing shows whether it was Kafka that deleted the oldest segments.
	extent := c.Extent()
	lacksProofOfStart := dir.EpochsFile == nil && extent.Local > extent.ProvedDeletion() && !extent.HasRemotePart()
	x.MayLackOldest = x.Standing != model.OnlyReplica && (x.MayLackOldest || lacksProofOfStart)
	if x.Standing == model.HasInSyncPeer && p.Compacted() && !c.Log.Empty() {
		x.KeepsTombstonesMs = new(p.Config().OnBroker(c.Broker.ID).Get(clusterstate.DeleteRetentionMs).Int())
	}
	isInIncident := holdsLostRecords(p, c) || (x.Standing != model.OnlyReplica && hasOpenIncident(p, c))
	x.NeedsComparison = isInIncident && p.Ruling.Basis != model.LeaderByCluster
	if x.Standing == model.LastInSync && mayLackWhatOthersHave(&x, own, outlastsFollowers(p, c)) && hasOtherDisk(p, c) {
		x.NeedsComparison = true
	}
	applyAnswer(&x, p, c)
	return x
}

// truncatedFiles returns the .deleted segments beside a log that are not from retention or the cleaner, and that no file of
// kafsck prestart has.
func truncatedFiles(p *model.Partition, own *model.Copy) (names []string) {
	for c := range p.ReadableCopies {
		if c.State != replica.Deleted || c.Dir != own.Dir {
			continue
		}
		for _, s := range c.Log.Segments {
			e := c.Log.Epochs().At(s.BaseOffset)
			if e >= 0 && model.IsLeftByTruncation(p, c, s.BaseOffset, e) && !isKept(own, s) {
				names = append(names, s.Log.Name)
			}
		}
	}
	return names
}

// isKept reports whether kafsck prestart has kept all of a renamed segment.
func isKept(own *model.Copy, s *logdir.Segment) bool {
	isSame := func(kept bundle.EndSegment) bool {
		return kept.Base == s.BaseOffset && kept.Size == s.Log.Size && kept.ModifiedUs == s.Log.ModTime.UnixMicro()
	}
	return slices.ContainsFunc(own.Log.Partition.Prestart, func(end *logdir.Partition) bool {
		return end.Origin.LeftOut == "" && slices.ContainsFunc(end.Origin.Segments, isSame)
	})
}

// addMembers adds what the ISR and the ELR say about a replica.
func addMembers(x *model.OwnLog, p *model.Partition) {
	last := lists.LastOrNil(p.Changes)
	if last == nil {
		return
	}
	others := len(lists.Without(last.ISR, x.Broker.Is))
	x.RefusesAcks = others < min(p.MinISR, len(last.Replicas))
	x.MayRefuseAcks = p.MinISR == 0 && others == 1
	x.IsUnelectable = !p.Stale && model.IsUnelectable(last, x.Broker)
	if x.Standing == model.LastInSync {
		x.OtherELR = lists.Without(last.ELR, x.Broker.Is)
	}
}

// findingsOf returns the findings about a live replica. Its broker may have further directories of the partition.
func findingsOf(p *model.Partition, c *model.Copy) []finding.Finding {
	return lists.Filter(p.Findings, func(f finding.Finding) bool {
		isElsewhere := slices.ContainsFunc(p.Copies, func(other *model.Copy) bool {
			return other.State != replica.Live && other.Dir != c.Dir && strings.HasPrefix(f.At.File+"/", other.Dir+"/")
		})
		return f.At.Broker == c.Broker.Name && !isElsewhere && !check.Has(f.Code, check.Restates)
	})
}

func addFindings(x *model.OwnLog, list []finding.Finding) {
	for f := range lists.Pointers(list) {
		need := needs.Of(f)
		isTail := check.Has(f.Code, check.Tail)
		lacksCommitted := f.At.From >= 0 && f.At.From < f.At.To
		x.IsShort = x.IsShort || (need == needs.Start && (!isTail || lacksCommitted))
		x.IsTorn = x.IsTorn || f.Code == finding.TornTail || (isTail && need == needs.Start)
		x.IsMisread = x.IsMisread || (need == needs.Repair && check.Planned(f))
		x.MayLackOldest = x.MayLackOldest || (f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Note)
		if need > needs.Start {
			x.Faults = append(x.Faults, *f)
		}
	}
}

// holdsLostRecords reports whether the broker has lost records in files that a start removes, such as .deleted segments.
func holdsLostRecords(p *model.Partition, c *model.Copy) bool {
	return slices.ContainsFunc(p.Losses, func(l model.Loss) bool {
		return l.Counts() && slices.ContainsFunc(l.Copies, func(x model.CopyRef) bool { return x.Broker == c.Broker && x.State != replica.Prestart })
	})
}

// hasOpenIncident reports whether the metadata show an unclean election or a crash of the ISR, after which some truncation is
// still to come: on this replica, or on one that may have the only copy of lost records.
func hasOpenIncident(p *model.Partition, c *model.Copy) bool {
	lastInSync := int32(math.MinInt32) // a leader epoch
	for x := range lists.Pointers(p.Changes) {
		if c.Broker.In(x.ISR) {
			lastInSync = x.LeaderEpoch
		}
	}
	hasRejoined := func(epoch int32) bool { return lastInSync >= epoch }
	for _, crash := range p.Crashes {
		tookOthers := slices.ContainsFunc(crash.Processes, func(x model.Process) bool { return !c.Broker.Is(x.Broker) })
		if (crash.Pending && tookOthers) || (!crash.Pending && !hasRejoined(crash.LeaderEpoch)) {
			return true
		}
	}
	awaitsHolder := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Election != nil && len(l.AskFor) > 0 })
	return awaitsHolder || slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean && !hasRejoined(x.LeaderEpoch) })
}

// mayLackWhatOthersHave reports whether the last in-sync replica may lack records from before the others left the ISR. They would
// truncate theirs once it leads. Producers choose the timestamps, so nothing shows that it has lost only later records.
func mayLackWhatOthersHave(x *model.OwnLog, own []finding.Finding, isLongest bool) bool {
	hasDamagedBytes := slices.ContainsFunc(own, func(f finding.Finding) bool { return check.Has(f.Code, check.DamagedBytes) })
	mayBeShort := (x.IsShort || x.IsTorn) && !isLongest
	return hasDamagedBytes || mayBeShort || x.AtStart >= model.KeepsHole
}
