package logedit_test

import (
	"slices"
	"testing"
	"time"

	"kafsck/broker"
	"kafsck/incident/tails"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
	"kafsck/repair/plantest"
	"kafsck/replica"
)

// Package tails decides which offsets a replica takes. Here broker 1 takes them from broker 2.
func TestExtend(t *testing.T) {
	t.Parallel()
	type offsets = []replica.Span
	for _, r := range []struct {
		name        string
		own, source string
		takes, gaps offsets
		log         string
		records     int64
		obstacle    tails.Obstacle
	}{
		{name: "The missing batches go into a new segment, so that no file is written again", own: "0-9 10-19", source: intact,
			takes: offsets{{From: 20, To: 40}}, log: "0-9 10-19 | 20-29<2 30-39<2", records: 20},
		{name: "A new segment begins wherever the source has one", own: "0-9", source: "0-9 10-19 | 20-29",
			takes: offsets{{From: 10, To: 30}}, log: "0-9 | 10-19<2 | 20-29<2", records: 20},
		{name: "A partly written batch is replaced", own: "0-9 10-19~", source: "0-9 10-19",
			takes: offsets{{From: 10, To: 20}}, log: "0-9 | 10-19<2", records: 10},
		{name: "An empty last segment gets the batches", own: "0-9 |10", source: "0-9 10-19",
			takes: offsets{{From: 10, To: 20}}, log: "0-9 | 10-19<2", records: 10},
		{name: "A segment after the missing offsets keeps its name", own: "0-9 | 20-29", source: intact,
			takes: offsets{{From: 10, To: 20}, {From: 30, To: 40}}, log: "0-9 | 10-19<2 | 20-29 | 30-39<2", records: 20},
		{name: "A single record is enough", own: "0-9", source: "0-9 10",
			takes: offsets{{From: 10, To: 11}}, log: "0-9 | 10<2", records: 1},
		{name: "Intact batches after a page that was not written are kept", own: "0-9 zeros 20-29", source: intact,
			takes: offsets{{From: 10, To: 20}, {From: 30, To: 40}}, log: "0-9 | 10-19<2 20-29 | 30-39<2", records: 20},
		{name: "Transaction markers do not count as records", own: "0-9(txn,pid=7)", source: "0-9(txn,pid=7) 10(commit,pid=7)",
			takes: offsets{{From: 10, To: 11}}, log: "0-9 | 10<2"},
		{name: "Offsets that no copy has are skipped, with confirmation", own: "0-9", source: "0-9 10-19! 20-29",
			takes: offsets{{From: 20, To: 30}}, gaps: offsets{{From: 10, To: 20}}, log: "0-9 |10 20-29<2", records: 10},
		{name: "A source whose batch before the range differs has diverged, whatever its epochs say", own: "0-9", source: "0-9* 10-19",
			takes: offsets{{From: 10, To: 20}}, obstacle: tails.Forked},
		{name: "That batch is compared even if an empty segment follows it", own: "0-9 |10", source: "0-9* 10-19",
			takes: offsets{{From: 10, To: 20}}, obstacle: tails.Forked},
		{name: "A batch that the source has compacted further is no divergence", own: "0-9(deltas=0+9)", source: "0-9(deltas=9) 10-19",
			takes: offsets{{From: 10, To: 20}}, log: "0-9 | 10-19<2", records: 10},
		{name: "A damaged batch is never copied", own: "0-9", source: "0-9 10-19! 20-29", takes: offsets{{From: 10, To: 30}}, obstacle: tails.Disordered},
	} {
		t.Run(r.name, func(t *testing.T) {
			disks := plantest.Draw(t, r.own, r.source)
			inc := disks.Open(t)
			p := plantest.Partition(t, inc, "t-0")
			own := &tails.Replica{Copy: p.Copies[0], From: slices.Concat(r.gaps, r.takes)[0].From, Gaps: r.gaps}
			for _, s := range r.takes {
				own.Takes = append(own.Takes, tails.Take{Span: s, Source: p.Copies[1]})
			}
			planner := assemble.NewPlanner(t.Context(), assemble.NewPlan("test", broker.Latest, time.Time{}), inc.Case, nil)
			x, obstacle := logedit.Extend(planner, p, &tails.Extension{End: p.Copies[1].Log.LogEndOffset}, own)
			if obstacle != r.obstacle {
				t.Fatalf("the obstacle is %q, want %q", obstacle, r.obstacle)
			}
			if obstacle != "" {
				return
			}
			if got := disks.Result(planOf(planner, x.Segments), 0); got != r.log {
				t.Errorf("the log is %q, want %q", got, r.log)
			}
			if a := x.Action; a.Extended.Records != r.records || a.Confirm != (r.gaps != nil) || len(a.Loses) != len(r.gaps) {
				t.Errorf("it adds %d records and loses %v; confirmation: %v", a.Extended.Records, a.Loses, a.Confirm)
			}
		})
	}
}

// planOf returns a plan that writes the segments into the first root.
func planOf(planner *assemble.Planner, segments []logedit.Segment) *plan.Plan {
	p := &plan.Plan{Actions: make([]plan.Action, 1)}
	for _, root := range planner.Roots {
		p.Roots = append(p.Roots, root.Spec)
	}
	for _, s := range segments {
		e := plan.Edit{Op: plan.Compose, File: "t-0/" + assemble.LogName(s.Base), Pieces: s.Pieces}
		if s.Dropped {
			e.Op = plan.Remove
		}
		if s.Changed || s.Dropped {
			p.Actions[0].Edits = append(p.Actions[0].Edits, e)
		}
	}
	return p
}
