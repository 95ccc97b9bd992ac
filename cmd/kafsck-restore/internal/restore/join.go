package restore

import (
	"cmp"
	"slices"

	"kafsck/internal/base/lists"
)

// Join returns the runs on the files of an incident as one, which can be described and verified, but not executed.
func Join(runs []*Restore) *Restore {
	last := lists.Last(runs)
	all := &Restore{Options: last.Options, client: last.client}
	for _, r := range runs {
		all.Topics = append(all.Topics, r.Topics...)
		all.Warnings = append(all.Warnings, r.Warnings...)
		all.Outdated = append(all.Outdated, r.Outdated...)
	}
	return all
}

// JoinGroups adds up what the files of an incident mean for each group.
func JoinGroups(list []*Group) (joined []*Group) {
	for _, g := range list {
		if at := slices.IndexFunc(joined, func(x *Group) bool { return x.Group == g.Group }); at >= 0 {
			joined[at] = joined[at].plus(g)
		} else {
			joined = append(joined, g)
		}
	}
	return joined
}

func (g *Group) plus(o *Group) *Group {
	sum := *g
	sum.Moves = slices.Concat(g.Moves, o.Moves)
	sum.Moved = len(sum.Moves) > 0 && !g.Open() && !o.Open()
	sum.Earlier += o.Earlier
	sum.ToSkip += o.ToSkip
	sum.Unsaved += o.Unsaved
	sum.Active = g.Active || o.Active
	sum.Rewinds = g.Rewinds || o.Rewinds
	sum.Lags = g.Lags || o.Lags
	sum.AfterCrash = g.AfterCrash || o.AfterCrash
	sum.ReadsRemoved = g.ReadsRemoved || o.ReadsRemoved
	sum.Err = cmp.Or(g.Err, o.Err)
	sum.Streams = g.Streams.plus(o.Streams)
	sum.Pipeline = g.Pipeline.plus(o.Pipeline)
	sum.joined = new(g.Twice() + o.Twice())
	sum.Repeats = g.repeats() + o.repeats()
	return &sum
}

func (g *Group) repeats() int64 {
	if g.Pipeline == nil || g.Pipeline.Undecided {
		return g.Twice()
	}
	return g.Repeats
}

// plus accepts nil for either application.
func (a *Streams) plus(o *Streams) *Streams {
	if a == nil {
		return o
	}
	sum := *a
	if o != nil {
		sum.Held = slices.Concat(a.Held, o.Held)
		sum.Doubtful += o.Doubtful
		sum.Outdated += o.Outdated
		sum.Transactional = a.Transactional || o.Transactional
		sum.Stateful = a.Stateful || o.Stateful
		sum.MustStop = a.MustStop || o.MustStop
	}
	return &sum
}

// plus accepts nil for either pipeline.
func (x *Pipeline) plus(o *Pipeline) *Pipeline {
	if x == nil {
		return o
	}
	sum := *x
	if o != nil {
		sum.Held = lists.Distinct(slices.Concat(x.Held, o.Held))
		sum.Reproduced += o.Reproduced
		sum.Twice += o.Twice
		sum.AtStake += o.AtStake
		sum.Declined += o.Declined
		sum.ReadSince = max(x.ReadSince, o.ReadSince)
	}
	return &sum
}
