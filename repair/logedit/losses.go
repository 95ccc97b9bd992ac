package logedit

import (
	"slices"

	"kafsck/diff/splice"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// junkLoss returns the offsets, up to the high watermark, that are lost because the log ends in junk.
func (s *editor) junkLoss(h *hole) []plan.PlanLoss {
	hw := s.log.Partition.HighWatermark().Proved
	if hw <= max(h.From, 0) {
		return nil
	}
	return []plan.PlanLoss{{From: h.From, To: hw, HeldBy: s.holders(s.Others, h.From, hw), Note: "the batches are missing, but the high watermark shows that committed records existed"}}
}

// brokersWith returns the ids of the brokers whose logs satisfy has.
func brokersWith(copies []*model.Copy, has func(*replica.Log) bool) []int32 {
	ids := []int32{}
	for _, o := range copies {
		if o.Broker.Known && o.Broker.ID >= 0 && !slices.Contains(ids, o.Broker.ID) && has(o.Log) {
			ids = append(ids, o.Broker.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// holding returns how much of this log's records in [from, to), including lost ones, another log has.
func (s *editor) holding(other *replica.Log, from, to int64) splice.Holding {
	holdings, err := splice.Holders(s.Copy.Log, replica.Span{From: from, To: to}, other)
	if !s.Check(err) {
		return splice.Holding{} // the plan fails, so the answer is not used
	}
	return holdings[0]
}

// holders returns the brokers whose copies have all of this log's records in [from, to) before the plan.
func (s *editor) holders(copies []*model.Copy, from, to int64) []int32 {
	return brokersWith(copies, func(other *replica.Log) bool { return s.holding(other, from, to).Answer() == splice.Same })
}

// lostParts splits the loss of a hole by the brokers that still have its records. The plan does not copy those batches,
// because they do not connect the two sides of the hole.
func (s *editor) lostParts(h *hole, whole plan.PlanLoss) (out []plan.PlanLoss) {
	copies, held := s.Holders(h.To), map[*replica.Log][]replica.Span{}
	bounds := []int64{h.From, h.To}
	for _, o := range copies {
		held[o.Log] = s.holding(o.Log, h.From, h.To).Offsets(splice.Same)
		for _, part := range held[o.Log] {
			bounds = append(bounds, part.From, part.To)
		}
	}
	bounds = lists.Distinct(bounds)
	for i, to := range bounds[1:] {
		has := func(o *replica.Log) bool { return spans.OverlapsSorted(held[o], bounds[i], to) }
		l := plan.PlanLoss{From: bounds[i], To: to, HeldBy: brokersWith(copies, has), Note: whole.Note}
		if k := slices.IndexFunc(copies, func(o *model.Copy) bool { return has(o.Log) }); k >= 0 {
			l.Note = ""
			if n, exact, err := incident.EstimateRecords(copies[k], l.From, l.To); s.Check(err) && exact {
				l.Records = &n
			}
		}
		out = append(out, l)
	}
	if len(out) == 1 && whole.Records != nil {
		out[0].Records = whole.Records
	}
	return out
}
