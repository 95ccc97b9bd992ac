package logedit

import (
	"fmt"
	"slices"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/splice"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// junkLoss returns the offsets up to the high watermark that are lost with junk at the end of the log.
func (s *editor) junkLoss(h *hole) []plan.PlanLoss {
	hw, ok := s.log.Partition.LogDir.HighWatermarks.Line(s.log.Partition)
	if !ok || hw <= h.From {
		return nil
	}
	return []plan.PlanLoss{{From: h.From, To: hw, HeldBy: s.holders(s.Others, h.From, hw), Note: "the batches are missing, but the high watermark shows that committed records existed"}}
}

// describeTornTail says which offsets are missing with a partly written batch, and who has them.
func (s *editor) describeTornTail(at finding.Location) string {
	text := "this replica lacks " + words.Offsets(at.From, at.To)
	if held := s.holders(s.Others, at.From, at.To); len(held) > 0 {
		return text + ", so the leader must be a replica that has them: " + assemble.Brokers(words.Each(held))
	}
	return text + ", and no other replica among the inputs has them intact"
}

// brokersWith returns the ids of the brokers whose logs satisfy has.
func brokersWith(copies []*incident.Copy, has func(*replica.Log) bool) []int32 {
	ids := []int32{}
	for _, o := range copies {
		if o.Broker.Known && o.Broker.ID >= 0 && !slices.Contains(ids, o.Broker.ID) && has(o.Log) {
			ids = append(ids, o.Broker.ID)
		}
	}
	return ids
}

// holders returns the brokers whose copies have the records that this log has, or had, in [from, to).
func (s *editor) holders(copies []*incident.Copy, from, to int64) []int32 {
	return brokersWith(copies, func(other *replica.Log) bool {
		holdings, err := splice.Holders(s.Copy.Log, replica.Span{From: from, To: to}, other)
		return s.Check(err) && holdings[0].Answer() == splice.Same
	})
}

// lostParts splits the loss of a hole by the brokers that have sound batches in it. The plan does not
// take those, because they do not lead across the hole.
func (s *editor) lostParts(h *hole, whole plan.PlanLoss) (out []plan.PlanLoss) {
	var held []splice.Run
	bounds := []int64{h.From, h.To}
	for _, o := range s.Holders(h.To) {
		for _, b := range s.target.Fragments(&h.Hole, o.Log) {
			held, bounds = append(held, splice.Run{Block: b, Donor: o.Log}), append(bounds, b.Base, b.Next())
		}
	}
	slices.Sort(bounds)
	bounds = slices.Compact(bounds)
	for i, to := range bounds[1:] {
		l := plan.PlanLoss{From: bounds[i], To: to, HeldBy: []int32{}}
		for _, b := range held {
			if b.Base > l.From || b.Next() < l.To || slices.Contains(l.HeldBy, s.copyOf[b.Donor].Broker.ID) {
				continue
			}
			id := s.copyOf[b.Donor].Broker.ID
			if l.HeldBy = append(l.HeldBy, id); b.Flaws != 0 {
				l.Note = fmt.Sprintf("broker %d has the records, but with a damaged batch header that kafsck does not edit; export them from that broker", id)
			}
			if n := int64(b.Records); b.Base == l.From && b.Next() == l.To && n >= 0 && n <= l.To-l.From {
				l.Records = &n
			}
		}
		if slices.Sort(l.HeldBy); len(l.HeldBy) == 0 {
			l.Note = whole.Note
		}
		switch k := len(out) - 1; {
		case k < 0 || !slices.Equal(out[k].HeldBy, l.HeldBy) || out[k].Note != l.Note:
			out = append(out, l)
		case out[k].Records != nil && l.Records != nil:
			out[k].To, out[k].Records = l.To, new(*out[k].Records+*l.Records)
		default:
			out[k].To, out[k].Records = l.To, nil
		}
	}
	if len(out) == 1 && whole.Records != nil {
		out[0].Records = whole.Records
	}
	return out
}
