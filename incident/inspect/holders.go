package inspect

import (
	"fmt"
	"slices"

	"kafsck/diff/splice"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
)

// rangeHolders is what the live replicas of other brokers have in one range of a finding.
type rangeHolders struct {
	finding.Range
	intact  []string // brokers that have the same records
	forked  []string // brokers that have other records at these offsets
	damaged int
	others  int
}

// addHolders adds evidence to a finding about damaged or missing batches of c: what the other replicas have at those
// offsets.
func addHolders(p *model.Partition, c *model.Copy, f *finding.Finding) {
	gap := check.Has(f.Code, check.Gap)
	orphan := f.Code == finding.IndexOrphan && f.Severity == finding.Loss
	damage := check.Has(f.Code, check.DamagedBytes)
	if !gap && !orphan && !damage {
		return
	}
	ranges := f.Ranges
	at := &f.At
	if len(ranges) == 0 && !damage {
		ranges = []finding.Range{{From: at.From, To: at.To}}
	}
	list, err := holdersOf(p, c, ranges)
	if err != nil {
		return // the comparison of the replicas reads the same batches, and reports the failure
	}
	heldNowhere := !slices.ContainsFunc(list, func(h rangeHolders) bool { return len(h.intact) > 0 })
	if !damage {
		f.Unrepairable = heldNowhere
	}
	if orphan || len(p.Live()) < 2 {
		return
	}
	for _, said := range describeHolders(list[:len(f.Ranges)], words.If(gap, "missing", "damaged")) {
		f.Evidence = append(f.Evidence, finding.Evidence{Claim: said})
	}
	if damage && heldNowhere && at.From >= 0 && at.To > at.From {
		f.ByHand = "No replica among the inputs has these records intact, so they cannot be restored. " +
			"Save the records around the damage (kafsck dump --records), and look for other replicas or backups. Do not restart a broker uncleanly before the records are saved."
		f.Next = f.ByHand + " kafsck repair plan shows what can be removed."
	}
}

func holdersOf(p *model.Partition, c *model.Copy, ranges []finding.Range) ([]rangeHolders, error) {
	others := slices.DeleteFunc(p.ReadableLive(), func(o *model.Copy) bool { return o.Broker == c.Broker })
	out := make([]rangeHolders, len(ranges))
	for i, r := range ranges {
		holdings, err := splice.Holders(c.Log, replica.Span{From: r.From, To: r.To}, model.Logs(others)...)
		if err != nil {
			return nil, err
		}
		h := rangeHolders{Range: r, others: len(others)}
		for k, holding := range holdings {
			switch holding.Answer() {
			case splice.Same:
				h.intact = append(h.intact, others[k].Broker.Name)
			case splice.OtherHistory:
				h.forked = append(h.forked, others[k].Broker.Name)
			case splice.Damaged:
				h.damaged++
			}
		}
		out[i] = h
	}
	return out, nil
}

func (h *rangeHolders) describe(state string) string {
	switch {
	case len(h.intact) > 0:
		return "intact on " + model.BrokerList(h.intact)
	case len(h.forked) > 0:
		return "no other replica among the inputs has these records; " + model.BrokerList(h.forked) + words.Plural(len(h.forked), " has", " have") + " different records at these offsets"
	case h.damaged == h.others && h.others > 0:
		return fmt.Sprintf("%s on all %d replicas among the inputs, so no replica can repair it", state, h.others+1)
	}
	return "no other replica among the inputs has these records"
}

// describeHolders says who else has each range of a finding. Ranges with the same answer share a line.
func describeHolders(list []rangeHolders, state string) (out []string) {
	const most = 6 // ranges on a line
	var answers lists.Groups[string, finding.Range]
	for _, h := range list {
		answers.Add(h.describe(state), h.Range)
	}
	for said, list := range answers.All {
		lists.SortBy(list, func(a finding.Range) int64 { return a.From })
		phrases := []string{}
		for _, r := range lists.Head(list, most) {
			phrases = append(phrases, words.Span(r.From, r.To))
		}
		if n := len(list) - most; n > 0 {
			phrases = append(phrases, words.Comma(n)+" more ranges")
		}
		what := words.Offsets(list[0].From, list[0].To)
		if len(list) > 1 {
			what = "offsets " + words.List(phrases)
		}
		out = append(out, what+": "+said)
	}
	return out
}
