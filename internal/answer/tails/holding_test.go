package tails

import (
	"testing"

	"kafsck/epoch"
	"kafsck/replica"
)

func TestSharedEnd(t *testing.T) {
	history := epoch.Cache{{Epoch: 2, StartOffset: 100}, {Epoch: 5, StartOffset: 200}}
	for _, c := range []struct {
		name    string
		lineage epoch.Lineage
		want    int64
	}{
		{"same epochs", epoch.Lineage{{Epoch: 2, From: 100, To: 200}, {Epoch: 5, From: 200, To: 260}}, 260},
		{"shorter", epoch.Lineage{{Epoch: 2, From: 100, To: 150}}, 150},
		{"wrote on after the next election", epoch.Lineage{{Epoch: 2, From: 100, To: 230}}, 200},
		{"an epoch that the history lacks", epoch.Lineage{{Epoch: 2, From: 100, To: 180}, {Epoch: 3, From: 180, To: 220}}, 180},
		{"older than the history", epoch.Lineage{{Epoch: 1, From: 0, To: 120}}, 100},
	} {
		if got := SharedEnd(&replica.Log{Lineage: c.lineage}, history); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}
