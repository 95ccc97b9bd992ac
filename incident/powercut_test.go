package incident_test

import (
	"testing"
	"testing/fstest"
	"time"

	"kafsck/incident"
	"kafsck/internal/fixture"
)

// A power cut that removes only seconds leaves files much like those of a copy of running brokers.
func TestShortPowerCutIsACrash(t *testing.T) {
	recorded := below(fixture.Tree(t, "short-power-cut"), "copies")
	copied := fstest.MapFS{}
	for name, f := range recorded {
		copied[name] = &fstest.MapFile{Data: f.Data, Mode: f.Mode, ModTime: f.ModTime.Truncate(time.Hour).Add(2 * time.Hour)}
	}
	snapshot := below(fixture.Tree(t, "busy"), "healthy-frozen") // also what a power cut leaves that cuts nothing
	for name, c := range map[string]struct {
		tree           fstest.MapFS
		stopped, crash bool
	}{
		"with file times":         {recorded, false, true},
		"without file times":      {copied, false, true},
		"a snapshot":              {snapshot, false, false},
		"the same, known as down": {snapshot, true, true},
	} {
		opt := incident.Options{Stopped: c.stopped, Match: func(topic string, partition int32) bool { return topic == "orders" && partition == 0 }}
		if got := stories(t, opt, c.tree)["orders-0"].PendingCrash() != nil; got != c.crash {
			t.Errorf("%s: crash %t, want %t", name, got, c.crash)
		}
	}
}
