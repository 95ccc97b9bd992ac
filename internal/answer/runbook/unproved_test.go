package runbook

import (
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
)

func TestUnprovedRecordsAreCollectedBeforeARestoreCanAbortThem(t *testing.T) {
	holders := verdict.BrokerRefs(2)
	r := emptyRunbook()
	r.Again = OnPaths("bundles")
	r.Bundles = []verdict.BundledBroker{{Name: "1"}, {Name: "2", Bundle: "broker-2", Dirs: []string{"/data"}}}
	r.Case.BundleFolder = "bundles"
	r.Case.Visits = []incident.Visit{{Broker: holders[0], Records: true}}
	r.restart.Unproved = []incident.RecordRange{{Partition: "t-0", From: 5, To: 6, Records: 1, Holders: holders, InBundle: true}}
	r.add(steps.Restore, "restore the records", nil, "Restore the records.")
	r.saveUnprovedFirst()
	want := "kafsck collect /data --tails bundles --out bundles/broker-2.tails.kafsck"
	if got := r.list[0].Command; got != want {
		t.Errorf("got the first command %q, want %q", got, want)
	}
}
