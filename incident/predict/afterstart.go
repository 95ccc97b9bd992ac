package predict

import (
	"math"
	"path"

	"kafsck/broker"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// addCut adds to the totals what a start removes from one segment, from a byte position on.
func addCut(t *model.CutTotals, c *model.Copy, segment int, x broker.Action, position int64, spans []replica.Span) error {
	if x.Bytes == 0 {
		return nil
	}
	if x.Replaced {
		t.Replaced += x.Bytes
		return nil
	}
	t.Logs++
	t.Bytes += x.Bytes
	for _, s := range spans {
		n, err := model.CountRecords(c, s)
		if err != nil {
			return err
		}
		t.Records += n
	}
	for _, a := range c.Log.Anomalies.Kept {
		if a.Segment != segment || a.Position < position || a.File != nil && path.Base(a.File.Path) != x.File {
			continue
		}
		switch a.Kind {
		case anomaly.ZeroTail:
			t.Zeros += a.Length
		case anomaly.TornTail:
			t.Torn += a.Length
		case anomaly.BadChecksum, check.UnknownMagic, anomaly.JunkBytes, anomaly.ZeroHole:
			if a.From >= 0 && a.To > a.From && a.To-a.From < math.MaxInt32 {
				t.Damaged += a.To - a.From
			}
		}
	}
	return nil
}

// predictFollowing predicts what a live replica truncates when it begins to follow the leader. That happens right after
// the start, so anyone who asks about a start needs to know it too.
func predictFollowing(inc *model.Inputs, p *model.Partition, dir *logdir.Partition, ps *model.PartitionStart) error {
	r := &p.Ruling
	me, found := lists.Find(p.Copies, func(c *model.Copy) bool {
		return c.State == replica.Live && (!c.Extra || model.OtherCopyOfBroker(p, c)) && p.DirOf(c) == dir
	})
	if !found || !me.Readable() || ps.Loaded.Outcome != broker.OK || r.Removed || p.Metadata.Foreign {
		return nil
	}
	mine := ps.State(me.Broker.ID)
	mine.Legacy = model.UsesOldFormat(me, ps.Start.Version)
	if err := belowWatermark(inc, p, me, ps); err != nil {
		return err
	}
	if ps.Cut.Bytes == 0 && me.Log.LogEndOffset > ps.LogEndOffset {
		// The last entry of an .index points at a torn batch, and the log ends at the base of its segment.
		ps.Hidden = replica.Span{From: ps.LogEndOffset, To: me.Log.LogEndOffset}
	}
	leader, guess := r.LeaderCopy, r.Guess
	switch crash := p.PendingCrash(); {
	case crash != nil && crash.Shortest != nil:
		if leader, guess = p.LossBaseline(), len(crash.MayLead) > 1; leader == me {
			return nil
		}
	case r.LeaderCopy == me || r.Leader != nil && *r.Leader == me.Broker && !me.Extra:
		return nil
	case r.Leader == nil:
		for i := range p.Candidates {
			ps.Unled = ps.Unled || model.AnyCounts(p.Candidates[i].Losses)
		}
		return nil
	case !r.LeaderCopy.Readable():
		ps.LeaderAway = new(*r.Leader)
		return nil
	case !r.Judged:
		return nil
	}
	lead := startedState(inc, p, leader, ps.Start.Version)
	f := &model.Follows{Leader: leader.Broker, Guess: guess,
		Truncation: broker.Truncate(ps.Start.Version.Era(), broker.BecomeLeader(lead, model.LeadingEpoch(p, leader)), mine)}
	spans, err := model.DroppedOffsets(me, mine, f.Truncation)
	if err != nil {
		return err
	}
	if f.Lost, err = model.LossesWith(p.Losses, me, spans); err != nil {
		return err
	}
	ps.Follows = f
	return nil
}

// startedState returns the state of a replica after its broker's start.
func startedState(inc *model.Inputs, p *model.Partition, c *model.Copy, v broker.Version) broker.State {
	if ps := startOf(inc, p, p.DirOf(c)); ps != nil && ps.Loaded != nil && ps.Loaded.Outcome == broker.OK {
		s := ps.State(c.Broker.ID)
		s.Legacy = model.UsesOldFormat(c, v)
		return s
	}
	s, _ := model.StateOf(c, v)
	return s
}

// belowWatermark finds the committed offsets that a start truncates. It also names the replicas that have all of them
// intact, and will still have them after their own start.
func belowWatermark(inc *model.Inputs, p *model.Partition, me *model.Copy, ps *model.PartitionStart) error {
	if ps.Cut.Bytes == 0 || me.Log.HighWatermark == nil || *me.Log.HighWatermark <= ps.LogEndOffset {
		return nil
	}
	s := replica.Span{From: ps.LogEndOffset, To: *me.Log.HighWatermark}
	ps.BelowWatermark = s
	for _, c := range p.ReadableLive() {
		if c == me || c.Log.LogStartOffset > s.From || c.Log.LogEndOffset < s.To {
			continue
		}
		if own := startOf(inc, p, p.DirOf(c)); own != nil && own.Loaded != nil && own.LogEndOffset < s.To {
			ps.WatermarkCutBy = append(ps.WatermarkCutBy, c.Broker)
			continue
		}
		whole, err := intactOver(p, c, s)
		if err != nil {
			return err
		}
		if whole {
			ps.WatermarkHeldBy = append(ps.WatermarkHeldBy, c.Broker)
		} else {
			ps.WatermarkCutBy = append(ps.WatermarkCutBy, c.Broker)
		}
	}
	return nil
}

// intactOver reports whether a copy has no damage in a range of offsets, and no gap unless the topic is compacted.
func intactOver(p *model.Partition, c *model.Copy, s replica.Span) (bool, error) {
	extent := c.Extent()
	next := s.From
	for b, err := range c.Blocks(s.From, s.To) {
		switch {
		case err != nil:
			return false, err
		case !b.Whole(), b.Base > next && !extent.CleanerExplains(b.Base):
			return false, nil
		}
		next = max(next, b.Next())
	}
	return next >= s.To || p.CompactedAt(s.To-1), nil
}
