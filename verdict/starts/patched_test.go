package starts

import (
	"testing"

	"kafsck/incident/finding"
	"kafsck/internal/decision"
	"kafsck/repair/plan"
)

func TestObstacleOfAPatchedLog(t *testing.T) {
	patch := []plan.Action{{Kind: plan.TakeRange, Partition: "a-0", FromLeader: true}}
	left := []plan.Left{{Code: string(finding.BatchCRCMismatch), Partition: "a-0"}}
	for _, c := range []struct {
		rule      string
		plan      plan.Plan
		isApplied bool
		want      decision.Obstacle
	}{
		{"the patch has to be applied", plan.Plan{Actions: patch}, false, decision.Repair},
		{"then nothing is in the way", plan.Plan{Actions: patch}, true, ""},
		{"unless it needs a confirmation", plan.Plan{Actions: []plan.Action{{Partition: "a-0", FromLeader: true, Confirm: true}}}, true, decision.Repair},
		{"or leaves a fault", plan.Plan{Actions: patch, Left: left}, true, decision.Refetch},
		{"the patch of another log", plan.Plan{Actions: []plan.Action{{Partition: "b-0", FromLeader: true}}}, true, decision.Refetch},
		{"a refused fetch", plan.Plan{Unpatched: []plan.Unpatched{{Partition: "a-0", Cause: "denied"}}}, false, decision.Refetch},
		{"a damaged leader", plan.Plan{Unpatched: []plan.Unpatched{{Partition: "a-0", Cause: plan.LeaderDamaged}}, Left: left}, true, decision.NoIntactLeader},
	} {
		f := withDamagedLog(answerOf(t, `{}`, `{}`, `{}`))
		f.Plan = NewPlan(&c.plan, c.isApplied)
		log := &f.Case.Restart.OwnLogs[0]
		log.Faults = []finding.Finding{{Code: finding.BatchCRCMismatch, Severity: finding.Damage, At: finding.Location{Partition: "a-0"}}}
		if got := f.ofLog(log).Kind; got != c.want {
			t.Errorf("%s: got %q, want %q", c.rule, got, c.want)
		}
	}
}
