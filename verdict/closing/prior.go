package closing

import (
	"cmp"
	"slices"

	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// forkKey names the records of one leader epoch in a partition.
type forkKey struct {
	partition [2]string
	epoch     int32
}

// noteFaults records which losses of a verdict nobody has dealt with, and when the incident began.
func (x *check) noteFaults(p *model.Partition) {
	if x.evidence == 0 {
		x.Onset.Add(p)
		if state := p.Cluster.State; state != nil {
			x.firstMs = state.EndTimeMs
		}
	}
	for _, l := range p.Losses {
		for _, e := range l.Epochs {
			key := forkKey{[2]string{p.Name, p.TopicID}, e}
			x.lostForks[key] = x.lostForks[key] || l.Counts()
		}
	}
	x.judged[[2]string{p.Name, p.TopicID}] = p.Ruling.Judged && p.Ruling.LeaderCopy != nil && len(p.Undetermined) == 0
}

// isPrior reports whether the records of a leader epoch from an offset on were truncated before this incident.
func (a *account) isPrior(e int32, from int64) bool {
	if a.leader == nil || a.recreated() || e < 0 {
		return false
	}
	next, found := lists.Find(a.leader.Log.CredibleLoaded(), func(x epoch.Entry) bool { return x.Epoch > e })
	now := a.leader.EpochAt(from)
	hasOlderTail := 0 <= now && now < e
	if !found || (next.StartOffset > from && !hasOlderTail) {
		return false
	}
	onset := max(cmp.Or(a.Onset, model.Onset(a.firstMs)), model.Onset(a.Receipts.PastUntilMs()))
	return onset.Follows(a.old.InSyncMs(next.Epoch, 0))
}

// settlePrior accounts for the lacks from before this incident, and returns them apart from the others. A file of kafsck prestart also has
// what closed incidents have dealt with, and what clean changes of leader have truncated. Those need no account.
func (a *account) settlePrior() (own, prior []*lack) {
	for _, x := range a.lacks {
		wasSent := slices.ContainsFunc(x.receipts, func(r *receiptRange) bool { return !r.isPast })
		switch {
		case x.Copy.State == replica.Live || !a.isPrior(x.Epoch, x.From):
			own = append(own, x)
		case a.lostForks[forkKey{a.key, x.Epoch}] || !a.judged[a.key] || wasSent:
			prior = append(prior, x)
		}
	}
	fates := a.fates
	uncommitted := a.AcceptedUncommitted
	a.fates = a.PriorFates
	a.settleAll(prior)
	a.addGaps(prior)
	fates[Missing] += a.fates[Missing] // they keep this incident open until they are saved
	delete(a.fates, Missing)
	a.fates = fates
	a.AcceptedUncommitted = uncommitted
	return own, prior
}

// splitVanished moves the topics that were deleted before the incident began to PriorVanished.
func (x *check) splitVanished(evidence []*incident.Incident) {
	deletedMs := map[string]int64{}
	for _, inc := range evidence {
		for _, t := range inc.VanishedTopics() {
			deletedMs[t.Name] = max(deletedMs[t.Name], t.DeletedMs)
		}
	}
	isPrior := func(name string) bool { return x.Onset.Follows(deletedMs[name]) }
	x.PriorVanished = lists.Filter(x.Vanished, isPrior)
	x.Vanished = slices.DeleteFunc(x.Vanished, isPrior)
}
