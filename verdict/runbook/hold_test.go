package runbook

import (
	"strings"
	"testing"

	"kafsck/internal/steps"
	"kafsck/verdict"
)

func TestAnOutageIsExplainedUntilTheStepsHaveAStart(t *testing.T) {
	r := emptyRunbook()
	r.toStart = verdict.BrokerRefs(1, 2)
	r.restart.Blocked = []string{"payments"}
	r.list = steps.List{{Kind: steps.Plan, Title: "plan the repair"}, {Kind: steps.Start, Title: "start", IsLater: true}}
	warnings := r.keepStopped(true)
	const want = "Keep brokers 1 and 2 stopped. They wait for this step: plan the repair. A start now can leave payments unable to commit."
	if got := Hold(warnings, r.list)[0].Text; got != want {
		t.Error(got)
	}
	if got := Hold(warnings, steps.List{{Kind: steps.Setting}, {Kind: steps.Start}})[0].Text; got != warnings[0].Text {
		t.Errorf("beside a start: %s", got)
	}
	r.list = steps.List{{Kind: steps.AddInput}}
	if got := r.startCost(); !strings.HasSuffix(got, "More may be at risk.") {
		t.Errorf("while an input is missing: %s", got)
	}
}

func TestABrokerThatIsTakenToRunIsNotKeptStopped(t *testing.T) {
	r := emptyRunbook()
	r.wait.Holders = verdict.BrokerRefs(1, 2)
	r.Running = []int32{2}
	if got := r.keepStopped(true)[0].Text; got != "Keep broker 1 stopped for now." {
		t.Error(got)
	}
}
