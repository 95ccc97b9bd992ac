package inspect_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/scenario"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

func TestASnapshotThatIsBeingWrittenIsNoFault(t *testing.T) {
	const (
		log    = "broker 1 ; topic t-0 ; segment 0 ; batch ; segment 1 ; batch ; segment 2 ; epochs 0:0 ; hw 2"
		older  = " ; file 00000000000000000001.snapshot zeros=0"
		newest = " ; file 00000000000000000002.snapshot zeros=0"
		junk   = " ; file 00000000000000000002.snapshot text=junk"
	)
	for _, row := range []struct {
		rule, files         string
		isRunning, isRaised bool
	}{
		{"A running broker has just created the newest one", newest, true, false},
		{"A stopped one will not fill it", newest, false, true},
		{"An older one was not being written", older, true, true},
		{"The newest one does not hide that", older + newest, true, true},
		{"Wrong bytes are a fault", junk, true, true},
	} {
		c, err := logdir.Discover([]string{logtest.Dir(t, log+row.files)}, logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		c.LogDirs()[0].Live = row.isRunning
		p := scenario.Partition(t, incident.Open(c, incident.Options{Files: true, Compare: true}))
		isCorrupt := func(f finding.Finding) bool { return f.Code == finding.ProducerSnapshotCorrupt }
		if got := slices.ContainsFunc(p.Findings, isCorrupt); got != row.isRaised {
			t.Errorf("%s: raised: %v", row.rule, got)
		}
		c.Close()
	}
}
