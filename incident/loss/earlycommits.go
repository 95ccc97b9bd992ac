package loss

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/format/internaltopic"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// readBeforeWritten finds offsets that a group had read before the leader's records at those offsets were written. That
// is all that a commit without an epoch shows once the metadata no longer reach back to it. It rests on the clocks of
// producers, so it is no proof.
func (j *Finder) readBeforeWritten(leader *model.Copy) (out []model.Loss, err error) {
	p := j.p
	lineage := leader.Log.Lineage
	if p.Compacted() || len(lineage) < 2 || j.Skips(internaltopic.ConsumerOffsets, p) {
		return nil, nil
	}
	j.PlacedCommits()
	for i, next := range lineage[1:] {
		e := lineage[i].Epoch
		if isInMetadata(p, e) || next.From <= leader.Log.LogStartOffset {
			continue
		}
		c := j.highestBefore(leader, next)
		if c == nil {
			continue
		}
		if _, isClean := loggedFailover(p, e, next.From); isClean {
			continue
		}
		isTrusted, err := j.clocksAgree(leader, c, next)
		if err != nil {
			return nil, err
		}
		if !isTrusted {
			continue
		}
		mark := (&placed{*c, -1, true}).mark()
		t := trace(next.From, c.Offset, model.CauseUnknown, commitment.Evidence{Kind: commitment.GroupCommitKind, Says: commitment.Unknown, Source: mark.Source,
			Claim: mark.Told() + fmt.Sprintf(", but the leader's batch at offset %d is from %s", next.From, words.Time(leader.Log.EpochStarted[next.Epoch]))})
		if e >= 0 {
			t.Epochs = []int32{e}
		}
		out = append(out, t)
	}
	return out, nil
}

// highestBefore returns the highest commit without an epoch that lies above the start of an epoch, and is older than its
// first batch. It returns nil if there is none.
func (j *Finder) highestBefore(leader *model.Copy, r epoch.Range) (best *topics.Commit) {
	for c := range lists.Pointers(j.unplaced) {
		isEarly := c.Offset > r.From && c.CommitMs >= 0 && isClearlyAfter(leader.Log.EpochStarted[r.Epoch], c.CommitMs)
		if isEarly && (best == nil || c.Offset > best.Offset) {
			best = c
		}
	}
	return best
}

func isClearlyAfter(ms, otherMs int64) bool { return ms > otherMs+model.ClockMargin.Milliseconds() }

// clocksAgree reports whether only the start of an epoch is newer than a commit that covers it. If the producers' clocks
// are ahead, that also holds for the record before the epoch, for other commits, or for the copy itself.
func (j *Finder) clocksAgree(leader *model.Copy, c *topics.Commit, r epoch.Range) (bool, error) {
	copiedMs := copyTime(leader)
	if copiedMs >= 0 && leader.Log.MaxTimestamp-model.CommitLag.Milliseconds() > copiedMs {
		return false, nil
	}
	others := lists.Filter(j.unplaced, func(o topics.Commit) bool {
		return o.Offset <= r.From || o.CommitMs >= leader.Log.EpochStarted[r.Epoch]
	})
	lists.SortStableBy(others, func(o topics.Commit) int64 { return max(o.CommitMs-c.CommitMs, c.CommitMs-o.CommitMs) })
	const sampled = 8
	atFork := *c
	atFork.Offset = r.From
	for _, o := range slices.Insert(others[:min(len(others), sampled)], 0, atFork) {
		for b, err := range leader.Blocks(o.Offset-1, o.Offset) {
			if err != nil || (!b.Summary && isClearlyAfter(b.MaxTimestamp, o.CommitMs)) {
				return false, err
			}
		}
	}
	return true, nil
}
