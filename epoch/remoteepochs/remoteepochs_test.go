package remoteepochs

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/epoch"
)

// source takes pairs of an epoch and its start, and then the end.
func source(kind Kind, numbers ...int64) Source {
	s := Source{Kind: kind, End: numbers[len(numbers)-1]}
	for i := 0; i+1 < len(numbers); i += 2 {
		s.Epochs = append(s.Epochs, epoch.Entry{Epoch: int32(numbers[i]), StartOffset: numbers[i+1]})
	}
	return s
}

func TestTrace(t *testing.T) {
	segment := func(numbers ...int64) Source { return source(Segment, numbers...) }
	for _, c := range []struct {
		name    string
		local   int32 // the epoch of the first local batch, at offset 100
		sources []Source
		want    string
	}{
		{"no source", 4, nil, "4@100"},
		{"epoch 0 needs none", 0, nil, "0@10"},
		{"epochs change inside and between segments", 4, []Source{segment(1, 0, 2, 30, 50), segment(3, 50, 100)}, "1@10 2@30 3@50 4@100"},
		{"a gap inside an epoch", 4, []Source{segment(1, 0, 4, 30, 50)}, "1@10 4@30"},
		{"a gap between epochs", 4, []Source{segment(1, 0, 50)}, "4@100"},
		{"an abandoned history", 4, []Source{segment(1, 0, 50), segment(1, 50, 120), segment(4, 40, 100)}, "1@10 4@40"},
		{"the newer history ends here", 4, []Source{segment(1, 0, 120), segment(2, 40, 100)}, "1@10 2@40 4@100"},
		{"the old leader may have returned", 4, []Source{segment(1, 0, 100), segment(2, 40, 120)}, "4@100"},
		{"a replica decides between them", 4, []Source{segment(1, 0, 100), segment(2, 40, 120), source(Replica, 1, 0, 4, 100, 200)}, "1@10 4@100"},
		{"a diverged replica", 4, []Source{source(Replica, 1, 0, 200)}, "4@100"},
		{"no batch to compare a replica with", NoBatch, []Source{source(Replica, 1, 0, 200)}, ""},
		{"a list that lags does not overrule the file", 4, []Source{segment(1, 0, 100), source(OwnFile, 1, 0, 4, 40, 200)}, "1@10 4@40"},
		{"a complete list does", 4, []Source{segment(1, 0, 20), segment(2, 20, 40), segment(4, 40, 100), source(OwnFile, 1, 0, 4, 40, 200)}, "1@10 2@20 4@40"},
	} {
		var entries []string
		for _, e := range Trace(10, epoch.Entry{Epoch: c.local, StartOffset: 100}, c.sources) {
			entries = append(entries, fmt.Sprintf("%d@%d", e.Epoch, e.StartOffset))
		}
		if got := strings.Join(entries, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
