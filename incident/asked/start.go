package asked

import (
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// compareStart reports a replica that begins later than its leader's log. Retention runs on each replica by itself, so that
// is a hole only if neither the age of those records nor the size of the replica explains it.
func (c *comparison) compareStart() {
	leader := c.State.Log
	first := c.p.ExtentOf(c.own).Local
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
	listed := c.p.ExtentOf(c.own).Listed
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
	if from := c.State.Log.Start; own[0].StartOffset > from {
		c.own.AtStart = max(c.own.AtStart, model.KeepsHole)
		c.p.Findings = lists.Without(c.p.Findings, func(f finding.Finding) bool { return f.Code == finding.EpochFileLacksRemote })
		c.p.Findings = append(c.p.Findings, finding.Finding{Code: code, Severity: finding.Damage, Count: 1, At: c.place(), Next: check.Next(code),
			Summary: "leader-epoch-checkpoint lacks the epochs of " + words.Offsets(from, own[0].StartOffset) + ", so this broker deletes those remote segments once it leads"})
	}
}
