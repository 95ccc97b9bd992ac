// Package rejoin says what one broker's disk shows by itself: what its logs need before a start, and which questions only the
// other replicas can answer.
package rejoin

import (
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/kraft"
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
		isOrdinary := x.AtStart == model.FindsIntact && x.Standing <= model.HasInSyncPeer
		if !isOrdinary || x.MayLackOldest || x.NeedsComparison {
			p.OwnLogs = append(p.OwnLogs, x)
		}
	}
}

func describe(p *model.Partition, c *model.Copy) model.OwnLog {
	dir := c.Log.Partition
	x := model.OwnLog{Broker: c.Broker, LogDir: dir.LogDir.Path, AtStart: c.AtStart, Bytes: c.Log.Bytes, HasCleanMarker: dir.LogDir.CleanShutdown}
	x.Standing = model.StandingOf(p.Changes, c.Broker)
	if p.Cluster.IsAlone() {
		x.Standing = model.OnlyReplica
	}
	_, x.IsCleaned = dir.LogDir.CleanerOffsets.Line(dir)
	if last := lists.LastOrNil(p.Changes); last != nil {
		others := len(lists.Without(last.ISR, c.Broker.Is))
		x.RefusesAcks = others < min(p.MinISR, len(last.Replicas))
		x.MayRefuseAcks = p.MinISR == 0 && others == 1
	}
	if x.AtStart != model.FindsIntact && x.AtStart != model.Misreads {
		x.UnreadISR = model.UnreadISR(p)
	}
	x.MayLackOldest = x.Standing != model.OnlyReplica && slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Note && f.At.Broker == c.Broker.Name
	})
	x.IsMisread = slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.At.Broker == c.Broker.Name && check.Planned(&f) && !check.Has(f.Code, check.LogEdit)
	})
	x.NeedsComparison = holdsLostRecords(p, c) || (x.Standing != model.OnlyReplica && hasOpenIncident(p, c))
	if x.Standing == model.LastInSync && mayLackWhatOthersHave(p, c) {
		x.NeedsComparison = true
	}
	return x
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
	hasRejoined := func(epoch int32) bool {
		return slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch >= epoch && c.Broker.In(x.ISR) })
	}
	for _, crash := range p.Crashes {
		tookOthers := slices.ContainsFunc(crash.Processes, func(x model.Process) bool { return !c.Broker.Is(x.Broker) })
		if (crash.Pending && tookOthers) || (!crash.Pending && !hasRejoined(crash.LeaderEpoch)) {
			return true
		}
	}
	awaitsHolder := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Election != nil && len(l.AskFor) > 0 })
	return awaitsHolder || slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean && !hasRejoined(x.LeaderEpoch) })
}

// mayLackWhatOthersHave reports whether the last in-sync replica lacks records from before the others left the ISR. They would
// truncate theirs once it leads.
func mayLackWhatOthersHave(p *model.Partition, c *model.Copy) bool {
	isShort := false
	for _, f := range p.Findings {
		if f.At.Broker == c.Broker.Name && check.Has(f.Code, check.DamagedBytes) {
			return true
		}
		isShort = isShort || (f.At.Broker == c.Broker.Name && f.Severity > finding.Note && check.Has(f.Code, check.ShortLog))
	}
	var aloneMs int64
	for _, x := range slices.Backward(p.Changes) {
		if len(lists.Without(x.ISR, c.Broker.Is)) > 0 {
			break
		}
		aloneMs = x.TimeMs
	}
	return c.AtStart >= model.KeepsHole || (isShort && c.Log.MaxTimestamp <= aloneMs+model.ClockMargin.Milliseconds())
}
