package asked

import (
	"math"
	"slices"
	"time"

	"kafsck/epoch"
	"kafsck/format/restorecall"
	"kafsck/incident/activity"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// leaderEpochs returns the epochs of the leader's log. A running replica, which may be nil, is read after the answer, and may
// have fetched more since.
func leaderEpochs(s *restorecall.Partition, own *model.Copy) epoch.Log {
	var history epoch.Cache
	for _, e := range s.Log.Epochs {
		history = append(history, epoch.Entry{Epoch: e.Epoch, StartOffset: e.Start})
	}
	end := s.Log.End
	if own != nil && own.Activity().IsLocked() && own.Log.Epochs().Latest() >= history.Latest() {
		end = max(end, own.Log.LogEndOffset)
		for _, r := range own.Log.Lineage {
			if r.Epoch > history.Latest() {
				history = append(history.TruncateFromEnd(r.From), epoch.Entry{Epoch: r.Epoch, StartOffset: r.From})
			}
		}
	}
	return epoch.Log{Checkpoint: history, End: end, Leads: true}
}

// outlineOf returns the leader's log as far as it is known. own, unless nil, has the same batches below sharedEnd.
func outlineOf(p *model.Partition, s *restorecall.Partition, own *model.Copy, sharedEnd int64) *model.Copy {
	epochs := leaderEpochs(s, own)
	dir := &logdir.Partition{Topic: p.Topic, Partition: p.Number, LogDir: new(logdir.LogDir)}
	log := &replica.Log{Source: replica.Source{Partition: dir, State: replica.Live}, LogStartOffset: listedStart(s.Log), LogEndOffset: epochs.End,
		Checkpoint: epochs.Checkpoint, Loaded: epochs.Checkpoint, Lineage: epochs.Extended().Batches}
	outline := &model.Copy{Index: -1, Broker: model.NodeRef(s.Leader), State: replica.Live, Log: log, Disk: newestDisk(), End: model.EndFinal, Clipped: true, IsOutline: true}
	if own == nil {
		own = &model.Copy{Log: &replica.Log{Source: log.Source}}
	}
	outline.Override = predict.Clip(p, own, sharedEnd).Override
	logstart.Judge(p, outline)
	return outline
}

// newestDisk stands for the disk of a leader, whose answer is newer than any file.
func newestDisk() *model.Disk {
	return &model.Disk{Activity: activity.AtRest, Newest: time.UnixMilli(math.MaxInt64 / 2)}
}

// listedStart returns where the leader's log begins by its epochs. Kafka shortens those with the log, so they begin earlier only
// if somebody else has removed the oldest segments.
func listedStart(l *restorecall.Log) int64 {
	if len(l.Epochs) == 0 {
		return l.Start
	}
	return min(l.Start, l.Epochs[0].Start)
}

// leaderLacks returns the holes in the leader's log. A replica that was moved aside and fetched again has each of them as a gap.
func leaderLacks(p *model.Partition, s *restorecall.Partition, own *model.Copy, sharedEnd int64) (holes []replica.Span) {
	if p.Compacted() {
		return nil
	}
	if listedStart(s.Log) < s.Log.Start {
		holes = append(holes, replica.Span{From: listedStart(s.Log), To: s.Log.Start})
	}
	if !own.WasMovedAside() || len(own.Log.Damage(true)) > 0 {
		return holes
	}
	for _, a := range own.Log.Anomalies.Kept {
		if own.Log.IsUnexplainedGap(a) && a.To <= sharedEnd {
			holes = append(holes, replica.Span{From: a.From, To: a.To})
		}
	}
	return spans.Merge(holes)
}

// excuseLeadersGaps withdraws the findings about gaps that another refetch would only copy again.
func (c *comparison) excuseLeadersGaps() {
	isLeaders := func(f finding.Finding) bool {
		return check.Has(f.Code, check.Gap) && f.At.From < f.At.To && spans.Overlaps(c.LeaderLacks, f.At.From, f.At.To)
	}
	if !slices.ContainsFunc(c.p.Findings, isLeaders) {
		return
	}
	c.p.Findings = lists.Without(c.p.Findings, isLeaders)
	if !slices.ContainsFunc(c.p.Findings, func(f finding.Finding) bool { return f.Severity >= finding.Damage }) {
		c.own.AtStart = model.FindsIntact
	}
}
