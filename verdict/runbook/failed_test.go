package runbook

import (
	"slices"
	"testing"

	"kafsck/repair/plan"
)

func TestEachChoiceAfterAFailedPatchHasItsCommand(t *testing.T) {
	const (
		skip    = "kafsck repair apply plan.json --patches broker-1-without-t-1 --only a2 --skip t-1"
		salvage = "kafsck salvage --partition t-1 NEW-COPIES"
	)
	for name, c := range map[string]struct {
		change func(*plan.Plan)
		want   []string
	}{
		"the only patch":    {func(*plan.Plan) {}, []string{"kafsck --down 1 NEW-COPIES", skip, salvage}},
		"one of several":    {func(p *plan.Plan) { p.Patch.Others = []string{"broker-2.patch"} }, []string{"kafsck --applied plan.json --down 1 NEW-COPIES", skip, salvage}},
		"with a folder":     {func(p *plan.Plan) { p.Continuation.Incident = "f" }, []string{"kafsck f", skip, salvage}},
		"one partition":     {func(p *plan.Plan) { p.Actions = p.Actions[:1] }, []string{"kafsck --down 1 NEW-COPIES", salvage}},
		"part of a rebuild": {func(p *plan.Plan) { p.Rebuilt = &plan.Rebuilt{Actions: []string{"a1"}} }, []string{"kafsck --down 1 --stopped NEW-COPIES"}},
	} {
		p := &plan.Plan{
			Patch:        &plan.Patch{Name: "broker-1.patch"},
			Files:        []string{"plan.json"},
			Continuation: &plan.Continuation{Flags: []string{"--applied", "plan.json", "--down", "1"}},
			Actions:      []plan.Action{{ID: "a1", Partition: "t-1"}, {ID: "a2", Partition: "t-10"}, {ID: "a3", Partition: "t-1"}},
		}
		c.change(p)
		var got []string
		for _, choice := range AfterFailedPatch(p, Failure{Partition: "t-1", Log: "t-1"}, true)[0].Instead {
			got = append(got, choice.Command)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the commands are %q, want %q", name, got, c.want)
		}
	}
}

func TestAFullDiskLeadsBackToTheRepair(t *testing.T) {
	list := AfterNoSpace([]string{"/data", "/data"}, 1<<20, []string{"kafsck", "repair", "/data", "--yes"})
	got := []string{list[0].Instead[0].Command, list[1].Command}
	if want := []string{"kafsck usage /data", "kafsck repair /data --yes"}; !slices.Equal(got, want) {
		t.Errorf("the commands are %q, want %q", got, want)
	}
}
