package guarantee

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

const (
	// holdsWatermark is the metadata.version 3.7-IV0. From that release on, Partition.maybeIncrementLeaderHW does nothing while
	// the ISR is below min.insync.replicas. Before it, records of acks=1 producers were still committed then.
	holdsWatermark = 15
	// appliedMs is how long a leader may need to apply a new setting.
	appliedMs = 5_000
)

// stall is a time in which the high watermark stood still, because the ISR was too small. It lasted until a fault.
type stall struct {
	*model.Partition
	// first is the change with which it began. fault is the election that ended it, or len(Changes) if there was none yet.
	first, fault int
}

// stallBefore returns the stall that lasted until a change.
func stallBefore(p *model.Partition, fault int) (s stall, found bool) {
	if !hasHistory(p) {
		return s, false
	}
	s = stall{p, fault, fault}
	for s.first > 0 && commitsNothing(p, s.first-1) {
		s.first--
	}
	if s.first == 0 || s.before().Uncertain || len(s.leaders()) == 0 {
		return s, false
	}
	// A follower outside the ISR can truncate to a leader that has lost records in a restart.
	for i := s.first - 1; i < fault; i++ {
		leader := p.Changes[i].Leader
		if p.Processes().Worst(leader, s.before().Offset, offsetOf(p, i+1)) > processes.Flushed {
			return s, false
		}
	}
	return s, s.before().Leader >= 0
}

// commitsNothing reports whether no high watermark could advance while a change was in force.
func commitsNothing(p *model.Partition, i int) bool {
	c := &p.Changes[i]
	if c.Uncertain || c.FromSnapshot || c.Unclean {
		return false
	}
	if c.Leader < 0 {
		return true
	}
	level, _ := p.Cluster.State.FeatureAt(c.Offset, "metadata.version")
	values := valuesOf(p, c.Leader, clusterstate.MinISR, c.TimeMs-appliedMs, offsetOf(p, i+1))
	if level < holdsWatermark || values == nil {
		return false
	}
	return int64(len(c.ISR)) < min(slices.Min(values), int64(len(c.Replicas)))
}

// before returns the last state in which records could be committed. Each member of its ISR had all of them.
func (s stall) before() *kraft.Change { return &s.Changes[s.first-1] }

// leaders returns the brokers that led during the stall.
func (s stall) leaders() (ids []int32) {
	for _, c := range s.Changes[s.first:s.fault] {
		if c.Leader >= 0 {
			ids = lists.AppendNew(ids, c.Leader)
		}
	}
	return ids
}

// committedEnd returns an offset from which on no record was committed before the fault.
func (s stall) committedEnd() (end int64, proved bool) {
	watermark, hasWatermark, isFinal := s.watermark()
	var ends []int64
	if isFinal {
		ends = append(ends, watermark)
	}
	for _, id := range s.before().ISR {
		end, ending, known := s.endOf(id)
		switch {
		case !known:
		case ending <= processes.Flushed && end < watermark:
			return 0, false // it has lost records after all
		case ending <= processes.Flushed:
			ends = append(ends, end)
		case hasWatermark && id != s.before().Leader:
			// Each of the two is wrong only by accident: this log after a power cut, and the checkpoint if its interval is
			// longer than the default.
			ends = append(ends, max(end, watermark))
		}
	}
	if len(ends) == 0 {
		return 0, false
	}
	return slices.Min(ends), true
}

// endOf returns where the log of a member of the last sufficient ISR ended at the fault, and its worst ending until then.
func (s stall) endOf(broker int32) (end int64, ending processes.Ending, known bool) {
	wasRemoved := func(c kraft.Change) bool { return !slices.Contains(c.Replicas, broker) }
	if slices.ContainsFunc(s.Changes[s.first:], wasRemoved) {
		return 0, ending, false
	}
	joined := s.first - 1
	for joined > 0 && slices.Contains(s.Changes[joined-1].ISR, broker) {
		joined--
	}
	ending = s.Processes().Worst(broker, s.Changes[joined].Offset, offsetOf(s.Partition, s.fault))
	if s.fault < len(s.Changes) && s.Changes[s.fault].Leader == broker {
		end, known = s.electedEnd()
		return end, ending, known
	}
	if left := s.replacedAfter(broker); left != nil {
		end, known = s.EndLeftBy(left)
		return end, max(ending, left.Ending), known && end > 0
	}
	c, run := s.untouchedCopy(broker)
	if c == nil || endsBelowCheckpoint(c) {
		return 0, ending, false
	}
	afterMs := int64(0)
	if run.Ending != processes.Running {
		afterMs = -s.Cluster.Timing.Fencing().LongestMs // it may have left the ISR because it was down
	}
	if model.HasUnreadableBytes(c) || !showsTimeAfter(c, run, &s.Changes[s.first], afterMs) {
		return 0, ending, false
	}
	return c.Log.LogEndOffset, max(ending, run.Ending), c.Log.LogEndOffset > 0
}

