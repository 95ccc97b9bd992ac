package asked

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/restorecall"
	"kafsck/incident/compare"
	"kafsck/incident/inspect"
	"kafsck/incident/logstart"
	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// This file fetches all of a compacted log from its leader, and lets the rules for two replicas judge the pair. A part of that log
// would prove nothing, because any later record can replace a key.

// compareKeys does that on suspicion. A replica that lacks keys gets a hole, and one that has missed tombstones a finding.
func (c *comparison) compareKeys(ctx context.Context) {
	isShared := c.Outcome.HasLeader() && c.Outcome != model.AskedPassed && c.State.Log.Start < c.State.Log.End
	canAsk := c.opt.Files && c.p.Cluster.Probe != nil
	if !c.p.Compacted() || !isShared || !canAsk {
		return
	}
	s := c.suspect(ctx)
	if s == nil {
		return
	}
	if leader := c.fetchLeader(ctx, s); leader != nil {
		defer leader.Log.Release()
		c.judgeBeside(leader, s)
	}
	// The steps before a start name a long absence by themselves, and the verdict after it compares again.
	isLeftToSteps := s.IsOfAbsence && !c.own.Activity().IsLocked() && !c.WasFetched
	if s.Result != "" && !isLeftToSteps {
		c.Suspicion = s
	}
}

// fetchLeader returns the leader's log. If that is nil, s says why.
func (c *comparison) fetchLeader(ctx context.Context, s *model.Suspicion) *model.Copy {
	served := c.State.Log
	committed := cmp.Or(c.own.Log.HighWatermark, new(int64))
	isStuck := served.HighWatermark == nil || (!c.own.Activity().IsLocked() && *served.HighWatermark < min(*committed, c.From))
	if isStuck {
		return unread(s, "the leader does not serve all of it, because its high watermark is behind")
	}
	q := model.QuestionOnBatches(c.p, []replica.Span{{From: served.Start, To: *served.HighWatermark}})
	q.MaxBytes = math.MaxInt64
	q.ExpectedBytes = *cmp.Or(served.Bytes, &c.Bytes)
	batches, ending := c.p.Cluster.FetchLog(ctx, q)
	switch ending.Outcome {
	case restorecall.Complete:
	case restorecall.Denied:
		s.Result = model.LeaderDenied
		return nil
	default:
		return unread(s, whyUnfetched(ending))
	}
	files := rofs.Sections{c.p.Name: batches}
	leader, err := reader.FetchedCopy(ctx, files, c.p.Name, c.p, served.Start, replica.Options{Transactions: true, KeepBlocks: true, NowMs: c.opt.NowMs})
	if err != nil {
		return unread(s, err.Error())
	}
	leader.Index = len(c.p.Copies)
	leader.Disk = newestDisk()
	leader.End = model.EndFinal
	leader.Shared = c.own.Shared
	leader.Log.LogStartOffset = served.Start
	leader.Log.HighWatermark = served.HighWatermark
	leader.Log.SetReportedEpochs(leaderEpochs(c.State, nil).Checkpoint)
	return leader
}

func unread(s *model.Suspicion, why string) *model.Copy {
	s.Result = model.LeaderUnread
	s.Failure = why
	return nil
}

func whyUnfetched(e restorecall.Ending) string {
	switch e.Outcome {
	case restorecall.TooLarge:
		return "one command fetches at most 2 GiB"
	case restorecall.LeaderChanged:
		return "its leader has changed, or does not answer"
	case restorecall.Throttled:
		return "the quota consumer_byte_rate withholds its batches"
	case restorecall.OldFormat:
		return "it has messages of an old format"
	case restorecall.Failed:
		return e.Failure
	}
	return fmt.Sprint("the leader sends no intact batch at offset ", e.Offset)
}

// judgeBeside applies the result of the rules for two replicas. It sets the result of s unless that settles the suspicion.
func (c *comparison) judgeBeside(leader *model.Copy, s *model.Suspicion) {
	pair := *c.p
	pair.Copies = []*model.Copy{c.own, leader}
	pair.Ruling.LeaderCopy = leader
	pair.Findings = nil
	pair.Undetermined = nil
	logstart.Judge(&pair, leader)
	leader.Log.SetDenseFrom(leader.Extent().DenseFrom())
	if err := cmp.Or(missed.Find(c.opt, &pair), compare.Replicas(c.in, &pair)); err != nil {
		unread(s, err.Error())
		return
	}
	c.WasFetched = true
	lacked, leaderLacks := c.lackedValues(&pair)
	gaps := c.suspectGaps()
	for _, m := range pair.Missed {
		switch {
		case m.Index == leader.Index && holeIn(gaps, m.Values) != nil:
			// Either this replica has lost those values, or the leader has missed their tombstones. The first is assumed only if
			// nothing shows that the leader was away for long enough. The backup of a refetch keeps the other explanation.
			wasAwayTooLong := m.RetentionMs >= 0
			lacked = append(lacked, m.Values...)
			leaderLacks = leaderLacks || wasAwayTooLong || !m.MayBeLoss
		case m.Index == leader.Index:
			leaderLacks = true
		case model.IsDisputed(m):
			s.Values = spans.Merge(append(s.Values, m.Ranges...))
		}
	}
	hole := holeIn(gaps, spans.Merge(lacked))
	switch {
	case leaderLacks, hole == nil && len(lacked) > 0:
		s.Result = model.KeysDiffer
	case len(s.Values) > 0:
		s.Result = model.ValuesDisputed
	case hole != nil && c.mayBeCleaning():
		unread(s, "its cleaner has replaced segments in the last minute")
	case hole != nil:
		c.setHole(*hole)
	case len(pair.Missed) > 0:
		inspect.ReportMissed(&pair)
		c.p.Findings = append(c.p.Findings, pair.Findings...)
	}
}

// lackedValues returns the offsets of the latest values that only the leader has, and reports whether it lacks any itself.
func (c *comparison) lackedValues(pair *model.Partition) (lacked []replica.Span, leaderLacks bool) {
	for _, d := range pair.Divergences {
		switch {
		case d.Kind != diff.RecordLoss:
		case d.Bad == 1:
			lacked = append(lacked, replica.Span{From: d.From, To: d.To})
		default:
			leaderLacks = true
		}
	}
	for _, u := range pair.Undetermined {
		if u.MayLackKeys && u.Broker == c.own.Broker {
			lacked = append(lacked, replica.Span{From: u.From, To: u.To})
		}
	}
	return lacked, leaderLacks
}

// mayBeCleaning reports whether a running broker's segments may have been listed while they were being replaced. The old files stay
// for a minute, so a listing without any is consistent.
func (c *comparison) mayBeCleaning() bool {
	return c.own.Activity().IsLocked() && slices.ContainsFunc(c.own.Log.Partition.Segments, (*logdir.Segment).HasSuffix)
}

// holeIn returns where the first gap begins that has some of the offsets, or nil.
func holeIn(gaps, offsets []replica.Span) *int64 {
	gap, found := lists.Find(gaps, func(gap replica.Span) bool { return spans.OverlapsSorted(offsets, gap.From, gap.To) })
	if !found {
		return nil
	}
	return &gap.From
}

// setHole makes the gaps from an offset on count as missing records.
func (c *comparison) setHole(from int64) {
	c.HoleFrom = &from
	c.own.Log.SetCompactedBelow(max(from, 1)) // 0 would say that the topic was never compacted
	logstart.Judge(c.p, c.own)
	c.own.Log.SetDenseFrom(c.own.Extent().DenseFrom())
}
