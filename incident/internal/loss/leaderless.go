package loss

import (
	"slices"

	"kafsck/incident/internal/model"
)

// findWithoutLeader finds what each replica would lack if it led, and what is lost whoever leads.
func (j *Finder) findWithoutLeader() error {
	p := j.p
	var start int64
	for _, c := range p.ReadableLive() {
		start = max(start, c.Log.LogStartOffset)
		losses, _, err := j.Under(c)
		if err != nil {
			return err
		}
		losses = WithRemoteParts(p, c, losses)
		Sort(losses)
		j.addReaders(losses, c)
		p.Candidates = append(p.Candidates, model.Candidate{Leader: c.Broker, Eligible: slices.Contains(p.Ruling.Eligible, c.Broker.ID), Losses: losses})
	}
	// What no copy has is lost, whoever leads.
	acked, err := j.ackedWithoutRecord(start)
	if err != nil {
		return err
	}
	a := newAccount(p, nil, nil, nil)
	if live := p.ReadableLive(); len(live) > 0 {
		gone, err := intactNowhere(p, model.Longest(live))
		if err != nil {
			return err
		}
		beforeStarts, err := beyondKeptEnds(p, model.Longest(live), nil)
		if err != nil {
			return err
		}
		a.addUnheld(withoutEndsOnAbsent(p, model.Longest(live), append(gone, beforeStarts...))...)
		a.addReported(j.unflushedEnd(live[0])...)
		a.addReported(earlierElectionTraces(p)...)
	}
	a.addAcknowledged(acked...)
	p.Losses = a.losses()
	j.addReaders(p.Losses, nil)
	return nil
}
