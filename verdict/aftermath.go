package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/incident/model"
	"kafsck/records/receipt"
	"kafsck/verdict/closing"
)

// Fates counts lost records by what became of them.
type Fates map[closing.Fate]int64

// Restored returns the number of records that are in their topic again.
func (f Fates) Restored() int64 { return f[closing.Restored] + f[closing.Fate(receipt.Present)] }

// Missing returns the number of records that have yet to be restored.
func (f Fates) Missing() int64 { return f[closing.Missing] }

// GivenUp returns the number of records that the operator chose not to restore.
func (f Fates) GivenUp() int64 { return f[closing.Accepted] }

// Declined returns the number of records that a restore left out as outdated, or to avoid duplicates.
func (f Fates) Declined() int64 { return f[closing.Declined] }

// Aftermath is what became of the losses of an incident.
type Aftermath struct {
	// Gone totals the records that neither a disk nor an export had, and GoneByTopic splits it.
	Gone        Totals
	GoneByTopic map[string]Totals
	// Traceless, HidesElections, Whereabouts and Prior are those of Permanent.
	Traceless, HidesElections bool
	Whereabouts               func(topic string) []Whereabouts
	Prior                     Prior
	// Unseen and Skipping are those of Permanent too.
	Unseen   Unseen
	Skipping []receipt.Group
	// NewDisks, Partial and Undetermined are those of Permanent as well.
	NewDisks     []model.EmptyDisk
	Partial      model.PartialCount
	Undetermined map[string]int
	// Fates are those of the other records, and FatesByTopic splits them.
	Fates        Fates
	FatesByTopic map[string]Fates
	// GivenUpUncommitted counts the records that the operator gave up, and that were never committed.
	GivenUpUncommitted int64
	// Sent is the number of restored records that kafsck-restore wrote itself, and SentByTopic splits it.
	Sent        int64
	SentByTopic map[string]int64
	// Unverified counts by topic what no closing check has seen. Vanished are deleted topics without any evidence.
	Unverified map[closing.Doubt]map[string]int64
	Unproved   []closing.OpenTransaction // as in the closing check
	Undone     []closing.UndoneDeletion
	Vanished   []string
	Doubts     []receipt.Doubt
	// Twice counts by topic the records of which a restore has added a second copy.
	Twice map[string]int
	// Restores are the receipts, oldest first.
	Restores []receipt.Header
	// Resets are the moves of each consumer group.
	Resets map[string][]groupreset.Done
}

// NewAftermath takes the fates from a closing check on inputs from after the restore, or else from the receipts. check may be nil.
func NewAftermath(gone *Permanent, check *closing.Result) *Aftermath {
	a := &Aftermath{Gone: gone.Totals(), GoneByTopic: gone.ByTopic(), SentByTopic: map[string]int64{},
		Fates: Fates{}, FatesByTopic: map[string]Fates{}, Twice: map[string]int{}, Resets: map[string][]groupreset.Done{}}
	counted := map[string]bool{} // two exports may have the same range
	for _, r := range gone.Known.Receipts() {
		a.Restores = append(a.Restores, r.Header)
		for _, p := range r.Partitions {
			a.Twice[p.Topic] += len(p.Twice)
			for _, done := range p.Resets {
				if !slices.Contains(a.Resets[done.Group], done) { // each file that asked for it has it in its receipt
					a.Resets[done.Group] = append(a.Resets[done.Group], done)
				}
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
	a.Doubts = gone.Doubts()
	a.Unseen = gone.Unseen
	a.NewDisks = gone.NewDisks
	a.Partial = gone.Partial()
	a.Undetermined = gone.Undetermined()
	a.Skipping = gone.SkippingGroups()
	a.Traceless = gone.Traceless()
	a.Whereabouts = gone.Whereabouts
	a.Prior = gone.Prior(check)
	a.HidesElections = gone.HidesElections
	a.Sent = a.Fates[closing.Restored]
	a.Unverified = map[closing.Doubt]map[string]int64{closing.NotReproduced: {}}
	for topic, fates := range a.FatesByTopic {
		a.SentByTopic[topic] = fates[closing.Restored]
		if n := fates[closing.Reproduced]; n > 0 {
			a.Unverified[closing.NotReproduced][topic] = n
		}
	}
	if check != nil && !check.IsPremature() {
		a.Unverified = check.Unverified
		a.Unproved = check.Unproved
		a.Undone = check.Undone
		a.GivenUpUncommitted = check.AcceptedUncommitted
		a.Vanished = check.Vanished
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
// to be harmless and those of past incidents.
func BeforeKnown(p *model.Partition) *model.Partition {
	before := *p
	before.Known.Losses = slices.DeleteFunc(slices.Clone(p.Known.Losses), func(k model.KnownLoss) bool { return k.Past })
	before.Losses = before.AllLosses()
	before.Known = model.Known{}
	before.Facts = nil
	before.Crashes = slices.Clone(p.Crashes)
	for i := range before.Crashes {
		if c := &before.Crashes[i]; c.SettledBy == model.SettledByKnown && !c.Past {
			c.SettledBy = ""
		}
	}
	before.Facts = FactsOf(&before)
	return &before
}
