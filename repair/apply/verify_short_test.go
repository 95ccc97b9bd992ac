package apply

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"kafsck/incident/finding"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/repair/plan"
)

// This seed deletes the newest segment of tx-0, and damages the end of the one before it. Once the indexes of the deleted
// segment are gone, only the high watermark shows that loss, under another code.
func TestRemovingTheIndexesOfALostSegmentIsNoNewLoss(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "T1")
	must(t, os.CopyFS(dir, os.DirFS(fixture.Unpack(t, "base/T1"))))
	random := rand.New(rand.NewPCG(382, 1))
	random.IntN(7) // conformance draws the recording first
	logtest.Harm(t, random, dir, 1+random.IntN(5))
	p := plannedFor(t, dir, true)
	if len(p.Unconfirmed()) != 1 || len(p.Actions) != 2 {
		t.Fatalf("the seed gives another damage now: %d of %d actions need a confirmation", len(p.Unconfirmed()), len(p.Actions))
	}
	_, err := Run(t.Context(), p, Options{Out: filepath.Join(t.TempDir(), "OUT"), sys: quick{}})
	must(t, err)
}

func TestOnlyMissingOffsetsPastTheEndExcuseAShortLog(t *testing.T) {
	short := finding.Finding{Code: finding.ReplicaFarBehindOwnHW, At: finding.Location{Partition: "t-0", From: 100, To: 120}}
	for _, c := range []struct {
		from, to int64
		excuses  bool
	}{{40, 60, false}, {90, 100, false}, {100, 120, true}} {
		r := &root{}
		action := &plan.Action{Kind: plan.RebuildIndex, Effects: []plan.Effect{{Kind: plan.ProofRemoved, From: c.from, To: c.to}}}
		x := &run{l: &layout{plan: &plan.Plan{}, todoFor: map[at][]*plan.Action{{r, "t-0"}: {action}}}}
		if got := x.toldOf(r, &short); got != c.excuses {
			t.Errorf("the log ends at 100, and the plan declares [%d, %d) as missing: excused is %t, want %t", c.from, c.to, got, c.excuses)
		}
	}
}
