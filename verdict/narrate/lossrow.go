package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// LossRow has one part of a partition's losses in the form that every table of partitions shows.
type LossRow struct {
	Class  verdict.Class
	Totals verdict.Totals
	// FirstMs and LastMs span the timestamps of the batches. Both are -1 unless all counted ranges have them.
	FirstMs, LastMs int64
	// WithAll are the brokers that have every range, and WithSome the other holders.
	WithAll, WithSome []model.BrokerRef

	ranges []lostRange
}

// LossRowOf joins the losses of a part.
func LossRowOf(part verdict.Part) LossRow {
	r := LossRow{Class: part.Class, Totals: part.Totals}
	var joined rangeJoiner
	for _, l := range part.Losses {
		l.From = cmp.Or(l.UncountedFrom, l.From)
		joined.add(rangeOf(&l))
	}
	r.ranges = joined.ranges
	r.FirstMs, r.LastMs = timeSpan(part.Losses)
	r.WithAll, r.WithSome = splitHolders(part.Losses)
	return r
}

func timeSpan(losses []model.Loss) (firstMs, lastMs int64) {
	var times []int64
	for _, l := range losses {
		if min(l.FirstMs, l.LastMs) >= 0 {
			times = append(times, l.FirstMs, l.LastMs)
		} else if l.Records != nil {
			return -1, -1 // a replay of too short a span would leave records out
		}
	}
	if len(times) == 0 {
		return -1, -1
	}
	return slices.Min(times), slices.Max(times)
}

func splitHolders(losses []model.Loss) (withAll, withSome []model.BrokerRef) {
	var holders []model.BrokerRef
	held := map[model.BrokerRef]int{}
	pieces := 0
	for l := range model.Pieces(losses) {
		pieces++
		holders = verdict.Union(holders, l.HeldBy...)
		for _, b := range verdict.Union(nil, l.HeldBy...) {
			held[b]++
		}
	}
	hasAll := func(b model.BrokerRef) bool { return held[b] == pieces }
	return lists.Filter(holders, hasAll), lists.Without(holders, hasAll)
}

// Offsets lists the first few ranges, and counts the others.
func (r *LossRow) Offsets() string { return strings.Join(FewRanges(words.Each(r.ranges)), ", ") }

// AllOffsets lists every range as --offsets takes it. A spreadsheet would turn 3-12 into a date, but leaves 3..12 alone.
func (r *LossRow) AllOffsets() string {
	var list []string
	for _, x := range r.ranges {
		switch {
		case x.from < 0:
			list = append(list, x.String())
		case x.to < 0:
			list = append(list, fmt.Sprintf("%d..", x.from))
		default:
			list = append(list, fmt.Sprintf("%d..%d", x.from, x.to-1))
		}
	}
	return strings.Join(list, " ")
}

// Holders says who has the records: "broker 1; some on 3".
func (r *LossRow) Holders() string {
	switch {
	case len(r.WithAll)+len(r.WithSome) == 0:
		return "no copy"
	case len(r.WithSome) == 0:
		return Brokers(r.WithAll)
	case len(r.WithAll) > 0:
		var names []string
		for _, b := range r.WithSome {
			names = append(names, b.Name)
		}
		return Brokers(r.WithAll) + "; some on " + words.List(names)
	case r.Totals.HoldsAll():
		return Brokers(r.WithSome) + " together"
	}
	return "some on " + Brokers(r.WithSome)
}
