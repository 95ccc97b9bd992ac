package starts

import (
	"fmt"
	"testing"

	"kafsck/incident/model"
	"kafsck/verdict"
)

func TestAClusterStartsOnlyIfEachObstacleIsHarmlessOrRemoved(t *testing.T) {
	both := verdict.BrokerRefs(1, 2)
	dead := func(f *Facts) { f.Case.Restart.Dead = []int32{3, 4} }
	newDisks := func(f *Facts) {
		f.Metadata.EmptyDisks = []model.EmptyDisk{{Broker: 1, IsNew: true, Paths: []string{"a"}}, {Broker: 2, IsNew: true, Paths: []string{"b"}}}
	}
	misread := func(damaged ...int32) func(*Facts) {
		return func(f *Facts) {
			f.Case.Restart.OwnLogs = []verdict.OwnLog{{OwnLog: model.OwnLog{Broker: both[1], AtStart: model.Misreads}}}
			f.Case.Restart.Damaged = verdict.BrokerRefs(damaged...)
		}
	}
	for _, c := range []struct {
		name   string
		change func(*Facts)
		steps  Steps
		want   string
	}{
		{"unkept records", func(f *Facts) { f.HasUnkept = true }, Steps{Exports: true}, "[unsaved]"},
		{"a step keeps them", func(f *Facts) { f.HasUnkept = true }, Steps{Keeps: true}, "[]"},
		{"lost records", func(f *Facts) { f.HasUnexported = true }, Steps{Keeps: true}, "[unsaved]"},
		{"a step exports them", func(f *Facts) { f.HasUnexported = true }, Steps{Exports: true}, "[]"},
		{"a loss that is saved", func(f *Facts) { f.Case.Gone.Partitions = 2 }, Steps{}, "[]"},
		{"one of two dead nodes is left out", dead, Steps{Started: []int32{1, 2, 3}}, "[dead-node]"},
		{"both come last", dead, Steps{Started: []int32{1, 2, 3, 4}}, "[]"},
		{"one has been retired", func(f *Facts) {
			dead(f)
			f.Retired = []int32{4}
		}, Steps{Started: []int32{3}}, "[]"},
		{"one of two new disks is left bare", newDisks, Steps{Formatted: []int32{1}}, "[new-disk]"},
		{"both are formatted", newDisks, Steps{Formatted: []int32{1, 2}}, "[]"},
		{"a missing disk that decides nothing", func(f *Facts) { f.Case.Seen.Absent = []int32{3} }, Steps{}, "[]"},
		{"one that may have the last copy", func(f *Facts) {
			f.Case.Seen.Absent = []int32{3}
			f.LacksDecisiveDisk = true
		}, Steps{}, "[unseen-replicas]"},
		{"a log that a plan repairs", misread(2), Steps{}, "[repair]"},
		{"a plan only for the other broker", misread(1), Steps{}, "[]"},
		{"a broker that may have crashed too", func(f *Facts) { f.Case.Restart.MayHaveCrashed = verdict.BrokerRefs(3) }, Steps{}, "[undetermined]"},
		{"a rebuilt node that was not read", func(f *Facts) { f.UnseenSinceRebuild = verdict.BrokerRefs(2, 5) }, Steps{}, "[rebuilt-node]"},
	} {
		f := Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata)}
		c.change(&f)
		j := Judge(f)
		var kinds []string
		for _, o := range j.Unremoved(AllDisks, c.steps, both...) {
			kinds = append(kinds, string(o.Kind))
		}
		if fmt.Sprint(kinds) != c.want {
			t.Errorf("%s: got %v, want %s", c.name, kinds, c.want)
		}
	}
}
