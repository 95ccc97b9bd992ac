package starts

import (
	"slices"
	"testing"

	"kafsck/incident/finding"
	"kafsck/internal/decision"
	"kafsck/verdict"
)

var allRoutes = []Route{OneDisk, OnlyNode, BesideLeaders, AllDisks, ChosenLeaders}

func TestWhichRoutesAFactLeavesOpen(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*Facts)
		open   []Route
	}{
		{"nothing is wrong", func(*Facts) {}, allRoutes},
		{"a read has failed", func(f *Facts) { f.Case.Unread = 1 }, nil},
		{"a finding needs a decision", func(f *Facts) { f.Case.Restart.Blocking = []finding.Finding{{Code: finding.NodeIDMismatch}} }, nil},
		{"the user may not read a file", func(f *Facts) { f.IsDenied = true }, nil},
		{"the broker has further disks", func(f *Facts) { f.Metadata.OneDisk.IsPartial = true }, []Route{AllDisks, ChosenLeaders}},
		{"only some partitions were judged", func(f *Facts) { f.IsFiltered = true }, []Route{ChosenLeaders}},
		{"a node is dead", func(f *Facts) { f.Dead = []int32{3} }, []Route{AllDisks, ChosenLeaders}},
		{"a broker was not read", func(f *Facts) { f.Case.Seen.Absent = []int32{3} }, []Route{OneDisk, OnlyNode, AllDisks, ChosenLeaders}},
		{"its disk decides what is truncated", func(f *Facts) { f.Case.Restart.Unchecked = []int32{3} }, []Route{OneDisk, OnlyNode}},
	} {
		f := Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata)}
		c.change(&f)
		j := Judge(f)
		open := slices.DeleteFunc(slices.Clone(allRoutes), func(r Route) bool { return !j.Allows(r) })
		if !slices.Equal(open, c.open) {
			t.Errorf("%s: the routes %v are open, want %v", c.name, open, c.open)
		}
	}
}

func TestAnObstacleThatNoRouteNamesShutsThemAll(t *testing.T) {
	for _, r := range allRoutes {
		j := Judge(Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata)})
		if j.Obstacles = (Obstacles{{Kind: decision.Obstacle("new")}}); j.Allows(r) {
			t.Errorf("route %d is open", r)
		}
	}
}
