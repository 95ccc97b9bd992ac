package asked

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// compareStart reports a replica that begins later than its leader's log. Retention runs on each replica by itself, so that
// is a hole only if neither the age of those records nor the size of the replica explains it.
func (c *comparison) compareStart() {
	leader := c.State.Log
	first := c.own.Extent().Local
	r := leader.Retention
	isOldest := func(f finding.Finding) bool { return f.Code == finding.OldestSegmentRemoved }
	isSuspicion := func(f finding.Finding) bool { return isOldest(f) && f.Severity == finding.Note }
	switch {
	case first <= leader.Start:
	case r == nil || c.own.Log.Partition.OmittedSegments() > 0:
		return
	case first <= r.Unexpired, r.Bytes >= 0 && c.own.Log.Bytes >= r.Bytes:
	case c.isDeletedByKafka(first):
		c.WasShortened = true
	default:
		if c.opt.Files && first <= leader.End {
			c.p.Findings = lists.Without(c.p.Findings, isSuspicion)
			c.own.AtStart = max(c.own.AtStart, model.KeepsHole)
			if !slices.ContainsFunc(c.p.Findings, isOldest) {
				c.p.Findings = append(c.p.Findings, c.lateStart(max(leader.Start, r.Unexpired), first))
			}
		}
		return
	}
	c.HasOldest = true
	c.p.Findings = lists.Without(c.p.Findings, isSuspicion)
}

// isDeletedByKafka reports whether leader-epoch-checkpoint begins with the first segment. Kafka shortens that file with the
// log, and by the retention of that time.
func (c *comparison) isDeletedByKafka(first int64) bool {
	listed := c.own.Extent().Listed
	return listed.IsPossible() && listed.Offset >= first
}

func (c *comparison) lateStart(from, to int64) finding.Finding {
	at := c.place()
	at.From = from
	at.To = to
	return finding.Finding{Code: finding.OldestSegmentRemoved, Severity: finding.Warning, Count: 1, At: at, Next: check.Next(finding.OldestSegmentRemoved),
		Summary: fmt.Sprintf("it lacks %s, which the leader, broker %d, has; the topic's retention does not explain that", words.Offsets(from, to), c.State.Leader)}
}

// compareRemoteEpochs reports a tiered replica whose epochs begin after the leader's log. Kafka empties that file if a
// follower truncates into its remote part.
func (c *comparison) compareRemoteEpochs() {
	const code = finding.OldestSegmentRemoved // only a refetch brings those epochs back
	own := c.own.Log.Credible()
	isTiered := c.State.Settings != nil && c.State.Settings.IsTiered
	hasLeadersHistory := c.Outcome == model.AskedSynced || c.Outcome == model.AskedFollows
	isComparable := c.opt.Files && hasLeadersHistory && len(own) > 0
	if !isTiered || !isComparable {
		return
	}
	from := c.State.Log.Start
	if theirs := c.State.Log.Epochs; len(theirs) > 0 { // a refetch brings no older epochs than the leader has
		from = max(from, theirs[0].Start)
	}
	// A crash of the leader can undo a deletion of records that this replica has kept, and it needs no epochs below that.
	if own[0].StartOffset > max(from, c.own.Log.Partition.LogStartLine().Proved) {
		c.own.AtStart = max(c.own.AtStart, model.KeepsHole)
		c.p.Findings = lists.Without(c.p.Findings, func(f finding.Finding) bool { return f.Code == finding.EpochFileLacksRemote })
		c.p.Findings = append(c.p.Findings, finding.Finding{Code: code, Severity: finding.Damage, Count: 1, At: c.place(), Next: check.Next(code),
			Summary: "leader-epoch-checkpoint lacks the epochs of " + words.Offsets(from, own[0].StartOffset) + ", so this broker deletes those remote segments once it leads"})
	}
}

// compareLine reports a stopped replica whose log start lies inside a segment, and above that of the leader.
func (c *comparison) compareLine() {
	x := c.own.Extent()
	hidden := replica.Span{From: max(c.State.Log.Start, x.Local), To: x.Line.Offset}
	isOwnChoice := c.own.Broker.In(c.opt.Freed) || clusterstate.IsRepartition(c.p.Topic)
	isComparable := c.opt.Files && c.Outcome == model.AskedFollows && x.Line.IsProved()
	retention := c.State.Log.Retention
	hasExpired := retention != nil && hidden.To <= retention.Unexpired
	hidesRecords := hidden.From < hidden.To && hidden.To <= x.End && !hasExpired
	if !isComparable || isOwnChoice || !hidesRecords {
		return
	}
	c.p.Findings = append(c.p.Findings, logstart.LaterStartFinding(c.p, c.own, model.NodeRef(c.State.Leader), hidden))
}

// findOnlyInBackup sets OnlyInBackup. Once the leader has restarted, segments that somebody has removed there look like
// retention, so their age decides. The times of the moved files give that without reading them.
func (c *comparison) findOnlyInBackup() {
	leader := c.State.Log
	ends := c.own.Log.Partition.Prestart
	var deleted int64
	for _, end := range ends {
		if start := end.Origin.Start; start != nil {
			deleted = max(deleted, min(start.Offset, start.Line))
		}
	}
	for _, end := range ends {
		moved := end.Origin
		if !moved.IsMoved || len(moved.Segments) == 0 || clusterstate.IsRepartition(c.p.Topic) {
			continue
		}
		only := replica.Span{From: max(moved.Segments[0].Base, deleted), To: min(leader.Start, moved.Last.End)}
		if only.From < only.To && !c.mayHaveExpired(moved, only.To) {
			c.OnlyInBackup = only
		}
	}
}

// mayHaveExpired reports whether retention explains why the leader lacks the records of a moved log below an offset.
func (c *comparison) mayHaveExpired(moved *logdir.PrestartOrigin, to int64) bool {
	// The records of a segment that reaches beyond that offset are only known to be newer than the segment before it.
	writtenUs := moved.Segments[0].ModifiedUs
	for i, s := range moved.Segments[1:] {
		if s.Base <= to {
			writtenUs = moved.Segments[i].ModifiedUs
		}
	}
	nowMs := c.opt.NowMs
	if state := c.p.Cluster.State; state != nil {
		nowMs = state.EndTimeMs
	}
	bytes := c.own.Log.Bytes
	return logstart.MayHaveExpired(c.p, nowMs-writtenUs/1000, bytes, false)
}
