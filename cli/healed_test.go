package cli

import (
	"slices"
	"testing"

	"kafsck/internal/fixture"
)

// Brokers 2 and 3 have started and caught up, but no record was written after their start.
func TestNoBrokerOfAHealedZooKeeperClusterIsHeldBack(t *testing.T) {
	exhaustiveInParallel(t)
	for stage, isDown := range map[string]bool{"healed": false, "incident": true} {
		_, out, _ := kafsck("--json", fixture.Unpack(t, "zookeeper-busy/"+stage))
		holdsBack := func(s printedStep) bool { return s.Kind == "keep-stopped" || s.Kind == "start" }
		if list := printedSteps(t, out); slices.ContainsFunc(list, holdsBack) != isDown {
			t.Errorf("%s: the steps are %v", stage, list)
		}
	}
}
