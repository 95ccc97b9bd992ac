package replica

import (
	"slices"
	"testing"

	"kafsck/epoch"
	"kafsck/replica/anomaly"
)

// In each row, the offsets 10–19 are damaged.
func TestEpochsOfDamagedOffsets(t *testing.T) {
	twoEpochs := epoch.Lineage{{Epoch: 4, From: 0, To: 10}, {Epoch: 6, From: 20, To: 30}}
	entries := func(epoch6, more int64) []epoch.Entry {
		list := []epoch.Entry{{Epoch: 4}}
		if more > 0 {
			list = append(list, epoch.Entry{Epoch: 5, StartOffset: more})
		}
		return append(list, epoch.Entry{Epoch: 6, StartOffset: epoch6})
	}
	for _, row := range []struct {
		rule       string
		batches    epoch.Lineage
		checkpoint []epoch.Entry
		shown      []int32
		want       epoch.Lineage
	}{
		{"The batches around them have one epoch", epoch.Lineage{{Epoch: 4, To: 30}}, nil, []int32{4}, epoch.Lineage{{Epoch: 4, To: 30}}},
		{"Between two epochs, nothing shows it", twoEpochs, nil, nil, twoEpochs},
		{"The checkpoint begins the later epoch there", twoEpochs, entries(10, 0), []int32{6}, epoch.Lineage{{Epoch: 4, To: 10}, {Epoch: 6, From: 10, To: 30}}},
		{"It begins that epoch after them", twoEpochs, entries(20, 0), []int32{4}, epoch.Lineage{{Epoch: 4, To: 20}, {Epoch: 6, From: 20, To: 30}}},
		{"It divides them", twoEpochs, entries(15, 12), []int32{4, 5, 6}, epoch.Lineage{{Epoch: 4, To: 12}, {Epoch: 6, From: 15, To: 30}}},
		{"It lacks the later epoch", twoEpochs, []epoch.Entry{{Epoch: 4}}, nil, twoEpochs},
		{"Its last entry has no end", twoEpochs[:1], []epoch.Entry{{Epoch: 4}}, nil, twoEpochs[:1]},
	} {
		l := &Log{}
		l.Ascending = true
		l.Lineage = row.batches
		l.Checkpoint = row.checkpoint
		l.Anomalies.Add(anomaly.Anomaly{Kind: anomaly.BadChecksum, From: 10, To: 20})
		if got := l.ShownEpochs(10, 20); !slices.Equal(got, row.shown) {
			t.Errorf("%s: the epochs are %v, want %v", row.rule, got, row.shown)
		}
		if got := l.LineageWithDamage(); !slices.Equal(got, row.want) {
			t.Errorf("%s: the lineage is %v, want %v", row.rule, got, row.want)
		}
	}
}
