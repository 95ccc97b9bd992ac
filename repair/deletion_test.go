package repair_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/repair"
	"kafsck/repair/plan"
)

func TestAnUndecidedFirstEntryIsLeftToTheUser(t *testing.T) {
	t.Parallel()
	const (
		log      = "0-9 10-19 20-29 [file 00000000000000000010.snapshot text=x] [file ../log-start-offset-checkpoint text=junk] clean "
		files    = "l*-checkpoint"
		noStarts = "write log-start: 0 0"
	)
	for _, row := range []struct {
		rule, epochs       string
		confirm            []string
		carried, confirmed string
	}{
		{"An entry inside a batch keeps its start", "epochs=0:15", nil, "write log-start: 0 1 t 0 15", ""},
		{"The rest is repaired while the entry waits", "epochs=0:10", nil, noStarts, "write leader-epoch-checkpoint: 0 1 0 0"},
		{"The user can keep the deletion", "epochs=0:10", []string{string(plan.KeepDeletion)}, "", "write log-start: 0 1 t 0 10"},
		{"Another fault of the file is repaired without lowering the entry", "epochs=0:10,4:20,2:25", nil,
			"write leader-epoch-checkpoint: 0 1 0 10, " + noStarts, ""},
	} {
		_, actions := drawn(t, repair.BuildOptions{Confirm: row.confirm}, log+row.epochs)
		carried := editsOfAction(slices.DeleteFunc(slices.Clone(actions), func(a plan.Action) bool { return a.Confirm }), files)
		confirmed := editsOfAction(slices.DeleteFunc(actions, func(a plan.Action) bool { return !a.Confirm }), files)
		if carried != row.carried || confirmed != row.confirmed {
			t.Errorf("%s: got %q, and after a confirmation %q", row.rule, carried, confirmed)
		}
	}
}

func TestADeletionThatIsStillDueCanBeKept(t *testing.T) {
	t.Parallel()
	const log = "0-9 10-19 20-29 epochs=0:10 logstart=5"
	for confirm, want := range map[plan.Kind]string{plan.RewriteEpochs: "", plan.KeepDeletion: "log-start=10"} {
		_, actions := drawn(t, repair.BuildOptions{Confirm: []string{string(confirm)}}, log)
		if got := editsOfAction(actions, "l*-checkpoint"); got != want {
			t.Errorf("with %s: got %q, want %q", confirm, got, want)
		}
	}
}

func TestAnExtensionKeepsTheSignOfADeletion(t *testing.T) {
	t.Parallel()
	const crash = `
		create 1,2
		fence 1 ; change isr=2 elr=1 ; fence 2 ; leader none elr=1,2
		--stopped
		replica 1 e0:0..2 ; segment 2 ; records e0:2..6 ; epochs 0:2
		replica 2 e0:0..2 ; segment 2 ; records e0:2..10 ; epochs 0:2`
	p, err := repair.Build(t.Context(), scenario.Open(t, crash, incident.Options{}), repair.BuildOptions{})
	if err != nil {
		t.Fatal(err)
	}
	extensions := slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return a.Kind != plan.Extend })
	if got := editsOfAction(extensions, "leader-epoch-checkpoint"); got != "write leader-epoch-checkpoint: 0 1 0 2" {
		t.Errorf("got %q", got)
	}
}
