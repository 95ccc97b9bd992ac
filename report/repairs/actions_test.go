package repairs

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

func planText(t *testing.T, p *plan.Plan) string {
	t.Helper()
	var b bytes.Buffer
	x := &RepairPlan{Plan: p, Paths: &page.Paths{Again: func(verb string, extra ...string) string { return "kafsck " + verb }}, Scope: &page.Scope{Answer: &runbook.Answer{}}}
	if err := x.Print(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func rebuilt(n int, ext string) plan.Action {
	dir := fmt.Sprintf("t-%d", n)
	kind := map[string]plan.Kind{".index": plan.RebuildIndex, ".timeindex": plan.RebuildTimeIndex}[ext]
	return plan.Action{ID: fmt.Sprintf("a%d", n), Kind: kind, Dir: dir, Partition: dir, Undo: "the old file is in lost+found", Why: "1 " + ext + " has its preallocated size",
		Does: "1 " + ext + " file built anew from its .log: " + dir + "/0" + ext}
}

// TestPlanBlocks: actions that say the same of different directories are one block, with all ids; what
// waits for a word is told by itself; and no limit hides a kind.
func TestPlanBlocks(t *testing.T) {
	p := &plan.Plan{Roots: []plan.Root{{Name: "broker-1"}}}
	for i := range 18 {
		p.Actions = append(p.Actions, rebuilt(i+1, ".index"))
	}
	p.Actions = append(p.Actions, plan.Action{ID: "a19", Kind: plan.RemoveFile, Dir: "t-3", Does: "x goes", Why: "nobody reads it", Undo: "the file is in lost+found"})
	text := planText(t, p)
	for _, want := range []string{
		"\na1–a18  rebuild-index\n    in    broker-1/t-1, broker-1/t-2, broker-1/t-3, broker-1/t-4, broker-1/t-5, broker-1/t-6 and 12 more\n" +
			"    does  1 .index file built anew from its .log, in each directory (--json names the files)\n",
		"\na19 remove-file  broker-1/t-3\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if strings.Contains(text, "…") {
		t.Errorf("something is hidden:\n%s", text)
	}

	for i := range 200 { // each another text; the last of another kind, and one that waits
		a := rebuilt(20+i, ".index")
		a.Why += fmt.Sprint(i)
		p.Actions = append(p.Actions, a)
	}
	p.Actions = append(p.Actions, rebuilt(220, ".timeindex"), rebuilt(221, ".index"))
	p.Actions[len(p.Actions)-1].Confirm = true
	text = planText(t, p)
	for _, want := range []string{"\nrebuild-timeindex: 1 action\n", "\nrebuild-index: 219 actions, 1 needs --confirm rebuild-index\n", "\nremove-file: 1 action\n", "a221 needs confirmation"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if n := strings.Count(text, "\n"); n > page.ScreenLines {
		t.Errorf("%d lines", n)
	}
}

func TestActionIDs(t *testing.T) {
	for _, x := range []struct {
		ids  []string
		want string
	}{
		{[]string{"a1"}, "a1"},
		{[]string{"a2", "a1"}, "a1 and a2"},
		{[]string{"a1", "a2", "a3", "a7"}, "a1–a3 and a7"},
		{[]string{"mine", "a7"}, "mine and a7"},
		{[]string{"a007", "a7"}, "a007 and a7"},
	} {
		var list []*plan.Action
		for _, id := range x.ids {
			list = append(list, &plan.Action{ID: id})
		}
		if got := actionIDs(list); got != x.want {
			t.Errorf("%v: %s, want %s", x.ids, got, x.want)
		}
	}
	var odd []*plan.Action
	for i := range 100 {
		odd = append(odd, &plan.Action{ID: fmt.Sprint("a", 2*i+1)})
	}
	if got := actionIDs(odd); !strings.HasSuffix(got, "and 88 more") || strings.Count(got, "a") > 20 {
		t.Error(got)
	}
	if !slices.IsSortedFunc(odd, func(a, b *plan.Action) int { return len(a.ID) - len(b.ID) }) {
		t.Error("the list was changed")
	}
}

func TestCautionNamesEachReplicaOnce(t *testing.T) {
	p := &plan.Plan{Roots: []plan.Root{{Name: "broker-1"}, {Name: "broker-2"}}}
	for _, root := range []int{0, 0, 1, 1} {
		p.Actions = append(p.Actions, plan.Action{Root: root, Dir: "t-0", Effects: []plan.Effect{{Kind: plan.UncleanStop}}})
	}
	const want = "caution broker-1/t-0: the broker's last stop then counts as unclean. Likewise for broker-2/t-0"
	if got := strings.Fields(strings.Join(sideEffects(p, p.Actions), " ")); strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
