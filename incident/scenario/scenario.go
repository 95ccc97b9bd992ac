package scenario

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// Rules is a table test. Each row has a sentence, a scenario, and the result that the sentence demands.
type Rules[T any] []struct {
	Rule, Scenario string
	Want           T
}

// Check judges each scenario, and compares the fields that result picks from the partition.
func (rules Rules[T]) Check(t *testing.T, opt incident.Options, result func(*model.Partition) T) {
	rules.CheckIncident(t, opt, func(t *testing.T, inc *incident.Incident) T { return result(Partition(t, inc)) })
}

// CheckIncident is Check for results that need more than the judged partition.
func (rules Rules[T]) CheckIncident(t *testing.T, opt incident.Options, result func(*testing.T, *incident.Incident) T) {
	for _, row := range rules {
		t.Run(row.Rule, func(t *testing.T) {
			if diff := cmp.Diff(row.Want, result(t, Open(t, row.Scenario, opt)), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("%s\n(-want +got):\n%s", row.Scenario, diff)
			}
		})
	}
}

// Open builds the inputs of a scenario in memory, and opens them for a comparison of the replicas.
func Open(t *testing.T, scenario string, opt incident.Options) *incident.Incident {
	t.Helper()
	opt.Compare = true
	b := build(t, scenario, &opt)
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, b.spec())), "case", logdir.Options{})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	if len(b.acks) > 0 {
		opt.Acks, err = commitment.ReadAcks(strings.NewReader(strings.Join(b.acks, "\n")), "acks", b.acksComplete)
		must(t, err)
	}
	for id, text := range b.serverLogs {
		file, err := serverlog.Read(t.Context(), "server.log", strings.NewReader(text), serverlog.Options{Broker: id})
		must(t, err)
		opt.ServerLogs = append(opt.ServerLogs, file)
	}
	inc := incident.Open(c, opt)
	if len(c.Errors)+len(inc.Errors) > 0 {
		t.Fatalf("the inputs could not be read: %v %v", c.Errors, inc.Errors)
	}
	return inc
}

// Dir writes the files of a scenario to a temporary directory, which it returns.
func Dir(t *testing.T, scenario string) string {
	t.Helper()
	return logtest.Dir(t, build(t, scenario, new(incident.Options)).spec())
}

// Partition judges t-0.
func Partition(t *testing.T, inc *incident.Incident) *model.Partition {
	t.Helper()
	for p := range inc.Partitions(t.Context()) {
		if p.Name == "t-0" {
			if len(p.Errors) > 0 {
				t.Fatalf("t-0 could not be judged: %v", p.Errors)
			}
			return p
		}
	}
	t.Fatal("the scenario has no replica")
	return nil
}

// IDs returns the ids of brokers.
func IDs(brokers []model.BrokerRef) (ids []int32) {
	for _, b := range brokers {
		ids = append(ids, b.ID)
	}
	return ids
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