// replacedAfter returns the process of a broker that was down at the fault, if the broker has started since. A file of kafsck
// prestart or the server log may still show what it left.
func (s stall) replacedAfter(broker int32) *model.Run {
	offset := offsetOf(s.Partition, s.fault)
	run := s.Processes().Timeline.At(broker, offset)
	if run == nil || !run.Replaced.Recorded() || run.Down.Offset > offset {
		return nil
	}
	return run
}

// electedEnd returns where the log of the new leader ended at its election.
func (s stall) electedEnd() (end int64, known bool) {
	elected := &s.Changes[s.fault]
	leader := s.Ruling.LeaderCopy
	if leader == nil {
		leader, _ = lists.Find(s.ReadableLive(), func(c *model.Copy) bool { return c.Broker.Is(elected.Leader) })
	}
	if !leader.Readable() {
		return 0, false
	}
	end, known = model.StartAtOrAfter(leader, elected.LeaderEpoch)
	// An empty log may be that of a new disk.
	return end, known && end > 0
}

// untouchedCopy returns the replica of a broker that has followed no leader since the fault, and its newest process.
func (s stall) untouchedCopy(broker int32) (*model.Copy, *model.Run) {
	run := lists.LastOrNil(s.Cluster.Runs[broker])
	c, found := lists.Find(s.ReadableLive(), func(c *model.Copy) bool { return c.Broker.Is(broker) })
	if run == nil || !found || c.Disk == nil {
		return nil, nil
	}
	isOffline := s.fault == len(s.Changes) && lists.Last(s.Changes).Leader < 0
	// A broker that was only fenced gets the new leader as soon as it reaches a controller.
	staysDown := run.Down.Recorded() && run.Down.Offset <= offsetOf(s.Partition, s.fault) && !c.Hot()
	if !isOffline && !staysDown {
		return nil, nil
	}
	return c, run
}

// showsTimeAfter reports whether a copy shows what its broker had some time after a change, or when it shut down.
func showsTimeAfter(c *model.Copy, run *model.Run, change *kraft.Change, ms int64) bool {
	own := c.Disk.Metadata
	switch {
	case run.Ending == processes.Flushed:
		return true
	case own == nil:
		return false
	case c.Hot():
		return c.Disk.Window.SettledBeforeMs() >= change.TimeMs+ms
	}
	return own.EndTimeMs >= change.TimeMs+ms
}

// watermark returns the high watermark that the leader has checkpointed during the stall. isFinal is set if its shutdown
// wrote that checkpoint. Otherwise it only ran for twice the interval of checkpoints.
func (s stall) watermark() (offset int64, found, isFinal bool) {
	before := s.before()
	c, run := s.untouchedCopy(before.Leader)
	if c == nil || c.Log.HighWatermark == nil || !slices.Equal(s.leaders(), []int32{before.Leader}) {
		return 0, false, false
	}
	offset = *c.Log.HighWatermark
	// A new leader's high watermark can be below that of the leader before it, until it reaches its own epoch.
	start, hasEpoch := model.StartAtOrAfter(c, before.LeaderEpoch)
	isOwn := hasEpoch && offset >= start && run.Registered.Offset <= before.Offset
	if !isOwn || !showsTimeAfter(c, run, &s.Changes[s.first], s.Cluster.Timing.Watermarks().LongestMs) {
		return 0, false, false
	}
	return offset, true, run.Ending == processes.Flushed
}
