package folder

import (
	"testing"
	"time"

	"kafsck/repair/plan"
	"kafsck/verdict/runbook"
)

func TestAPlanWithoutWorkHoldsUntilABrokerStartsByTheClustersClock(t *testing.T) {
	r := fromCopies(t, elected).enter()
	inc, err := r.command.peek(r.Inputs)
	if err != nil {
		t.Fatal(err)
	}
	defer inc.Case.Close()
	p := &Progress{inc: inc, run: r}
	beforeAllStarts := time.UnixMilli(r.Moment.TimeMs).Add(-time.Hour)
	for endMs, want := range map[int64]bool{r.Moment.TimeMs: true, beforeAllStarts.UnixMilli(): false} {
		plan := &plan.Plan{Made: beforeAllStarts, Continuation: &plan.Continuation{Evidence: r.NextRound(), EvidenceMs: endMs}}
		if got := p.isPending(&runbook.Planned{Plan: plan}); got != want {
			t.Errorf("a plan on metadata up to %d is pending: %v", endMs, got)
		}
	}
}
