package loss

import (
	"math"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// ackedWithoutRecord finds acknowledgements of offsets from start on whose record no copy has.
func (j *Finder) ackedWithoutRecord(start int64) ([]model.Loss, error) {
	losses, err := j.lookUpAcks(start)
	return losses, j.Estimates.WithoutAcks(err)
}

func (j *Finder) lookUpAcks(start int64) ([]model.Loss, error) {
	log := j.inc.Options.Acks
	if log == nil {
		return nil, nil
	}
	p := j.p
	acks := log.Of(p.Name, start, math.MaxInt64)
	if len(acks) == 0 {
		return nil, nil
	}
	wanted := map[ackedID]bool{}
	last := start
	for _, a := range acks {
		wanted[j.idOf(a)] = true
		last = max(last, a.Offset)
	}
	// In a compacted log, a record that is gone may have been cleaned away. It is lost for certain only
	// where its offset was used again, or lies beyond the end.
	reused := map[int64]bool{}
	leader, end := p.Ruling.LeaderCopy, highestLogEnd(p)
	if leader != nil {
		end = leader.Log.LogEndOffset
	}
	for c := range p.ReadableCopies {
		for r, err := range diff.Records(c.Content(), []replica.Span{{From: start, To: last + 1}}) {
			if err != nil {
				return nil, err
			}
			for _, mark := range commitment.MarksOf(r.Value, r.Timestamp) {
				delete(wanted, ackedID{r.Offset, mark})
			}
			if c == leader && p.CompactedAt(r.Offset) {
				reused[r.Offset] = true
			}
		}
	}
	lastHeld := -1
	var firstHeld *commitment.Ack
	var missing []commitment.Ack
	for i, a := range acks {
		if wanted[j.idOf(a)] {
			missing = append(missing, a)
			continue
		}
		lastHeld = max(lastHeld, a.Order)
		if firstHeld == nil || a.Order < firstHeld.Order {
			firstHeld = &acks[i]
		}
	}
	missing, err := j.ofThisTopic(missing, firstHeld)
	if err != nil {
		return nil, err
	}
	missing, truncation := j.withoutLaterAcks(missing, j.withoutEarlierTopics(acks, firstHeld), lastHeld)
	if missing, err = j.withoutResentAcks(leader, missing); err != nil {
		return nil, err
	}
	for a := range reuses(acks) {
		reused[a.Offset] = reused[a.Offset] || a.Order < truncation
	}
	var out []model.Loss
	for _, a := range missing {
		offset := a.Offset
		k := j.idOf(a)
		mayBeCleaned := p.CompactedAt(offset) && !reused[offset] && offset < end
		if !wanted[k] || mayBeCleaned {
			continue
		}
		delete(wanted, k)
		j.goneAcks[k] = true
		acked := a.Answer()
		var proof []commitment.Evidence
		if a.All {
			proof = []commitment.Evidence{{Kind: commitment.AcksKind, Says: commitment.Yes, Source: log.Name, Claim: "these records were acknowledged to an acks=all producer, but no copy has them"}}
		}
		if newest := lists.LastOrNil(out); newest != nil && *newest.To == offset && newest.Acknowledged == acked {
			newest.To = new(offset + 1)
			newest.Records = new(*newest.To - *newest.From)
			continue
		}
		l := trace(offset, offset+1, model.CauseUnknown, proof...)
		l.Acknowledged = acked
		out = append(out, l)
	}
	return out, nil
}

// comparable returns an acknowledged value as the records of the copies show it.
func (j *Finder) comparable(value string) string {
	if c, found := lists.Find(j.p.Copies, (*model.Copy).Readable); found {
		return c.Log.Comparable(value)
	}
	return value
}

// blameElections names the unclean election as the cause where its epoch has replaced acknowledged
// records, or begins where they do.
func blameElections(p *model.Partition, leader *model.Copy, losses []model.Loss) {
	for l := range lists.Pointers(losses) {
		if l.Basis != "trace" || l.Cause != model.CauseUnknown || l.Acknowledged == commitment.AckedUnknown {
			continue
		}
		replacing := leader.Log.Credible().EpochFor(*l.From)
		start, known := model.StartAtOrAfter(leader, replacing)
		// The leader has written in that epoch, and the missing records lie after all of that, so they may be later ones.
		mayBeLater := *l.From >= leader.Log.LogEndOffset && start != leader.Log.LogEndOffset
		if replacing < 0 || !known || mayBeLater {
			continue
		}
		if cause, election := traceCause(p, leader, *l.From, leader.EpochAt(start-1)); cause == model.CauseUnclean {
			l.Cause, l.Election = cause, election
		}
	}
}
