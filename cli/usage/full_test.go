package usage

import (
	"slices"
	"testing"

	"kafsck/broker"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

func TestTheStepsCoverEveryFullBroker(t *testing.T) {
	r := new(Report)
	r.Again = runbook.OnPaths("bundles")
	r.Release = func(*model.Cluster) broker.Version { return broker.Latest }
	for i, b := range verdict.BrokerRefs(1, 2) {
		dir := &logdir.LogDir{Space: &logdir.Space{Size: 1 << 20, Device: uint64(i)}}
		r.Disks = append(r.Disks, &Disk{Node: &Node{Ref: b}, Dir: dir})
		r.FullDisks = append(r.FullDisks, check.FullDisk{Dir: dir})
	}
	list := r.findSteps()
	if got := list.Brokers(steps.KeepStopped); !slices.Equal(got, []int32{1, 2}) {
		t.Errorf("brokers %v are kept stopped, want 1 and 2", got)
	}
	if got, want := lists.Last(list).Command, "kafsck bundles"; got != want {
		t.Errorf("the steps end with %q, want %q", got, want)
	}
}
