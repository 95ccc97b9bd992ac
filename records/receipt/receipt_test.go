package receipt

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func sample() *Receipt {
	r := Range{Complete: true, Outcomes: map[Outcome]int64{Restored: 1000, Marker: 1},
		Loss: Loss{From: new(int64(10)), To: new(int64(1011)), Epochs: []int32{2}, Election: &Election{Epoch: 3, Leader: 1}, Saved: SavedAll}}
	for old := int64(10); old < 1011; old++ {
		if old != 500 {
			r.AddOffset(old, old+7)
		}
	}
	return &Receipt{Header: Header{ClusterID: "c"}, Doubts: []Doubt{{Group: "copier", Outputs: []string{"t"}, ToMs: 9}}, Partitions: []Partition{{Topic: "t", Number: 4, TopicID: "id", Ranges: []Range{r}}}}
}

func TestRoundTrip(t *testing.T) {
	want := sample()
	if diff := cmp.Diff([]Run{{10, 17, 490}, {501, 508, 510}}, want.Partitions[0].Ranges[0].Offsets); diff != "" {
		t.Error(diff)
	}
	var b bytes.Buffer
	if err := want.Write(&b); err != nil {
		t.Fatal(err)
	}
	text := b.String()
	got, err := Read(&b)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	for n := range len(text) - 1 {
		if _, err := Read(strings.NewReader(text[:n])); err == nil {
			t.Fatalf("the first %d of %d bytes passed as a receipt", n, len(text))
		}
	}
	for name, bad := range map[string]string{
		"two receipts": text + text,
		"newer":        strings.Replace(text, `"version":1`, `"version":2`, 1),
		"short run":    strings.Replace(text, `[10,17,490]`, `[10,17]`, 1),
		"line missing": strings.Replace(text, `"partitions":1`, `"partitions":2`, 1),
	} {
		if _, err := Read(strings.NewReader(bad)); err == nil || errors.Is(err, ErrNotReceipt) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Read(strings.NewReader(`{"type":"kafsck","schema":1,"version":"dev"}`)); !errors.Is(err, ErrNotReceipt) {
		t.Errorf("another kind of file: %v", err)
	}
}

// TestStoredReceipt reads a receipt that kafsck-restore wrote after a restore to a Kafka 4.4.0
// cluster. Users keep such files, so it must never be recorded again.
func TestStoredReceipt(t *testing.T) {
	stored, err := os.ReadFile("testdata/version-1.receipt")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Read(bytes.NewReader(stored))
	if err != nil {
		t.Fatal(err)
	}
	var inLog, withOffsets, resets int64
	for _, p := range r.Partitions {
		resets += int64(len(p.Resets))
		for _, x := range p.Ranges {
			if !x.Complete {
				t.Errorf("%s-%d is not complete", p.Topic, p.Number)
			}
			inLog += x.InLog()
			for _, run := range x.Offsets {
				withOffsets += run.Count
			}
		}
	}
	if inLog != 2058 || withOffsets != inLog || resets != 13 || r.ClusterID == "" {
		t.Errorf("cluster %q: %d records, %d with offsets, %d resets", r.ClusterID, inLog, withOffsets, resets)
	}
}
