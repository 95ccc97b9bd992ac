package logedit

import (
	"fmt"
	"slices"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/splice"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// junkLoss returns the offsets up to the high watermark that are lost with junk at the end of the log.
func (s *editor) junkLoss(h *hole) []plan.PlanLoss {
	hw, ok := s.log.Partition.LogDir.HighWatermarks.Line(s.log.Partition)
	if !ok || hw <= h.From {
		return nil
	}
	held := brokersWith(s.Others, func(o *replica.Log) bool { return s.holds(o, h.From, hw) })
	return []plan.PlanLoss{{From: h.From, To: hw, HeldBy: held, Note: "the batches are missing, but the high watermark shows that committed records existed"}}
}

// describeTornTail says which offsets a torn batch held, whether they were committed, and who has them.
func (s *editor) describeTornTail(x *finding.Finding) string {
	text := ""
	if len(x.Ranges) > 0 { // from the header; At may extend to the high watermark
		text = "; according to its header, the partly written batch had " + words.Offsets(x.Ranges[0].From, x.Ranges[0].To)
	}
	if hw, ok := s.log.Partition.LogDir.HighWatermarks.Line(s.log.Partition); ok && hw > x.At.From {
		text += fmt.Sprintf("; %s committed (high watermark %d) but missing from this replica", words.Offsets(x.At.From, hw)+words.Plural(hw-x.At.From, " is", " are"), hw)
	} else {
		text += fmt.Sprintf("; %s missing from this replica", words.Offsets(x.At.From, x.At.To)+words.Plural(x.At.To-x.At.From, " is", " are"))
	}
	var whole []string
	for _, o := range s.Others {
		if s.holds(o.Log, x.At.From, x.At.To) {
			whole = append(whole, o.Broker.Name)
		}
	}
	if len(whole) == 0 {
		return text + ". No other replica among the inputs has them intact. If you find a replica that has them, make it the leader"
	}
	if len(whole) > 1 {
		return text + fmt.Sprintf(". Brokers %s have them intact, so one of those brokers must be the leader", words.List(whole))
	}
	return text + fmt.Sprintf(". Broker %s has them intact, so that broker must be the leader", whole[0])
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

// holds reports whether another log has the records that this one has, or had, in [from, to).
func (s *editor) holds(other *replica.Log, from, to int64) bool {
	holdings, err := splice.Holders(s.Copy.Log, replica.Span{From: from, To: to}, other)
	return s.Check(err) && holdings[0].Answer() == splice.Same
}

// hasCut reports whether another log has the records that CutAt drops.
func (s *editor) hasCut(other *replica.Log) bool { return s.holds(other, s.cut.From, s.cut.To) }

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
