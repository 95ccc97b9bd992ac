package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// origin is what one evidence shows about a loss, or about a crash that may have caused one.
type origin struct {
	// loss has only what identifies it. It is nil for a crash.
	loss        *model.Loss
	isHeld      bool
	overMs      int64 // when all replicas were in sync again, or 0
	whereabouts Whereabouts
}

func (own *permanentLosses) addOrigins(p *model.Partition) {
	losses := presentLosses(p)
	isLive := func(c model.CopyRef) bool { return c.State == replica.Live }
	hasLiveHolder := slices.ContainsFunc(losses, func(l model.Loss) bool { return l.Counts() && slices.ContainsFunc(l.Copies, isLive) })
	own.wasSeenBefore = own.wasSeenBefore || p.PendingCrash() != nil || hasLiveHolder
	add := func(o origin) {
		if o.whereabouts == WhereaboutsUnknown && own.wasSeenBefore {
			o.whereabouts = OnNoDisk
		}
		own.origins = append(own.origins, o)
	}
	for l := range lists.Pointers(losses) {
		if l.Counts() {
			add(origin{loss: &model.Loss{From: l.From, To: l.To, Epochs: l.Epochs, Election: l.Election},
				isHeld: len(l.HeldBy) > 0, overMs: p.LossOverMs(l), whereabouts: WhereaboutsOf(p, l)})
		}
	}
	for c := range lists.Pointers(p.Crashes) {
		if c.Open() {
			add(origin{overMs: p.CrashOverMs(c), whereabouts: afterCrash(p, c, *cmp.Or(c.End, new(int64)))})
		}
	}
}

// originOf returns the origin of a part of a loss that no copy has.
func (own *permanentLosses) originOf(l *model.Loss) origin {
	for _, o := range own.origins {
		if o.loss == nil || o.isHeld || !mayBeSame(o.loss, l) {
			continue
		}
		if l.From == nil || o.loss.Overlaps(*l.From, *l.From+1) {
			return o
		}
	}
	return origin{whereabouts: WhereaboutsUnknown}
}

func pastLosses(p *model.Partition) (list []model.Loss) {
	for _, k := range p.Known.Losses {
		if k.Past && k.State != model.KnownHarmless {
			list = append(list, k.Loss)
		}
	}
	return list
}

// goneOf returns what no evidence has of a partition, either from earlier incidents or from this one.
func (x *Permanent) goneOf(own *permanentLosses, earlier bool) []model.Loss {
	return lists.Filter(own.gone, func(l model.Loss) bool { return x.Onset.Follows(own.originOf(&l).overMs) == earlier })
}

// crashesOf returns the open crashes of a partition in this incident.
func (x *Permanent) crashesOf(own *permanentLosses) []origin {
	return lists.Filter(own.origins, func(o origin) bool { return o.loss == nil && !x.Onset.Follows(o.overMs) })
}

// Traceless reports whether records may have been lost without a trace: in a crash, with a disk, or in an election that
// only the lost metadata showed.
func (x *Permanent) Traceless() bool {
	for _, own := range x.partitions {
		if len(x.crashesOf(own)) > 0 {
			return true
		}
	}
	return x.HidesElections || slices.ContainsFunc(x.NewDisks, func(d model.EmptyDisk) bool { return !d.IsReplicated() })
}

// IsLossless reports whether no evidence shows a loss in this incident, or leaves one possible.
func (x *Permanent) IsLossless() bool {
	for _, own := range x.partitions {
		if slices.ContainsFunc(own.origins, func(o origin) bool { return !x.Onset.Follows(o.overMs) }) {
			return false
		}
	}
	return !x.Traceless() && !x.Unseen.Any()
}

// Whereabouts says why no file has the lost records of a topic, or of all topics if that is "". Counted losses of user
// topics decide, if there are any.
func (x *Permanent) Whereabouts(topic string) []Whereabouts {
	var counted, others []Whereabouts
	for _, own := range x.partitions {
		if topic != "" && own.topic != topic {
			continue
		}
		for _, l := range x.goneOf(own, false) {
			if l.To != nil && !IsInternal(own.topic) {
				counted = append(counted, own.originOf(&l).whereabouts)
			} else {
				others = append(others, own.originOf(&l).whereabouts)
			}
		}
		for _, crash := range x.crashesOf(own) {
			others = append(others, crash.whereabouts)
		}
	}
	if len(counted) > 0 {
		return lists.Distinct(counted)
	}
	return lists.Distinct(others)
}
