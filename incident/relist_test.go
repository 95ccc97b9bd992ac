package incident_test

import (
	"os"
	"path/filepath"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/logdir"
)

func TestFilesThatARunningBrokerReplacesAreListedAgain(t *testing.T) {
	var records int64
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	dir := filepath.Join(stage, "broker-2", "unclean-demo-0")
	// The cleaner is about to give its output the name of the original.
	log := filepath.Join(dir, "00000000000000000000.log")
	if err := os.Rename(log, log+".swap"); err != nil {
		t.Fatal(err)
	}
	c, err := logdir.Discover([]string{stage}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for p := range c.AllPartitions() {
		p.LogDir.Live = p.LogDir.Broker.ID == 2
	}
	inc := incident.Open(c, incident.Options{Compare: true})
	if err := os.Rename(log+".swap", log); err != nil {
		t.Fatal(err)
	}
	for p := range inc.Partitions(t.Context()) {
		if len(p.Errors) > 0 {
			t.Errorf("%s: %v", p.Name, p.Errors)
		}
		for _, l := range p.Losses {
			records += *l.Records
		}
	}
	if records != 100 {
		t.Errorf("%d records are lost, want 100", records)
	}
}
