package repair_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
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

// Broker 3 runs, and has a damaged batch in another topic.
func TestAPlanThatExtendsSparesNoBroker(t *testing.T) {
	t.Parallel()
	const history = `
		create 1,2
		fence 1 ; change isr=2 elr=1 ; fence 2 ; leader none elr=1,2
		--stopped
		replica 1 e0:0..%d ; tail zeros=20
		replica 2 e0:0..10
		replica 3 ; topic u-0 ; segment 0 ; batch ; batch ; batch ; damage batch=1 field=baseoffset flip=20`
	for end, extends := range map[int]bool{6: true, 10: false} {
		inc := scenario.Open(t, fmt.Sprintf(history, end), incident.Options{})
		for p := range inc.Case.AllPartitions() {
			p.LogDir.Live = p.LogDir.Broker.ID == 3
		}
		_, err := repair.Build(t.Context(), inc, repair.BuildOptions{SpareRunning: true})
		if extends && !strings.Contains(fmt.Sprint(err), "broker-3: a running broker") || !extends && err != nil {
			t.Errorf("if broker 1 ends at %d, the error is %v", end, err)
		}
	}
}
