package salvage_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/repair/plantest"
	"kafsck/repair/salvage"
)

func TestAMovedLogIsNoSource(t *testing.T) {
	t.Parallel()
	const name = "00000000000000000000.log"
	moved := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(moved, plantest.Draw(t, "0-9 10-19 20-29").Files["broker-1/t-0/"+name].Data, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, r := range []struct{ own, log, note string }{
		{"0-9 10-19 20-29", "0-9<1 10-19<1 20-29<1", ""},
		{"0-9 10-19! 20-29", "0-9<1 20-29<1", "backup has batches within offsets 10–19,"},
		{"0-9", "0-9<1", "backup has batches within offsets 10–29,"},
	} {
		disks := plantest.Draw(t, r.own)
		c := disks.Open(t).Case
		log := logdir.MovedLog{Partition: "t-0", Folder: "backup", Segments: map[int64]string{0: moved}}
		last := func(*logdir.Partition) (bundle.LastBatch, int64, error) { return bundle.LastBatch{End: 30}, 0, nil }
		if isAdded, err := c.AddMovedLog(c.Brokers[0], log, last); !isAdded {
			t.Fatal(err)
		}
		p, err := salvage.Salvage(t.Context(), incident.Open(c, incident.Options{Compare: true}), salvage.SalvageOptions{})
		if err != nil {
			t.Fatalf("%s: %v", r.own, err)
		}
		s := p.Salvaged.Partitions[0]
		notes := strings.Join(s.Notes, "\n")
		isNoted := strings.Contains(notes, r.note) && strings.Contains(notes, "backup") == (r.note != "")
		if got := disks.Result(p, s.Root); got != r.log || !isNoted {
			t.Errorf("%s: got %q with the notes %q", r.own, got, notes)
		}
	}
}
