package repair_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair"
)

// Broker 1 has crashed, and only the metadata show that broker 2 runs. Both logs end in a partly written batch.
func TestABrokerThatPreventsAnExtensionIsSpared(t *testing.T) {
	t.Parallel()
	root := fixture.Unpack(t, "unclean-election/stage-a")
	for broker, size := range map[string]int64{"broker-1": 2552, "broker-2": 39} {
		segment := filepath.Join(root, broker, "unclean-demo-0", "00000000000000000000.log")
		if err := os.Truncate(segment, size); err != nil {
			t.Fatal(err)
		}
	}
	copies, err := logdir.Discover([]string{root}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer copies.Close()
	for spares, want := range map[bool][]int32{false: {1, 2}, true: {1}} {
		inc := incident.Open(copies, incident.Options{Files: true, Compare: true})
		p, err := repair.Build(t.Context(), inc, repair.BuildOptions{SpareRunning: spares})
		if err != nil {
			t.Fatal(err)
		}
		var got []int32
		for _, a := range p.Actions {
			got = append(got, *p.Roots[a.Root].Broker)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with SpareRunning %v, the plan has actions on the brokers %v, want %v", spares, got, want)
		}
	}
}
