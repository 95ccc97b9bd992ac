package apply

import (
	"testing"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

func TestAnEmptyLogMayKeepOnlyTheEpochOfItsDeletedRecords(t *testing.T) {
	const deleted, noBatch = "segment 0 ; batch records=2 epoch=1 ; batch records=3 epoch=4", "segment 5"
	for _, row := range []struct {
		rule, log   string
		loaded      epoch.Entry
		isRewritten bool
		want        bool
	}{
		{"The epoch of the last batch", deleted, epoch.Entry{Epoch: 4, StartOffset: 5}, true, true},
		{"Not an earlier one", deleted, epoch.Entry{Epoch: 1, StartOffset: 5}, true, false},
		{"Nor a later one", deleted, epoch.Entry{Epoch: 9, StartOffset: 5}, true, false},
		{"Nor one that begins elsewhere", deleted, epoch.Entry{Epoch: 4, StartOffset: 2}, true, false},
		{"Without a batch, the entry that Kafka wrote", noBatch, epoch.Entry{Epoch: 4, StartOffset: 5}, false, true},
		{"But none that the repair wrote", noBatch, epoch.Entry{Epoch: 4, StartOffset: 5}, true, false},
	} {
		c, err := logdir.Discover([]string{logtest.Dir(t, "broker 1 ; topic t-0 ; "+row.log)}, logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		loaded := &broker.Loaded{LogStartOffset: 5, LogEndOffset: 5, Epochs: epoch.Cache{row.loaded}}
		x := &run{l: new(layout)}
		if row.isRewritten {
			x.l.todo = []*plan.Action{{ID: "a1", Kind: plan.RewriteEpochs}}
		}
		started := &broker.StartedPartition{Partition: c.LogDirs()[0].Partitions[0], Loaded: loaded}
		if got := x.keepsDeletedEpoch(t.Context(), started, &plan.Promise{Actions: []string{"a1"}}); got != row.want {
			t.Errorf("%s: accepted: %v", row.rule, got)
		}
		c.Close()
	}
}
