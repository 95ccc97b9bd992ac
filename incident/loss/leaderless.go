package loss

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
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
	var setAside []model.Loss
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
		newest := model.MostRecent(live)
		setAside = takeSetAside(p, newest)
		a.addReported(beforeKeptEnds(p, newest, setAside)...)
		markUnseenForks(p, newest, setAside)
		if err := j.addTracesOfStandIn(a, setAside); err != nil {
			return err
		}
	}
	a.addAcknowledged(acked...)
	traces := a.losses()
	if log := p.StandIn(); log != nil {
		excuseElections(p, log, traces)
		if err := markUnclassified(log, traces); err != nil {
			return err
		}
	}
	j.addReaders(traces, nil)
	p.Losses = append(setAside, traces...)
	Sort(p.Losses)
	return nil
}

// addTracesOfStandIn enters what the groups' commits, the metadata and the server logs show beyond all replicas, as addTraces
// does under a leader.
func (j *Finder) addTracesOfStandIn(a *account, setAside []model.Loss) error {
	p := j.p
	log := p.StandIn()
	if log == nil {
		return nil
	}
	candidate, _ := lists.Find(p.Candidates, func(c model.Candidate) bool { return c.Leader == log.Broker })
	isRange := func(l model.Loss) bool { return l.From != nil && l.To != nil }
	a.explained = append(a.explained, lists.Filter(slices.Concat(setAside, candidate.Losses), isRange)...)
	readEarly, err := j.readBeforeWritten(log)
	if err != nil {
		return err
	}
	recovered, err := j.recoveryTraces(log)
	if err != nil {
		return err
	}
	reported := slices.Concat(j.consumedTraces(log), j.readBeyondEveryEnd(log), emptyLeaderTraces(p, log), readEarly)
	a.addReported(withoutSkewedTraces(p, log, forkReachesEnd(p, log, reported), reported)...)
	a.addReported(recovered...)
	return nil
}

// takeSetAside removes from the candidates the records that no election can keep, and returns them. Every replica has dropped
// those already, and only .deleted files, a -stray directory, an earlier copy or a file of prestart have them.
func takeSetAside(p *model.Partition, newest *model.Copy) []model.Loss {
	if !p.HasAllReplicas() {
		return nil
	}
	reference, _ := lists.Find(p.Candidates, func(c model.Candidate) bool { return c.Leader == newest.Broker })
	gone := lists.Filter(reference.Losses, func(l model.Loss) bool { return l.Counts() && isOnlySetAside(p, &l) })
	for c := range lists.Pointers(p.Candidates) {
		c.Losses = lists.Without(c.Losses, func(l model.Loss) bool { return isOnlySetAside(p, &l) && isAmong(gone, &l) })
	}
	return gone
}

func isOnlySetAside(p *model.Partition, l *model.Loss) bool {
	isServed := func(c model.CopyRef) bool { return c.State.Served() && model.EarlierCopy(p, c) == nil }
	return len(l.Copies) > 0 && len(l.MendedBy) == 0 && !slices.ContainsFunc(l.Copies, isServed)
}

// isAmong reports whether some losses include all records of another one.
func isAmong(list []model.Loss, l *model.Loss) bool {
	var covered []replica.Span
	for _, other := range list {
		if lists.ContainsAny(other.Epochs, l.Epochs) || slices.Equal(other.Copies, l.Copies) {
			covered = append(covered, replica.Span{From: *other.From, To: *other.To})
		}
	}
	return len(spans.Gaps(spans.Merge(covered), *l.From, *l.To)) == 0
}
