package epoch

import (
	"slices"
	"testing"
)

// entriesOf takes pairs of an epoch and an offset.
func entriesOf(numbers ...int64) (list Cache) {
	for pair := range slices.Chunk(numbers, 2) {
		list = append(list, Entry{Epoch: int32(pair[0]), StartOffset: pair[1]})
	}
	return list
}

// batches takes triples of an epoch, a first offset and an end.
func batches(numbers ...int64) (list Lineage) {
	for triple := range slices.Chunk(numbers, 3) {
		list = list.Add(int32(triple[0]), triple[1], triple[2])
	}
	return list
}

func TestCorrect(t *testing.T) {
	usual := batches(0, 0, 10, 3, 10, 20)
	repaired := entriesOf(0, 0, 3, 10)
	for _, row := range []struct {
		rule       string
		batches    Lineage
		file, want Cache
	}{
		{"A file that fits needs no correction", usual, repaired, nil},
		{"A leader may have written nothing", usual, entriesOf(0, 0, 3, 10, 5, 20), nil},
		{"An entry beyond the end of a short log stays", usual, entriesOf(0, 0, 3, 10, 5, 30), nil},
		{"A deletion cuts the first entry inside its epoch", usual, entriesOf(3, 15), nil},
		{"It can do so above the end after a power cut", usual, entriesOf(3, 25), nil},
		{"Remote segments have entries below the batches", batches(3, 10, 20), entriesOf(0, 0, 1, 4, 3, 8), nil},
		{"The cleaner can remove all batches of an epoch", batches(0, 0, 4, 3, 12, 20), entriesOf(0, 0, 1, 5, 3, 10), nil},
		{"Old releases keep an epoch without offsets", usual, entriesOf(0, 0, 2, 10, 3, 10), nil},
		{"Messages without epochs contradict nothing", batches(-1, 0, 20), entriesOf(0, 0, 3, 10), nil},
		{"An entry's own batch outweighs an epoch that goes backwards later", batches(0, 0, 10, 3, 10, 15, 1, 15, 20), repaired, nil},

		{"An epoch is too high", usual, entriesOf(0, 0, 7, 10), repaired},
		{"An epoch is too low", usual, entriesOf(0, 0, 2, 10), repaired},
		{"An entry begins too early", usual, entriesOf(0, 0, 3, 6), repaired},
		{"An entry begins too late", usual, entriesOf(0, 0, 3, 16), repaired},
		{"An entry lies beyond the end although its epoch has batches", usual, entriesOf(0, 0, 3, 90), repaired},
		{"A last entry starts inside an older epoch", usual, entriesOf(0, 0, 3, 10, 5, 15), repaired},
		{"An older epoch cannot begin at the end", usual, entriesOf(0, 0, 3, 10, 1, 20), repaired},
		{"The first entry is replaced too", usual, entriesOf(8, 0, 3, 10), repaired},
		{"The other entries stay", usual, entriesOf(0, 0, 7, 10, 5, 30), entriesOf(0, 0, 3, 10, 5, 30)},
		{"Deleted epochs do not come back", batches(0, 0, 10, 3, 10, 20, 4, 20, 30), entriesOf(3, 15, 6, 20), entriesOf(3, 15, 4, 20)},
	} {
		if got := CorrectEntries(row.file, row.batches); !slices.Equal(got, row.want) {
			t.Errorf("%s: got %v, want %v", row.rule, got, row.want)
		}
	}
}
