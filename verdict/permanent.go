package verdict

import (
	"math"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/verdict/keep"
)

// Permanent gathers the records of one incident that neither a disk nor an export has. Each evidence shows a part of
// them, so later evidence can add to a loss, and only a copy of the records takes anything away.
type Permanent struct {
	// Known has the receipts. It may be nil.
	Known *knownfile.List
	// HidesElections is set if some evidence lacks the metadata of a replicated partition. An election before it can
	// then have taken commits back, which makes applications process records again.
	HidesElections bool
	// Onset is that of the first evidence. It sets the losses of earlier incidents apart.
	Onset model.Onset
	// Past has the losses of closed incidents that the first evidence still shows.
	Past Totals
	// NewDisks are the disks that were replaced, as the first evidence of each shows them.
	NewDisks   []model.EmptyDisk
	Unseen     Unseen
	partial    model.PartialCount
	partitions map[[2]string]*permanentLosses
	// Skipping is that of the closing check.
	Skipping []receipt.Group
	prestart prestartFiles
	// Conflicts do not keep the incident open, because later values have replaced their records on both replicas.
	Conflicts []Conflict
}

// Conflict is offsets of a compacted partition at which two replicas have different records of the same leader epoch.
type Conflict struct {
	Partition string `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
}

// permanentLosses are those of one partition.
type permanentLosses struct {
	topic string
	gone  []model.Loss
	// saved are the lost ranges that an export or an earlier evidence has, and intact are all records of that evidence.
	saved  []model.Loss
	intact keep.Holding
	// wasSeenBefore is set once some evidence has shown the logs before a follower could truncate them.
	wasSeenBefore bool
	// origins has every loss and open crash, as the first evidence of each shows it.
	origins []origin
}

// Add adds a partition of the next evidence.
func (x *Permanent) Add(p *model.Partition) {
	x.HidesElections = x.HidesElections || p.Cluster.State == nil && len(p.Live()) > 1
	x.Unseen.Add(p)
	x.addNewDisks(p.Cluster)
	x.prestart.add(p)
	x.setConflicts(p)
	own := x.of(p)
	x.partial = larger(x.partial, p.Partial)
	held, traces := ownLosses(p)
	own.addOrigins(p)
	intact := keep.Holding{}
	for _, c := range keep.Sources(p) {
		intact.Merge(keep.Intact(p, c))
	}
	var gone []model.Loss
	for _, l := range own.gone {
		if len(l.AskFor) > 0 { // that disk may have been added
			gone = append(gone, lackedBy(intact, l)...)
		} else {
			gone = append(gone, l)
		}
	}
	gone = outside(gone, held)
	var added []model.Loss
	for _, l := range traces {
		added = append(added, outside(lackedBy(own.intact, l), own.saved)...)
	}
	// A proof or a count replaces a suspicion.
	proved, suspected := splitProved(gone)
	newlyProved, newlySuspected := splitProved(outside(added, proved))
	suspected = outside(suspected, newlyProved)
	own.gone = slices.Concat(proved, newlyProved, suspected, outside(newlySuspected, suspected))
	own.saved = append(own.saved, held...)
	own.intact.Merge(intact)
}

// setConflicts replaces those of earlier evidence, which a repair or the log cleaner may have ended.
func (x *Permanent) setConflicts(p *model.Partition) {
	x.Conflicts = slices.DeleteFunc(x.Conflicts, func(c Conflict) bool { return c.Partition == p.Name })
	for _, s := range p.Known.Superseded {
		x.Conflicts = lists.AppendNew(x.Conflicts, Conflict{p.Name, s.From, s.To})
	}
}

func (x *Permanent) addNewDisks(cl *model.Cluster) {
	for _, d := range cl.EmptyDisks {
		if d.IsNew && !slices.ContainsFunc(x.NewDisks, func(old model.EmptyDisk) bool { return old.Broker == d.Broker }) {
			x.NewDisks = append(x.NewDisks, d)
		}
	}
}

func (x *Permanent) of(p *model.Partition) *permanentLosses {
	key := [2]string{p.Name, p.TopicID}
	if x.partitions == nil {
		x.partitions = map[[2]string]*permanentLosses{}
	}
	if x.partitions[key] == nil {
		x.Past.Add(Total(p.Topic, pastLosses(p)))
		x.partitions[key] = &permanentLosses{topic: p.Topic, saved: x.exported(p), intact: keep.Holding{}}
	}
	return x.partitions[key]
}

// presentLosses returns the losses that no closed incident accounts for.
func presentLosses(p *model.Partition) []model.Loss {
	losses := slices.Clone(p.Losses)
	for _, k := range p.Known.Losses {
		// A known loss without an end only repeats its election.
		if !k.Past && k.State != model.KnownHarmless && k.Loss.To != nil {
			losses = append(losses, k.Loss)
		}
	}
	return losses
}

// ownLosses returns those of presentLosses that a copy has, and those that none has.
func ownLosses(p *model.Partition) (held, traces []model.Loss) {
	for _, l := range presentLosses(p) {
		l.Evidence = nil
		l.Groups = nil
		switch {
		case len(l.HeldBy) > 0:
			held = append(held, model.Loss{From: l.From, To: l.To, ToExact: !l.IsLowerBound(), Epochs: l.Epochs, Election: l.Election})
		case l.Counts():
			l.Epochs = possibleEpochs(p, &l)
			traces = append(traces, l)
		}
	}
	return held, traces
}

// possibleEpochs returns the epochs of a loss. Those that a crash has cut off follow the last record before it.
func possibleEpochs(p *model.Partition, l *model.Loss) []int32 {
	crash := p.CrashBefore(l)
	if len(l.Epochs) > 0 || crash == nil {
		return l.Epochs
	}
	first := int32(-1)
	for _, c := range p.ReadableLive() {
		first = max(first, c.EpochAt(min(*crash.End, c.Log.LogEndOffset)-1))
	}
	epochs := []int32{first}
	for _, c := range p.Changes {
		if c.LeaderEpoch > first && (crash.Pending || c.LeaderEpoch < crash.LeaderEpoch) {
			epochs = append(epochs, c.LeaderEpoch)
		}
	}
	return slices.Compact(epochs)
}

// exported returns the ranges whose records the exports of this incident have.
func (x *Permanent) exported(p *model.Partition) (saved []model.Loss) {
	for _, file := range x.Known.Of(p.Cluster.ID, p.TopicID, p.Name) {
		if !file.Receipt || x.Known.IsPast(file.File) {
			continue
		}
		lacksSome := slices.ContainsFunc(file.Restore.Ranges, func(r receipt.Range) bool { return r.Saved == receipt.NoCopy })
		for _, r := range file.Restore.Ranges {
			if r.Saved != receipt.SavedAll || r.From == nil || r.To == nil {
				continue
			}
			l := model.Loss{From: r.From, To: r.To, ToExact: !lacksSome, Epochs: r.Epochs}
			if r.Election != nil {
				l.Election = &model.Election{Epoch: r.Election.Epoch}
			}
			if r.Election != nil && file.Examined && !lacksSome {
				l.From = new(int64) // the export lists all that this election lost, so the rest was sent again
			}
			saved = append(saved, l)
		}
	}
	return saved
}

func splitProved(losses []model.Loss) (proved, others []model.Loss) {
	for _, l := range losses {
		if l.Committed == commitment.Yes && l.Records != nil {
			proved = append(proved, l)
		} else {
			others = append(others, l)
		}
	}
	return proved, others
}

// mayBeSame reports whether two losses can have the same records. Kafka uses offsets again after each loss.
func mayBeSame(a, b *model.Loss) bool {
	if a.Election != nil && b.Election != nil {
		return a.Election.Epoch == b.Election.Epoch
	}
	return len(a.Epochs) == 0 || len(b.Epochs) == 0 || lists.ContainsAny(a.Epochs, b.Epochs)
}

// outside returns the parts of some losses that the others do not have. A loss without an end stays, unless another one
// shows where it ends.
func outside(losses, others []model.Loss) (rest []model.Loss) {
	for _, l := range losses {
		var covered []replica.Span
		end := int64(math.MinInt64)
		for i := range others {
			o := &others[i]
			if o.From == nil || o.To == nil || !mayBeSame(&l, o) {
				continue
			}
			covered = append(covered, replica.Span{From: *o.From, To: *o.To})
			if o.ToExact {
				end = max(end, *o.To)
			}
		}
		switch {
		case l.From != nil && l.To != nil:
			rest = append(rest, partsOf(l, spans.Gaps(spans.Merge(covered), *l.From, *l.To))...)
		case end < 0, l.From != nil && end <= *l.From:
			rest = append(rest, l)
		}
	}
	return rest
}

func lackedBy(h keep.Holding, l model.Loss) []model.Loss {
	if l.From == nil || l.To == nil {
		return []model.Loss{l}
	}
	return partsOf(l, h.Lacks(*l.From, *l.To, l.Epochs...))
}

func partsOf(l model.Loss, parts []replica.Span) (list []model.Loss) {
	size := *l.To - *l.From
	for _, s := range parts {
		part := l
		part.From = new(s.From)
		part.To = new(s.To)
		switch {
		case s.To-s.From == size:
		case l.Records != nil && *l.Records == size:
			part.Records = new(s.To - s.From)
		default:
			part.Records = nil
		}
		part.DataRecords = part.Records
		list = append(list, part)
	}
	return list
}

// ByTopic returns the totals of each topic that has such losses in this incident.
func (x *Permanent) ByTopic() map[string]Totals {
	topics := map[string]Totals{}
	for _, p := range x.partitions {
		if t := Total(p.topic, x.goneOf(p, false)); t.Partitions > 0 {
			t.Add(topics[p.topic])
			topics[p.topic] = t
		}
	}
	return topics
}

// Totals returns the totals of all topics.
func (x *Permanent) Totals() (sum Totals) {
	for _, t := range x.ByTopic() {
		sum.Add(t)
	}
	return sum
}

// Doubts returns what the restores of this incident last stated about each pipeline whose output can have gaps or duplicates.
func (x *Permanent) Doubts() (list []receipt.Doubt) {
	for _, r := range x.Known.Receipts() {
		for _, d := range r.Doubts {
			list = append(slices.DeleteFunc(list, func(old receipt.Doubt) bool { return old.Group == d.Group }), d)
		}
	}
	return list
}
