// Package asked takes the leader of a partition from the running cluster, and relates the one replica among the inputs to it. It
// has the epochs and offsets of the other replicas, and fetches batches only for a compacted log. Package loss judges the records.
package asked

import (
	"context"
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/format/restorecall"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// comparison is one replica, and the state of its partition.
type comparison struct {
	*model.Asked
	in  *model.Inputs // nil in Report
	opt *model.Options
	p   *model.Partition
	own *model.Copy
}

// Rule sets p.Asked. If a leader has answered, that replaces the ruling, which the broker's own metadata may have outlived.
func Rule(ctx context.Context, in *model.Inputs, p *model.Partition) {
	live := p.ReadableLive()
	if p.Cluster.Survey == nil || p.Ruling.Removed {
		return
	}
	state := model.SurveyOf(p)
	hasLeader := state != nil && state.Log != nil && !model.IsOtherTopic(p, state)
	if len(p.Live()) == 0 && hasLeader { // the broker has only set files aside, as after a reassignment
		follow(p, state, nil)
		p.Ruling.Outline = outlineOf(p, state, nil, 0)
	}
	if len(live) != 1 {
		return
	}
	own := live[0]
	end := own.Log.LogEndOffset
	p.Asked = &model.Asked{State: state, From: end, End: end, Epoch: -1, LogDir: own.Log.Partition.LogDir.Path, Bytes: own.Log.Bytes}
	c := &comparison{Asked: p.Asked, in: in, opt: in.Options, p: p, own: own}
	c.Outcome = c.outcome()
	switch {
	case c.Outcome == model.AskedOtherTopic && !c.neverFetches():
		c.State = nil
	case !hasLeader, c.Outcome == model.AskedUnrelated:
	case own.Broker.Is(state.Leader):
		follow(p, state, own)
	default:
		follow(p, state, nil)
		c.compareKeys(ctx)
		c.findRefusedBatch(ctx)
		c.LeaderLacks = leaderLacks(p, state, own, c.From)
		if c.IsSynced() && c.isIntact() {
			p.Ruling.LeaderCopy = own
		} else {
			p.Ruling.Outline = outlineOf(p, state, own, c.From)
		}
	}
	c.StandsForLeader = c.IsSynced() && p.Ruling.LeaderCopy == own
}

// isIntact reports whether the replica's batches can stand for the leader's. Its gaps and its damage would be its own.
func (c *comparison) isIntact() bool {
	log := c.own.Log
	hasHole := c.HoleFrom != nil || len(c.LeaderLacks) > 0 || log.Anomalies.Any(log.IsUnexplainedGap)
	beginsLate := log.LogStartOffset > c.State.Log.Start && !c.isDeletedByKafka(c.own.Extent().Local)
	return !hasHole && !beginsLate && !model.HasUnreadableBytes(c.own)
}

// follow makes the cluster's leader that of a partition. own is its replica if that is among the inputs.
func follow(p *model.Partition, s *restorecall.Partition, own *model.Copy) {
	r := &p.Ruling
	*r = model.Ruling{Leader: new(model.NodeRef(s.Leader)), LeaderCopy: own, Basis: model.LeaderByCluster, Judged: true, Eligible: s.ISR,
		Why:    fmt.Sprintf("the running cluster names it as leader in epoch %d, with ISR %s", s.LeaderEpoch, model.IdList(s.ISR)),
		Policy: r.Policy, PolicySource: r.PolicySource, PolicyDoubted: r.PolicyDoubted, CompactedBelow: r.CompactedBelow}
}

// Report corrects the findings about the replica by what the answer shows.
func Report(opt *model.Options, p *model.Partition) {
	if p.Asked == nil || len(p.ReadableLive()) != 1 {
		return
	}
	c := &comparison{Asked: p.Asked, opt: opt, p: p, own: p.ReadableLive()[0]}
	if c.Outcome == model.AskedOtherTopic && c.State != nil && opt.Files {
		const code = finding.TopicIDMismatch
		p.Findings = append(p.Findings, finding.Finding{Code: code, Severity: finding.Damage, Count: 1, At: c.place(), Next: check.Next(code),
			Summary: fmt.Sprintf("it has the topic id %s, and the cluster has %s, so the broker never fetches this partition", p.TopicID, c.State.TopicID)})
	}
	c.NeverSaved = c.neverSaved()
	c.Unfinished = c.unfinishedRestore()
	// The restored records can have taken the offsets of the lost ones, which then no longer look lost.
	c.HadUncleanElection = c.HadUncleanElection && !slices.ContainsFunc(c.knownFiles(), func(f *knownfile.Partition) bool { return len(f.Ranges) > 0 })
	for held := range p.ReadableCopies {
		c.Shown = append(c.Shown, held.Log.Lineage...)
	}
	if c.IsSynced() {
		c.excuseLasting()
	}
	if c.Outcome.HasLeader() {
		c.compareStart()
		c.compareLine()
		c.findOnlyInBackup()
		c.compareRemoteEpochs()
		c.excuseLeadersGaps()
		_, hasFailed := p.Cluster.FailedRepairs[p.Name]
		if c.RefusesFirstBatch || (hasFailed && !c.own.Broker.Is(c.State.Leader)) {
			c.own.AtStart = model.KeepsDamage
		}
		if slices.ContainsFunc(p.Findings, isMissed) {
			c.own.AtStart = max(c.own.AtStart, model.KeepsHole)
		}
		c.IsKept = slices.ContainsFunc(c.own.Log.Partition.Prestart, c.hasTruncatedPart)
	}
}

func isMissed(f finding.Finding) bool {
	return f.Code == finding.MissedTombstone || f.Code == finding.MissedMarker
}

// excuseLasting makes notes of the warnings about files that the running broker replaces or ignores, and about the sequence numbers
// that it has copied from its leader. No step would remove them, so they would withhold DONE until retention does.
func (c *comparison) excuseLasting() {
	for f := range lists.Pointers(c.p.Findings) {
		isOfSequence := slices.Contains([]finding.Code{finding.SequenceGap, finding.SequenceRepeat, finding.SequenceStart}, f.Code)
		isLasting := isOfSequence || needs.ExceptionOf(f.Code) == needs.IfTiered
		if f.Severity == finding.Warning && isLasting && needs.Of(f) == needs.None {
			f.Severity = finding.Note
		}
	}
}

func (c *comparison) outcome() model.Outcome {
	s := c.State
	switch {
	case s == nil:
		return model.AskedNotShown
	case model.IsOtherTopic(c.p, s):
		return model.AskedOtherTopic
	case c.own.Activity().IsLocked():
		return c.whileRunning()
	case s.HasNoLeader():
		return c.besideFollowers()
	case s.Log == nil:
		return model.AskedUnanswered
	}
	return c.besideLeader()
}

// neverFetches reports whether a log with another topic id blocks its partition. Only KRaft sets it aside. With ZooKeeper, the
// broker refuses the partition (ReplicaManager.becomeLeaderOrFollower).
func (c *comparison) neverFetches() bool {
	return c.p.Cluster.UsesZooKeeper() && c.own.Broker.In(c.State.Replicas)
}

func (c *comparison) place() finding.Location {
	return check.Subject{Partition: c.p.Name, TopicID: c.p.TopicID, Broker: c.own.Broker.Name}.At(c.own.Dir)
}

// besideLeader finds where the replica has to truncate.
func (c *comparison) besideLeader() model.Outcome {
	leader := leaderEpochs(c.State, c.own)
	history := epoch.Cache(leader.Checkpoint)
	own := c.own.Log.LeaderEpochs().Written().Extended()
	r := epoch.Relate(own, leader)
	sharedEnd := max(r.SharedEnd, c.own.Log.LogStartOffset)
	isEpochShared := history.Has(c.own.EpochAt(sharedEnd - 1))
	switch {
	case c.own.Log.Empty():
		return model.AskedFollows
	case r.Kind == epoch.Unknown, own.Batches.Latest() > history.Latest(), c.State.Log.LacksOldest && !isEpochShared:
		return model.AskedUnrelated
	case r.Kind == epoch.Shared && isEpochShared:
		return model.AskedFollows
	case r.Kind == epoch.Shared:
		return model.AskedPassed
	}
	c.From = sharedEnd
	c.Epoch = c.own.EpochAt(sharedEnd)
	c.MayForkEarlier = !isEpochShared && sharedEnd > c.own.Log.LogStartOffset
	return model.AskedTruncates
}

// besideFollowers judges a partition without a leader. Once this replica leads, the others truncate what it lacks.
func (c *comparison) besideFollowers() model.Outcome {
	s := c.State
	self := c.own.Broker
	others := lists.Without(s.Replicas, self.Is)
	eligible := s.ISR
	if len(eligible) == 0 {
		eligible = s.ELR
	}
	isAwaited := len(others) == 0 || slices.Equal(eligible, []int32{self.ID}) || model.StandingOf(c.p.Changes, self) == model.LastInSync
	switch {
	case !isAwaited || !self.In(s.Replicas):
		return model.AskedUnled
	case slices.ContainsFunc(others, func(id int32) bool { return s.Ends[id] > c.End }):
		return model.AskedFollowerLonger
	case len(s.Ends) < len(others):
		return model.AskedFollowerDown
	}
	return model.AskedLongest
}

// whileRunning does not trust the ISR alone. A leader that cannot read a batch takes a follower that waits there for caught up
// (Partition.fetchRecords). And the files may have been listed before the start truncated them.
func (c *comparison) whileRunning() model.Outcome {
	s := c.State
	isUp := c.p.Cluster.Survey.IsUp(c.own.Broker.ID)
	hasFork := s.Log != nil && c.besideLeader() == model.AskedTruncates
	isListed := c.own.Broker.In(s.ISR) && isUp // the ISR may still list its last process
	switch {
	case !c.own.Broker.In(s.Replicas):
		return model.AskedUnassigned
	case c.own.Broker.In(s.Offline) && isUp:
		return model.AskedOffline
	case s.HasNoLeader():
		return model.AskedUnled
	case s.Log == nil:
		return model.AskedUnanswered
	case !isListed, s.Log.MayHaveCommittedFrom(max(c.End, s.OwnEnd)), hasFork && !c.p.Compacted():
		return model.AskedCatchingUp
	}
	// A leader that has fetched a compacted log lacks the entries of the epochs that the cleaner had emptied.
	c.From = c.End
	c.MayForkEarlier = false
	return model.AskedSynced
}

// hasTruncatedPart reports whether a kept end has all that the start truncates.
func (c *comparison) hasTruncatedPart(kept *logdir.Partition) bool {
	end := kept.Origin
	isSameEnd := end.Last.End == c.End && end.Last.Epoch == c.own.EpochAt(c.End-1)
	return isSameEnd && len(end.Segments) > 0 && end.Segments[0].Base <= c.From
}
