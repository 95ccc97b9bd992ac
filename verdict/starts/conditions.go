package starts

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// Names returns the names of some logs.
func Names(logs []verdict.OwnLog) (names []string) {
	for _, x := range logs {
		names = append(names, x.Name)
	}
	return names
}

// LogsOf returns the logs with some standing.
func (j *Judgement) LogsOf(standing model.Standing) []verdict.OwnLog {
	return lists.Filter(j.facts.Case.Restart.OwnLogs, func(x verdict.OwnLog) bool { return x.Standing == standing })
}

// StartConditions returns what the cluster has to show before a start on the route OneDisk, in the order in which to check it.
// One disk cannot show what happened after its broker went down. EndsKept follows, and covers the rest.
func (j *Judgement) StartConditions() []decision.Condition {
	if j.isOfEmptyDisk {
		return j.emptyDiskConditions()
	}
	voting := &j.facts.Metadata.OneDisk.Voting
	list := []decision.Condition{{Kind: decision.BrokersRun}}
	if !voting.IsNeeded() { // otherwise no leader has changed since this node went down
		list = slices.Concat([]decision.Condition{j.partitionsLed()}, j.votersFollow(), j.anotherLeads(), j.lastCopySafe())
	}
	return slices.Concat(list, j.markerSpared(), j.spaceFree())
}

// IsOrdinaryRestart reports whether a broker on the route OneDisk has stopped cleanly, and nothing on its disk gives a reason to
// expect that the start truncates or refetches a log.
func (j *Judgement) IsOrdinaryRestart() bool {
	hasLostRecords := func(x verdict.OwnLog) bool { return x.EndsEarly() || x.IsTorn || x.IsCutByRepair }
	wasTruncated := func(x verdict.OwnLog) bool { return len(x.TruncatedFiles) > 0 }
	logs := j.facts.Case.Restart.OwnLogs
	areLogsWhole := !slices.ContainsFunc(logs, hasLostRecords) && !slices.ContainsFunc(logs, wasTruncated)
	stoppedInOrder := j.facts.Metadata.OneDisk.HasCleanMarker && j.facts.Case.Seen.Unclean == 0
	return stoppedInOrder && areLogsWhole && len(j.StartConditions()) == 1
}

// StopConditions returns what has to hold before the one broker among the inputs is stopped.
func (j *Judgement) StopConditions() []decision.Condition {
	list := []decision.Condition{{Kind: decision.OthersInSync}}
	if voting := &j.facts.Metadata.OneDisk.Voting; voting.IsVoter && !voting.IsNeeded() {
		list = append(list, decision.Condition{Kind: decision.QuorumStands, Nodes: voting.Others})
	}
	return list
}

func (j *Judgement) partitionsLed() decision.Condition {
	c := decision.Condition{Kind: decision.PartitionsLed, Partitions: Names(j.LogsOf(model.LastInSync))}
	if voting := &j.facts.Metadata.OneDisk.Voting; voting.WasNeeded() {
		c.Nodes = voting.Fenced
	}
	isUnknown := j.facts.Case.Seen.WithoutMetadata
	mayBeShort := slices.ContainsFunc(j.facts.Case.Restart.OwnLogs, func(x verdict.OwnLog) bool { return x.EndsEarly() || x.IsTorn })
	switch {
	case isUnknown && !mayBeShort && !j.Obstacles.Has(decision.NewDisk):
		c.Except = decision.OnlyInSync
	case isUnknown || len(j.LogsOf(model.OnlyReplica)) > 0:
		c.Except = decision.OnlyReplica
	}
	return c
}

// votersFollow concerns a node that may have forgotten a vote, or records that it had confirmed to a leader. If all other
// voters follow one leader without lag, none is a candidate, and none lacks a committed record.
func (j *Judgement) votersFollow() []decision.Condition {
	voting := &j.facts.Metadata.OneDisk.Voting
	hasForgotten := slices.ContainsFunc(j.Obstacles.Of(decision.MetadataRefetch), func(o Obstacle) bool { return !j.facts.losesOnlySnapshots(o.Finding) })
	hasNewLog := slices.ContainsFunc(j.facts.Metadata.EmptyDisks, func(d model.EmptyDisk) bool { return d.HadMetadata })
	if !voting.MayVote() || (!hasForgotten && !hasNewLog) {
		return nil
	}
	return []decision.Condition{{Kind: decision.VotersFollow, Nodes: voting.Others}}
}

func (j *Judgement) anotherLeads() []decision.Condition {
	moved := slices.Concat(j.Obstacles.Logs(decision.Refetch), j.MayLackOldest())
	if len(moved) == 0 {
		return nil
	}
	return []decision.Condition{j.ledElsewhere(moved)}
}

func (j *Judgement) ledElsewhere(moved []verdict.OwnLog) decision.Condition {
	return decision.Condition{Kind: decision.AnotherLeads, Partitions: Names(moved), OutsideELR: j.facts.mayBeElected(moved...) && !j.EmptiesMarker(moved)}
}

// MayLackOldest returns the logs that have to be fetched again only if their oldest segments were deleted by hand.
func (j *Judgement) MayLackOldest() []verdict.OwnLog {
	return lists.Filter(j.unmoved(), func(x verdict.OwnLog) bool {
		return x.MayLackOldest && x.Standing <= model.HasInSyncPeer && j.facts.canCheckLeader(&x)
	})
}

// unmoved returns the logs that are not certain to be fetched again.
func (j *Judgement) unmoved() []verdict.OwnLog {
	isMoved := map[string]bool{}
	for _, x := range j.Obstacles.Logs(decision.Refetch) {
		isMoved[x.Name] = true
	}
	return lists.Without(j.facts.Case.Restart.OwnLogs, func(x verdict.OwnLog) bool { return isMoved[x.Name] })
}

func (j *Judgement) lastCopySafe() []decision.Condition {
	last := j.LogsOf(model.LastInSync)
	if len(last) == 0 {
		return nil
	}
	c := decision.Condition{Kind: decision.LastCopySafe, Partitions: Names(last)}
	for _, x := range last {
		if !x.HasCleanMarker { // its start takes it out of the ELR, and the last known leader is elected only if that is empty
			c.Nodes = lists.AppendNew(c.Nodes, x.OtherELR...)
		}
	}
	return []decision.Condition{c}
}

// MayHaveMissedTombstones returns the compacted logs whose leaders may have removed tombstones that this broker has never fetched
// in an absence of some length.
func (j *Judgement) MayHaveMissedTombstones(absenceMs int64) []verdict.OwnLog {
	return lists.Filter(j.unmoved(), func(x verdict.OwnLog) bool {
		return x.KeepsTombstonesMs != nil && absenceMs > *x.KeepsTombstonesMs
	})
}
