package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
)

func TestPatchOnRunningBrokerListsItsSteps(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	broker, patches := filepath.Join(cluster, "b2"), filepath.Join(t.TempDir(), "patches")
	write(t, filepath.Join(broker, "orders-0/leader-epoch-checkpoint"), "\x00\x00")
	_, plan := planOn(t, []string{collectNodes(t, cluster)})
	runWith(t, succeeds, "repair", "apply", plan, "--patches", patches)

	holdLock(t, broker)
	code, out, _ := kafsck("repair", "apply", "--json", filepath.Join(patches, "broker-2.patch"), broker)
	steps := printedSteps(t, out)
	if code != int(exit.Refused) || len(steps) != 2 || steps[0].Kind != "stop" || steps[0].Brokers[0] != 2 || !strings.HasSuffix(steps[1].Command, "broker-2.patch "+broker) {
		t.Errorf("the exit code is %d, and the steps are %v", code, steps)
	}
}

func TestPatchMayBeRepeatedAfterTheStart(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	broker := filepath.Join(cluster, "b2")
	patches := filepath.Join(t.TempDir(), "patches")
	write(t, filepath.Join(broker, "orders-0/leader-epoch-checkpoint"), "\x00\x00")
	_, plan := planOn(t, []string{collectNodes(t, cluster)})
	runWith(t, succeeds, "repair", "apply", plan, "--patches", patches)
	args := []string{"repair", "apply", "--json", filepath.Join(patches, "broker-2.patch"), broker}
	runWith(t, succeeds, args...)

	holdLock(t, broker)
	if code, out, errs := kafsck(args...); code != 0 || !strings.Contains(out, "has been started since") {
		t.Errorf("the exit code is %d:\n%s%s", code, out, errs)
	}
}

func TestPlanOnRunningBrokerListsItsSteps(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	write(t, filepath.Join(cluster, "b1/orders-0/leader-epoch-checkpoint"), "junk")
	holdLock(t, filepath.Join(cluster, "b1"))
	plan := filepath.Join(t.TempDir(), "plan.json")
	code, out, _ := kafsck("repair", "plan", "--json", "--out", plan, cluster)
	steps := printedSteps(t, out)
	if code != int(exit.Refused) || len(steps) != 2 || steps[0].Kind != "stop" || !strings.Contains(steps[1].Command, "repair plan --out "+plan) {
		t.Errorf("the exit code is %d, and the steps are %v", code, steps)
	}
}

func TestAPlanIsMadeAgainFromNewerEvidence(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "base/R3")
	write(t, filepath.Join(d.dir, "in/b1/orders-0/leader-epoch-checkpoint"), "junk")
	shellIn(t, d.dir, "kafsck --stopped --keep incident-1 in; kafsck repair plan --out incident-1/plan.json incident-1")
	d.expect("kafsck incident-1", exit.Findings, "repair apply incident-1/plan.json")
	d.expect("cp -a in incident-1/evidence-2 && kafsck incident-1", exit.Findings, "--out incident-1/plan-2.json")
}
