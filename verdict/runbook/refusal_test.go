package runbook

import (
	"strings"
	"testing"

	"kafsck/internal/decision"
	"kafsck/internal/steps"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

func TestAFinishedListHasToRemoveItsObstacles(t *testing.T) {
	start := func(ids ...int32) steps.Step { return steps.Step{Kind: steps.Start, Brokers: ids} }
	for name, c := range map[string]struct {
		list steps.List
		left int
	}{
		"both dead nodes start": {steps.List{start(1), start(2, 3)}, 0},
		"one is forgotten":      {steps.List{start(1), start(2)}, 1},
		"no start is due":       {steps.List{{Kind: steps.Start, IsLater: true}}, 0},
	} {
		r := emptyRunbook()
		r.restart.Dead = []int32{2, 3}
		r.toStart = verdict.BrokerRefs(1)
		r.route = starts.AllDisks
		r.unremoved = r.findUnremoved(c.list)
		if len(r.unremoved) != c.left || r.take(starts.AllDisks, r.toStart...) != (c.left == 0) {
			t.Errorf("%s: %v are left", name, r.unremoved)
		}
		if c.left > 0 && (!r.refuseStart(starts.AllDisks) || !strings.Contains(r.list[0].Text, "a node has lost its disks")) {
			t.Errorf("%s: the refusal is %v", name, r.list)
		}
	}
}

func TestTheMainReasonIsTheWeightiest(t *testing.T) {
	for want, kinds := range map[string][]decision.Obstacle{
		"the steps before the start come first":         nil,
		"a missing disk decides what a start truncates": {decision.Loss, decision.MissingDirectory, decision.UncheckedDisks},
		"a disk is full": {decision.Divergence, decision.FullDisk},
	} {
		var obstacles starts.Obstacles
		for _, kind := range kinds {
			obstacles = append(obstacles, starts.Obstacle{Kind: kind})
		}
		if got := mainReason(obstacles); got != want {
			t.Errorf("%v: got %q", kinds, got)
		}
	}
}
