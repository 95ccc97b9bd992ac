package incident_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/incident/controller"
	"kafsck/internal/fixture"
)

// brokerStep is a broker event with what the controller knew when it happened.
type brokerStep struct {
	kraft.BrokerEvent
	broker int32
	clean  bool // the previous process had begun a controlled shutdown
}

// brokerBatches returns the broker events of a metadata log, grouped by the batch that wrote them.
func brokerBatches(m *kraft.Log) (batches [][]brokerStep) {
	var steps []brokerStep
	for id, b := range m.Brokers {
		for i, e := range b.Events {
			steps = append(steps, brokerStep{e, id, i > 0 && b.Events[i-1].InControlledShutdown})
		}
	}
	slices.SortFunc(steps, func(a, b brokerStep) int { return cmp.Compare(a.Offset, b.Offset) })
	for i, s := range steps {
		if i == 0 || s.TimeMs != steps[i-1].TimeMs {
			batches = append(batches, nil)
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], s)
	}
	return batches
}

func (s brokerStep) apply(p controller.Partition) controller.Partition {
	switch s.Kind {
	case kraft.Registered:
		return p.Register(s.broker, s.clean)
	case kraft.Fenced, kraft.ControlledShutdown:
		return p.Fence(s.broker)
	case kraft.Unfenced:
		return p.Unfence(s.broker)
	}
	return p
}

func stateText(p controller.Partition) string {
	return fmt.Sprint("leader ", p.Leader, " ISR ", slices.Sorted(slices.Values(p.ISR)), " ELR ", slices.Sorted(slices.Values(p.ELR)), " last known ", p.LastKnown)
}

// For every fencing, shutdown, registration and unfencing in the recordings, the model gives the
// leader, ISR, ELR and last known leader that Kafka's controller wrote.
func TestControllerModelReplaysRecordedMetadata(t *testing.T) {
	changed := 0
	for _, at := range [][2]string{
		{"recovery-power-loss", "power-restarted"}, {"recovery-unclean-election", "option-b"}, {"busy", "healed"},
		{"crashes", "combined-3.9/restarted"}, {"crashes", "separate-4.4/restarted"},
		{"crashes", "crashed-elr/up"}, {"crashes", "stopped-one-by-one-3.9"},
		{"divergence", "stage-c"}, {"unclean-three-replicas", "stage-b"}, {"kraft39-unclean-election", "stage-c"},
		{"below-hw-clean", "stage-c"}, {"epoch-history", "stage-c"},
	} {
		m := openCase(t, incident.Options{}, below(fixture.Tree(t, at[0]), at[1])).Clusters[0].Metadata
		var active []int32
		for _, batch := range brokerBatches(m) {
			first := batch[0]
			for id, p := range m.Partitions {
				before := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.TimeMs >= first.TimeMs })
				after := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.TimeMs > first.TimeMs })
				if before < 0 {
					before = len(p.Changes)
				}
				if after < 0 {
					after = len(p.Changes)
				}
				// A leader's report that a follower has caught up can share the millisecond.
				for after > max(before, 1) && !p.Changes[after-1].LeaderWritten && len(p.Changes[after-1].ISR) > len(p.Changes[after-2].ISR) {
					after--
				}
				topic := m.Topics[id.Topic]
				if before == 0 || first.FromSnapshot || topic.RemovedAt >= 0 {
					continue
				}
				rules := controller.RulesAt(clusterstate.FromKRaft(m, ""), first.Offset, topic.Name)
				unclean, _, set := m.Effective(first.Offset, topic.Name, -1, clusterstate.UncleanElection)
				rules.Unclean = unclean == "true" || !set && at[0] == "busy" // its controller has it in server.properties
				state := controller.At(&p.Changes[before-1], rules, active)
				for _, s := range batch {
					// A broker that leads nothing may stop at once, without a record.
					s.clean = s.clean || at[1] == "crashed-elr/up" && s.broker == 1
					state = s.apply(state)
				}
				if got, want := stateText(state), stateText(controller.At(&p.Changes[after-1], rules, nil)); got != want {
					t.Errorf("%v %s-%d, metadata offset %d (broker %d %s): %s, Kafka wrote %s", at, topic.Name, id.Partition, first.Offset, first.broker, first.Kind, got, want)
				}
				changed += min(after-before, 1)
			}
			for _, s := range batch {
				active = slices.DeleteFunc(active, func(b int32) bool { return b == s.broker })
				if !s.Fenced && !s.InControlledShutdown {
					active = append(active, s.broker)
				}
			}
		}
	}
	t.Logf("%d changes of partitions were replayed", changed)
	if changed < 500 {
		t.Errorf("only %d changes of partitions were replayed", changed)
	}
}
