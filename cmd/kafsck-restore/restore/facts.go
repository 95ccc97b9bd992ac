package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
)

// Describe fills in the Facts of the groups once their moves are made, and keeps them for the receipts.
func (r *Restore) Describe(ctx context.Context, groups []*Group) {
	restored := r.restoredSpans()
	r.described = append([]*Group{}, groups...)
	for _, g := range groups {
		g.Err = cmp.Or(g.Err, r.describeGroup(ctx, g, restored))
		slices.SortFunc(g.Facts.Positions, func(a, b receipt.Position) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
	}
}

func (r *Restore) describeGroup(ctx context.Context, g *Group, restored map[place]*receipt.Span) error {
	earlier := r.earlierFacts(g)
	g.Facts = receipt.Group{ID: g.ID, Kind: g.Kind, Stopped: !g.Active || earlier.Stopped, Positions: []receipt.Position{}}
	if g.Pipeline != nil {
		g.Facts.Check = &g.Pipeline.Check
	}
	shown := lists.Filter(r.DryRun.Resets, func(m receipt.Shown) bool { return m.Group == g.ID && r.isSelected(m) })
	var listed []string
	for _, x := range g.readers {
		listed = append(listed, x.Topic)
	}
	for _, m := range shown {
		listed = append(listed, m.Topic)
	}
	positions, err := r.positionsOf(ctx, g.Group, listed)
	if err != nil {
		g.Facts.Positions = append(g.Facts.Positions, earlier.Positions...)
		return fmt.Errorf("reading its committed offsets: %w", err)
	}
	for at, live := range positions {
		last, _ := lists.Find(earlier.Positions, func(p receipt.Position) bool { return placeOf(at) == place{p.Topic, p.Partition} })
		p := g.position(placeOf(at), live.Offset, last)
		p.Restored = restored[placeOf(at)]
		p.Change = r.changeOf(g, p, shown)
		skipped := append(g.passedOver(p), last.MayHaveSkipped...)
		// A client skips only when it resumes, so what it has read since an earlier run saw it past that point is safe.
		wasPast := len(last.MayHaveSkipped) > 0 && last.MayHaveSkipped[0].From < last.Before && !slices.Contains(r.Earlier, nil)
		if !wasPast && (!earlier.Stopped || len(r.Export.CrashFiles) == 0) {
			skipped = append(skipped, r.passedWhileRunning(ctx, g, at, p))
		}
		p.MayHaveSkipped = spans.Merge(lists.Filter(skipped, func(s receipt.Span) bool { return s.From < s.To }))
		if g.moveIn(placeOf(at)) != nil && p.After < p.Before && !p.Due {
			p.MayHaveSkipped = spans.Clip(p.MayHaveSkipped, 0, p.After)
		}
		g.Facts.Positions = append(g.Facts.Positions, p)
	}
	return nil
}

// restoredSpans returns the offsets at which this run and earlier ones have written to the partitions.
func (r *Restore) restoredSpans() map[place]*receipt.Span {
	found := map[place]*receipt.Span{}
	for p := range r.All() {
		at := place{p.Lost.Topic, p.Lost.Number}
		for i := 0; p.reachesReaders() && i < p.records.Len(); i++ {
			if outcome, now := p.records.Outcome(i); outcome == receipt.Restored && now >= 0 {
				s := cmp.Or(found[at], &receipt.Span{From: now})
				s.From = min(s.From, now)
				s.To = max(s.To, now+1)
				found[at] = s
			}
		}
	}
	return found
}

// earlierFacts returns what the newest earlier receipt says about a group.
func (r *Restore) earlierFacts(g *Group) (facts receipt.Group) {
	var newest int64
	for _, earlier := range r.Earlier {
		if earlier == nil || earlier.ClusterID != r.ClusterID || earlier.WrittenMs < newest {
			continue
		}
		if found, ok := lists.Find(earlier.Groups, g.is); ok {
			facts = found
			newest = earlier.WrittenMs
		}
	}
	// That run says nothing about a crash that only a later file has.
	facts.Stopped = facts.Stopped && !slices.ContainsFunc(r.Export.CrashFiles, func(file int) bool { return r.Earlier[file] == nil })
	return facts
}

func (g *Group) is(facts receipt.Group) bool { return facts.ID == g.ID && facts.Kind == g.Kind }

// position returns where a group was and is. earlier is that of the last run.
func (g *Group) position(at place, live int64, earlier receipt.Position) receipt.Position {
	p := receipt.Position{Topic: at.topic, Partition: at.number, Before: live, After: live}
	move := g.moveIn(at)
	if move != nil {
		p.Due = !g.Moved && live != move.To
	} else if earlier.Before != earlier.After && !earlier.Due {
		move = &groupreset.Done{From: earlier.Before, To: earlier.After}
	} else if i := slices.IndexFunc(g.Earlier, at.has); i >= 0 { // the receipts of earlier releases have only these
		move = &g.Earlier[i]
	}
	if move != nil {
		p.Before = move.From
		p.After = move.To
	}
	return p
}

// passedOver returns the offsets over which a group needs to go back and does not. Some of the spans are empty.
func (g *Group) passedOver(p receipt.Position) (list []receipt.Span) {
	for _, x := range g.readers {
		if x.Topic == p.Topic && x.Partition == p.Partition {
			list = append(list, x.deleted, receipt.Span{From: x.live.Offset - x.declined, To: x.live.Offset}, x.passed())
		}
	}
	if g.Streams != nil {
		list = append(list, g.Streams.purged[place{p.Topic, p.Partition}])
	}
	if p.Change != nil && p.Change.To >= 0 {
		list = append(list, receipt.Span{From: p.Change.To, To: min(p.Before, p.After)})
	}
	return list
}

// passedWhileRunning returns the offsets that a client has skipped if it kept its position while the log became shorter.
// It notices that only by a leader epoch, and a leader can keep its epoch through a crash. The span may be empty.
// A log without a leader is named by the live check.
func (r *Restore) passedWhileRunning(ctx context.Context, g *Group, at cluster.Place, p receipt.Position) receipt.Span {
	var cuts []int64
	if end, crashed, _ := r.crashEnd(ctx, at); crashed {
		cuts = append(cuts, end)
	}
	for _, x := range g.readers {
		isUnchecked := x.AtRisk() && !x.settled && x.live.Epoch < 0
		if isUnchecked && g.Active && placeOf(x.place) == placeOf(at) {
			cuts = append(cuts, x.Fork)
		}
	}
	if len(cuts) == 0 || p.Before < 0 {
		return receipt.Span{}
	}
	passed := receipt.Span{From: slices.Min(cuts), To: min(p.Before, p.After)}
	if resumed, ok := r.Export.Resumed[fmt.Sprint(at.Topic.Name, "-", at.Number)][g.ID]; ok && g.Kind == groupreset.Consumer {
		passed.To = min(passed.To, resumed)
	} else if g.Active && p.Before == p.After && passed.To <= passed.From { // it may be further than it has committed
		_, passed.To, _ = r.client.Log(at.Topic, at.Number).Bounds(ctx, false)
	}
	return passed
}

// passed returns the new records that the group may have left behind before this run. A position from a deleted topic is
// valid again after an adoption.
func (x *groupReader) passed() (s receipt.Span) {
	isValidAgain := x.HasOutlivedTopic && (x.partition.run.Export.Adopts || !x.partition.redirected())
	if !x.settled && !isValidAgain {
		s.From, s.To = x.MayHavePassed(x.live)
	}
	return s
}
