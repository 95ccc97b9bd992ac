// Package asked compares the replicas of one broker with what the running cluster says about their partitions. It has only the
// epochs and offsets of the other replicas, and none of their batches.
package asked

import (
	"fmt"
	"slices"

	"kafsck/check"
	"kafsck/epoch"
	"kafsck/finding"
	"kafsck/incident/internal/known"
	"kafsck/incident/internal/loss"
	"kafsck/incident/internal/model"
	"kafsck/incident/internal/predict"
	"kafsck/internal/base/lists"
	"kafsck/internal/formats/restorecall"
	"kafsck/logdir"
)

// comparison is one replica, and the state of its partition.
type comparison struct {
	*model.Asked
	opt    *model.Options
	p      *model.Partition
	own    *model.Copy
	losses *loss.Finder
}

// Compare sets p.Asked, and adds what the answer proves to the results of the earlier stages. The error is a failed read.
func Compare(opt *model.Options, p *model.Partition, losses *loss.Finder) error {
	live := p.ReadableLive()
	if p.Cluster.Survey == nil || len(live) != 1 || p.Ruling.Removed {
		return nil
	}
	end := live[0].Log.LogEndOffset
	p.Asked = &model.Asked{State: model.SurveyOf(p), From: end, End: end, Epoch: -1, LogDir: live[0].Log.Partition.LogDir.Path, Bytes: live[0].Log.Bytes}
	c := &comparison{Asked: p.Asked, opt: opt, p: p, own: live[0], losses: losses}
	c.Outcome = c.outcome()
	if c.Outcome == model.AskedOtherTopic {
		c.reportOtherTopic()
	}
	if !c.Outcome.HasLeader() {
		return nil
	}
	c.compareStart()
	switch c.Outcome {
	case model.AskedCatchingUp:
		return nil
	case model.AskedSynced:
		return c.findTruncated()
	}
	return c.findLost()
}

func (c *comparison) outcome() model.Outcome {
	s := c.State
	switch {
	case s == nil:
		return model.AskedNotShown
	case s.TopicID != "" && c.p.TopicID != "" && s.TopicID != c.p.TopicID:
		return model.AskedOtherTopic
	case isRunning(c.own):
		return c.whileRunning()
	case s.HasNoLeader():
		return c.besideFollowers()
	case s.Log == nil:
		return model.AskedUnanswered
	}
	return c.besideLeader()
}

// isRunning looks at all log directories, because a broker unlocks one that it takes offline.
func isRunning(c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	return dir.Live || (dir.Broker != nil && slices.ContainsFunc(dir.Broker.Dirs, func(d *logdir.LogDir) bool { return d.Live }))
}

// reportOtherTopic deals with a log whose topic id is not the cluster's. Only KRaft sets it aside. With ZooKeeper, the broker
// refuses the partition and never fetches it (ReplicaManager.becomeLeaderOrFollower).
func (c *comparison) reportOtherTopic() {
	if !c.p.Cluster.UsesZooKeeper() || !c.own.Broker.In(c.State.Replicas) {
		c.State = nil
		return
	}
	if c.opt.Files {
		const code = finding.TopicIDMismatch
		c.p.Findings = append(c.p.Findings, finding.Finding{Code: code, Severity: finding.Damage, Count: 1, At: c.place(), Next: check.Next(code),
			Summary: fmt.Sprintf("it has the topic id %s, and the cluster has %s, so the broker never fetches this partition", c.p.TopicID, c.State.TopicID)})
	}
}

func (c *comparison) place() finding.Location {
	return check.Subject{Partition: c.p.Name, TopicID: c.p.TopicID, Broker: c.own.Broker.Name}.At(c.own.Dir)
}

func historyOf(l *restorecall.Log) (history epoch.Cache) {
	for _, e := range l.Epochs {
		history = append(history, epoch.Entry{Epoch: e.Epoch, StartOffset: e.Start})
	}
	return history
}

