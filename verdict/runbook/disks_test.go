package runbook

import (
	"strings"
	"testing"

	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
)

func TestOnlyABrokerWithAStepCountsAsFreed(t *testing.T) {
	r := emptyRunbook()
	for id := range int32(maxBrokerSteps + 1) {
		dir := &logdir.LogDir{Broker: &logdir.Broker{ID: id, IDKnown: true}}
		r.Case.Disks.Full = append(r.Case.Disks.Full, check.FullDisk{Dir: dir, Line: "server.log:1"})
	}
	r.freeSpace()
	asked := len(r.list.Brokers(steps.Inspect))
	if freed := strings.Count(lists.Last(r.list).Command, "--freed"); freed != asked {
		t.Errorf("%d brokers count as freed, want the %d that have a step", freed, asked)
	}
}
