package incident_test

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/internal/fixture"
)

// Broker 2 led alone, and then broker 1 was elected uncleanly. Broker 1 has 7 records of resent and shifted that their
// producers had sent again to broker 2, at the same offsets and at later ones. Broker 2 had deleted 7 records of expired.
func TestSideInputsCountNoMoreThanTheDisksHeld(t *testing.T) {
	tree := fixture.Tree(t, "resent-tail")
	var side lawCase
	side.readSideInputs(t, "resent-tail", tree, "acks.jsonl")
	held := map[string]int64{"resent-0": 10, "shifted-0": 20, "expired-0": 13, "plain-0": 20}
	// Acknowledgements do not show that a record was deleted on purpose.
	withDeleted := maps.Clone(held)
	withDeleted["expired-0"] += 7
	excerpt := bytes.ReplaceAll(tree["server-2.log"].Data, []byte("Incremented"), nil)
	for _, c := range []struct {
		name, stage string
		opt         incident.Options
		want        map[string]int64
	}{
		{"the disks", "incident", incident.Options{}, held},
		{"the disks and the server log", "incident", incident.Options{ServerLogs: side.logs}, held},
		{"the disks and a server log without the deletion", "incident", incident.Options{ServerLogs: []*serverlog.File{serverLog(t, "excerpt", string(excerpt), 2)}}, held},
		{"the disks and the acknowledgements", "incident", incident.Options{Acks: side.acks}, held},
		{"the server log", "healed", incident.Options{ServerLogs: side.logs}, held},
		{"the acknowledgements", "healed", incident.Options{Acks: side.acks}, withDeleted},
	} {
		got := map[string]int64{}
		for name, p := range stories(t, c.opt, below(tree, c.stage)) {
			for _, l := range p.Losses {
				if l.Records == nil {
					t.Fatalf("%s, %s: %q", c.name, name, spansAndCauses(p.Losses))
				}
				got[name] += *l.Records
			}
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// The leader of plain-0 ends at 27, and the lost records reach to 42. It was serving when it was copied.
func TestAcknowledgementsThatGoOnAfterAnUncleanElection(t *testing.T) {
	for _, stage := range []string{"incident", "healed"} {
		tree := fixture.Tree(t, "resent-tail")
		acks := bytes.Clone(tree["acks.jsonl"].Data)
		for offset := 27; offset < 60; offset++ {
			acks = fmt.Appendf(acks, `{"topic":"plain","partition":0,"offset":%d,"value":"later-%[1]d","acks":"all"}`+"\n", offset)
		}
		log, err := commitment.ReadAcks(bytes.NewReader(acks), "acks.jsonl", false)
		if err != nil {
			t.Fatal(err)
		}
		p := stories(t, incident.Options{Acks: log}, below(tree, stage))["plain-0"]
		if got := spansAndCauses(p.Losses); !slices.Equal(got, []string{"22-42 20 unclean-election"}) || len(p.Undetermined) == 0 {
			t.Errorf("%s: losses %q, undetermined %v", stage, got, p.Undetermined)
		}
	}
}
