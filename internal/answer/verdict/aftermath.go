package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/incident"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/answer/closing"
	"kafsck/internal/formats/receipt"
)

// GoneForGood returns the losses of a partition that neither a copy nor an export has. known may be nil.
func GoneForGood(p *incident.Partition, known *incident.KnownList) []incident.Loss {
	var ranges []*receipt.Range
	for _, listed := range known.Of(p.Cluster.ID, p.TopicID, p.Name) {
		for _, r := range slices.Concat(listed.Ranges, listed.Unfinished) {
			if r.Receipt != nil && r.From != nil {
				ranges = append(ranges, r.Receipt)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(p.Losses), func(l incident.Loss) bool {
		has := func(saved receipt.Saved) bool {
			return slices.ContainsFunc(ranges, func(r *receipt.Range) bool { return r.Saved == saved && describes(r, &l) })
		}
		return len(l.HeldBy) > 0 || has(receipt.SavedAll) && !has(receipt.NoCopy)
	})
}

// describes reports whether a range of a receipt belongs to the same event as a loss. Without an election, the range
// has to have the first record of the loss.
func describes(r *receipt.Range, l *incident.Loss) bool {
	if r.Election != nil && l.Election != nil {
		return r.Election.Epoch == l.Election.Epoch
	}
	return l.From == nil || *r.From <= *l.From && (r.To == nil || *l.From < *r.To)
}

// Fates counts lost records by what became of them.
type Fates map[closing.Fate]int64

// Restored returns the number of records that are in their topic again.
func (f Fates) Restored() int64 { return f[closing.Restored] + f[closing.Fate(receipt.Present)] }

// GivenUp returns the number of records that the operator chose not to restore.
func (f Fates) GivenUp() int64 { return f[closing.Accepted] }

// Declined returns the number of records that a restore left out as outdated, or to avoid duplicates.
func (f Fates) Declined() int64 { return f[closing.Fate(receipt.Declined)] }

// Aftermath is what became of the losses of an incident.
type Aftermath struct {
	// Gone totals the records that neither a disk nor an export had, and GoneByTopic splits it.
	Gone        Totals
	GoneByTopic map[string]Totals
	// Fates are those of the other records, and FatesByTopic splits them.
	Fates        Fates
	FatesByTopic map[string]Fates
	// Sent is the number of restored records that kafsck-restore wrote itself.
	Sent int64
	// Twice counts by topic the records of which a restore has added a second copy.
	Twice map[string]int
	// Restores are the receipts, oldest first.
	Restores []receipt.Header
	// Resets are the moves of each consumer group.
	Resets map[string][]groupreset.Done

	known *incident.KnownList
}

// NewAftermath takes the fates from a closing check that has passed, or else from the receipts. check may be nil.
func NewAftermath(known *incident.KnownList, check *closing.Result) *Aftermath {
	a := &Aftermath{known: known, GoneByTopic: map[string]Totals{}, Fates: Fates{}, FatesByTopic: map[string]Fates{}, Twice: map[string]int{}, Resets: map[string][]groupreset.Done{}}
	counted := map[string]bool{} // two exports may have the same range
	for _, r := range known.Receipts() {
		a.Restores = append(a.Restores, r.Header)
		for _, p := range r.Partitions {
			a.Twice[p.Topic] += len(p.Twice)
			for _, done := range p.Resets {
				a.Resets[done.Group] = append(a.Resets[done.Group], done)
			}
			for _, x := range p.Ranges {
				if x.From == nil {
					continue
				}
				key := fmt.Sprint(p.Topic, " ", p.Number, " ", *x.From, x.Epochs, x.Cause)
				for outcome, n := range x.Outcomes {
					if !counted[key] {
						a.count(p.Topic, closing.Fate(outcome), n)
					}
				}
				counted[key] = counted[key] || len(x.Outcomes) > 0
			}
		}
	}
	a.Sent = a.Fates[closing.Restored]
	if check != nil && !check.Fails() {
		clear(a.Fates)
		clear(a.FatesByTopic)
		for topic, fates := range check.FatesByTopic {
			for fate, n := range fates {
				a.count(topic, fate, n)
			}
		}
	}
	return a
}

func (a *Aftermath) count(topic string, fate closing.Fate, n int64) {
	if a.FatesByTopic[topic] == nil {
		a.FatesByTopic[topic] = Fates{}
	}
	a.FatesByTopic[topic][fate] += n
	a.Fates[fate] += n
}

// Add counts a partition of the first evidence.
func (a *Aftermath) Add(p *incident.Partition) {
	gone := Total(p.Topic, GoneForGood(p, a.known))
	if gone.Partitions > 0 {
		a.Gone.Add(gone)
		gone.Add(a.GoneByTopic[p.Topic])
		a.GoneByTopic[p.Topic] = gone
	}
}

// GoneTopics returns the topics of Gone, the greatest loss first.
func (a *Aftermath) GoneTopics() (list []Topic) {
	for _, name := range slices.Sorted(maps.Keys(a.GoneByTopic)) {
		list = append(list, Topic{name, a.GoneByTopic[name]})
	}
	slices.SortStableFunc(list, func(x, y Topic) int { return Compare(y.Totals, x.Totals) })
	return list
}

// TopicsWith returns the topics in which count is above 0, the highest first.
func (a *Aftermath) TopicsWith(count func(Fates) int64) []string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(a.FatesByTopic)), func(name string) bool { return count(a.FatesByTopic[name]) == 0 })
	slices.SortStableFunc(names, func(x, y string) int { return cmp.Compare(count(a.FatesByTopic[y]), count(a.FatesByTopic[x])) })
	return names
}

// BeforeKnown returns a partition as it is judged without the files of --known, apart from the losses that they show
// to be harmless.
func BeforeKnown(p *incident.Partition) *incident.Partition {
	before := *p
	before.Losses = p.AllLosses()
	before.Known = incident.Known{}
	before.Facts = nil
	before.Crashes = slices.Clone(p.Crashes)
	for i := range before.Crashes {
		if c := &before.Crashes[i]; c.SettledBy == incident.SettledByKnown {
			c.SettledBy = ""
		}
	}
	before.Facts = FactsOf(&before)
	return &before
}
