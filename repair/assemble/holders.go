package assemble

import (
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// Each log is planned by itself, and finds the holders of its records among the inputs. The plan may remove the same records
// from those, as when the followers have copied a damaged batch from their leader.

// brokerLog names the replica of a partition on one broker.
type brokerLog struct {
	broker    int32
	partition string
}

// NoteTornTail states the offsets that the last action's log lacks because of a partly written batch. Finish says who has them.
func (b *Planner) NoteTornTail(lacked *plan.PlanLoss) {
	if b.tornTails == nil {
		b.tornTails = map[string]*plan.PlanLoss{}
	}
	b.tornTails[lists.Last(b.Plan.Actions).ID] = lacked
}

// settleHolders leaves only the holders that still have the records once all actions are carried out.
func (b *Planner) settleHolders() {
	p := b.Plan
	// A broker with two directories can stop being its own holder, and then lacks more.
	for changed := true; changed; {
		changed = false
		lacked := lackedAfter(p)
		for a := range lists.Pointers(p.Actions) {
			settle := func(holders *[]int32, from, to int64) {
				before := len(*holders)
				*holders = slices.DeleteFunc(slices.Clone(*holders), func(id int32) bool { return spans.OverlapsSorted(lacked[brokerLog{id, a.Partition}], from, to) })
				changed = changed || len(*holders) < before
			}
			for l := range lists.Pointers(a.Loses) {
				settle(&l.HeldBy, l.From, l.To)
			}
			if c := a.Committed; c != nil {
				settle(&c.HeldBy, c.From, c.To)
				settle(&c.Uncompared, c.From, c.To)
			}
			if l := b.tornTails[a.ID]; l != nil {
				settle(&l.HeldBy, l.From, l.To)
			}
		}
	}
	for a := range lists.Pointers(p.Actions) {
		if l := b.tornTails[a.ID]; l != nil {
			a.Why += "; " + describeTornTail(l)
		}
	}
}

// lackedAfter returns the merged offsets that each changed replica lacks in the result of a plan.
func lackedAfter(p *plan.Plan) map[brokerLog][]replica.Span {
	lacked := map[brokerLog][]replica.Span{}
	add := func(root int, partition string, from, to int64) {
		if id := p.Roots[root].Broker; id != nil {
			lists.AppendAt(lacked, brokerLog{*id, partition}, replica.Span{From: from, To: to})
		}
	}
	for a := range lists.Pointers(p.Actions) {
		for l := range lists.Pointers(a.Loses) {
			if !p.StaysOnBroker(a, l) {
				add(a.Root, a.Partition, l.From, l.To)
			}
		}
	}
	for _, x := range p.Promises {
		if x.Dir == x.Partition {
			add(x.Root, x.Partition, x.LogEndOffset, math.MaxInt64)
		}
	}
	for log, list := range lacked {
		lacked[log] = spans.Merge(list)
	}
	return lacked
}

func describeTornTail(l *plan.PlanLoss) string {
	text := "this replica lacks " + words.Offsets(l.From, l.To)
	if len(l.HeldBy) > 0 {
		return text + ", so the leader must be a replica that has them: " + Brokers(words.Each(l.HeldBy))
	}
	return text + ", and no other replica among the inputs has them intact"
}