// besideLeader finds where the start truncates the replica.
func (c *comparison) besideLeader() model.Outcome {
	leader := c.State.Log
	history := historyOf(leader)
	own := c.own.Log.LeaderEpochs().Written()
	r := epoch.Relate(own, epoch.Log{Checkpoint: history, End: leader.End, Leads: true})
	sharedEnd := max(r.SharedEnd, c.own.Log.LogStartOffset)
	isEpochShared := history.Has(c.own.EpochAt(sharedEnd - 1))
	switch {
	case c.own.Log.Empty():
		return model.AskedFollows
	case r.Kind == epoch.Unknown, own.Batches.Latest() > history.Latest(), leader.LacksOldest && !isEpochShared:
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

// whileRunning also looks at the epochs, because the files may have been listed before the start truncated them.
func (c *comparison) whileRunning() model.Outcome {
	s := c.State
	switch {
	case !c.own.Broker.In(s.Replicas):
		return model.AskedUnassigned
	case c.own.Broker.In(s.Offline) && c.p.Cluster.Survey.IsUp(c.own.Broker.ID):
		return model.AskedOffline
	case s.HasNoLeader():
		return model.AskedUnled
	case s.Log == nil:
		return model.AskedUnanswered
	case !c.own.Broker.In(s.ISR), !c.p.Cluster.Survey.IsUp(c.own.Broker.ID): // the ISR may still list its last process
		return model.AskedCatchingUp
	}
	own := c.own.Log.LeaderEpochs().Written()
	if epoch.Relate(own, epoch.Log{Checkpoint: historyOf(s.Log)}).Kind == epoch.Diverged && !c.p.Compacted() {
		return model.AskedCatchingUp
	}
	return model.AskedSynced
}

// followLeader replaces the ruling, which the broker's own metadata may have outlived.
func (c *comparison) followLeader() {
	s := c.State
	r := &c.p.Ruling
	if !c.own.Broker.Is(s.Leader) {
		r.LeaderCopy = nil
	}
	*r = model.Ruling{Leader: new(model.NodeRef(s.Leader)), LeaderCopy: r.LeaderCopy, Basis: model.LeaderByCluster, Judged: true, Eligible: s.ISR,
		Why:    fmt.Sprintf("the running cluster names it as leader in epoch %d, with ISR %s", s.LeaderEpoch, model.IdList(s.ISR)),
		Policy: r.Policy, PolicySource: r.PolicySource, PolicyDoubted: r.PolicyDoubted, CompactedBelow: r.CompactedBelow}
	c.p.Candidates = nil
}

// findLost grades what the start of a stopped replica truncates.
func (c *comparison) findLost() error {
	p := c.p
	leader := c.State.Log
	lost, err := c.losses.BeyondLeader(c.own, predict.Clip(c.own, c.From), historyOf(leader))
	if err != nil {
		return err
	}
	if c.losses.IsOrdinaryTail(c.own, lost) {
		c.Tail = lost
	} else {
		p.Losses = append(p.Losses, lost...)
		loss.Sort(p.Losses)
		known.Losses(c.opt.Known, p)
	}
	p.Undetermined = lists.Without(p.Undetermined, func(u model.Undetermined) bool {
		return u.Unreadable && c.Outcome == model.AskedFollows && u.To <= leader.End
	})
	c.IsKept = slices.ContainsFunc(c.own.Log.Partition.Prestart, c.hasTruncatedPart)
	c.followLeader()
	return nil
}

// hasTruncatedPart reports whether a kept end has all that the start truncates.
func (c *comparison) hasTruncatedPart(kept *logdir.Partition) bool {
	end := kept.Origin
	isSameEnd := end.Last.End == c.End && end.Last.Epoch == c.own.EpochAt(c.End-1)
	return isSameEnd && len(end.Segments) > 0 && end.Segments[0].Base <= c.From
}

// findTruncated grades what the start has truncated of the kept ends. A replica in sync stands for its leader's log.
func (c *comparison) findTruncated() error {
	p := c.p
	hasKeptEnds := len(c.own.Log.Partition.Prestart) > 0
	if !hasKeptEnds && model.UncleanAfter(p, -1) {
		return nil // nothing shows what that election has cost
	}
	if isJudged := p.Ruling.Judged && p.Ruling.LeaderCopy == c.own; hasKeptEnds && !isJudged {
		lost, err := c.losses.TruncatedAtStart(c.own)
		if err != nil {
			return err
		}
		if c.losses.MayBeFailover(c.own, lost) {
			c.Tail = lost
		} else {
			p.Losses = append(p.Losses, lost...)
		}
		known.Losses(c.opt.Known, p)
		p.Findings = lists.Without(p.Findings, func(f finding.Finding) bool { return f.Code == finding.TruncatedAtStart })
	}
	c.followLeader()
	return nil
}
