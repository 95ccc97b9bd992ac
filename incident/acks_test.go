package incident_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/verdict"
)

// TestAcks gives the producers' own acknowledgement log too: losses of which the
// directories keep no trace come to light, as expected.json says.
func TestAcks(t *testing.T) {
	seen := 0
	for _, name := range fixture.Names {
		tree := fixture.Tree(t, name)
		var e struct {
			Stages map[string]struct {
				Partitions map[string]struct {
					WithAcks *struct {
						Losses []struct {
							From         int64  `json:"from"`
							To           int64  `json:"to"`
							Records      int64  `json:"records"`
							Committed    string `json:"committed"`
							Acknowledged string `json:"acknowledged"`
						} `json:"losses"`
					} `json:"withAcks"`
				} `json:"partitions"`
			} `json:"stages"`
		}
		if err := json.Unmarshal(tree["expected.json"].Data, &e); err != nil {
			t.Fatal(err)
		}
		for stage, s := range e.Stages {
			for part, w := range s.Partitions {
				if w.WithAcks == nil {
					continue
				}
				log, err := commitment.ReadAcks(bytes.NewReader(tree["acks.jsonl"].Data), "acks.jsonl", false)
				if err != nil {
					t.Fatal(err)
				}
				p := stories(t, incident.Options{Acks: log}, below(tree, stage))[part]
				var got []string
				for _, l := range p.Losses {
					got = append(got, fmt.Sprintf("[%s,%s) records %s committed %s acknowledged %s", deref(l.From), deref(l.To), deref(l.Records), l.Committed, l.Acknowledged))
				}
				for _, x := range w.WithAcks.Losses {
					seen++
					want := fmt.Sprintf("[%d,%d) records %d committed %s acknowledged %s", x.From, x.To, x.Records, x.Committed, x.Acknowledged)
					if !strings.Contains(strings.Join(got, "\n"), want) {
						t.Errorf("%s %s %s: missed %s among\n%s", name, stage, part, want, strings.Join(got, "\n"))
					}
				}
			}
		}
	}
	if seen < 3 {
		t.Errorf("only %d answers with acknowledgements were compared", seen)
	}
}

// TestLossesAreWhatProducersWereTold compares, for every recording that has an
// acknowledgement log, each copy loss graded yes or no with what the producers
// were told: a record told ok with acks=all is never called uncommitted.
func TestLossesAreWhatProducersWereTold(t *testing.T) {
	compared := 0
	for _, name := range fixture.Names {
		tree := fixture.Tree(t, name)
		if tree["acks.jsonl"] == nil {
			continue
		}
		log, err := commitment.ReadAcks(bytes.NewReader(tree["acks.jsonl"].Data), "acks.jsonl", true)
		if err != nil {
			t.Fatal(err)
		}
		for _, stage := range stages(t, tree) {
			plain := stories(t, incident.Options{}, below(tree, stage))
			for part, p := range stories(t, incident.Options{Acks: log}, below(tree, stage)) {
				for _, l := range p.Losses {
					if l.Basis != "copy" {
						continue
					}
					compared++
					for _, w := range plain[part].Losses {
						if w.From == nil || w.To == nil || *w.From > *l.From || *w.To < *l.To {
							continue
						}
						if l.Acknowledged == commitment.AckedAll && w.Committed == commitment.No {
							t.Errorf("%s %s %s: acknowledged to acks=all, called not committed: %s", name, stage, part, lossLines([]model.Loss{w}, true))
						}
						if l.Acknowledged == commitment.AckedNo && w.Committed == commitment.Yes {
							t.Errorf("%s %s %s: acknowledged to nobody, called committed: %s", name, stage, part, lossLines([]model.Loss{w}, true))
						}
					}
				}
			}
		}
	}
	if compared < 10 {
		t.Errorf("only %d losses compared", compared)
	}
}

// Producers continue after a hot copy. An unclean election explains their later acknowledgements
// only while the log has not outgrown it.
func TestAcksPastTheEndAfterAnUncleanElection(t *testing.T) {
	for stage, wantLost := range map[string]bool{"name-order": false, "fork": true} {
		acks, err := commitment.ReadAcks(strings.NewReader(`{"topic":"ledger","partition":0,"offset":9000,"value":"v","acks":"all"}`), "acks.jsonl", false)
		if err != nil {
			t.Fatal(err)
		}
		inc := openCase(t, incident.Options{Compare: true, Acks: acks, Match: func(topic string, n int32) bool { return topic == "ledger" && n == 0 }}, hotStage(t, stage))
		for _, p := range inc.Clusters[0].Metadata.Partitions {
			p.Changes[0].Unclean = true
		}
		p := inc.One(t.Context(), inc.Refs()[0])
		if lost := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.From != nil && *l.From == 9000 }); lost != wantLost {
			t.Errorf("%s: offset 9000 lost: %v, want %v", stage, lost, wantLost)
		}
	}
}

// The acknowledgements of zookeeper-busy cover the whole run, and each copy only a part of it.
func TestAcksThatAreNewerThanTheCopies(t *testing.T) {
	t.Parallel()
	tree := fixture.Tree(t, "zookeeper-busy")
	var lines []string
	for line := range strings.Lines(string(tree["acks.jsonl"].Data)) {
		if strings.HasPrefix(line, `{"topic":"orders","partition":0,`) {
			lines = append(lines, line)
		}
	}
	join := func(files ...[]string) *commitment.AckLog {
		var logs []*commitment.AckLog
		for _, lines := range files {
			log, err := commitment.ReadAcks(strings.NewReader(strings.Join(lines, "")), "acks.jsonl", false)
			if err != nil {
				t.Fatal(err)
			}
			logs = append(logs, log)
		}
		return commitment.JoinAcks(logs, false)
	}
	const beforeElection = 1245 // the old leaders acknowledged offsets 0 to 1244, and the new one 651 to 886
	for _, c := range []struct {
		folders      string
		acks         *commitment.AckLog
		lost         int64
		undetermined bool
	}{
		{"healthy-frozen/broker-1", join(lines), 0, true},
		{"healthy-frozen/broker-1 healthy-frozen/broker-2 healthy-frozen/broker-3", join(lines), 0, true},
		{"incident/broker-2", join(lines), 0, true},
		{"incident/broker-3", join(lines), 0, true},
		{"incident/broker-1 incident/broker-2", join(lines), 594, false},
		{"healed/broker-1", join(lines), 594, false},
		{"healed/broker-1", join(lines[beforeElection:], lines[:beforeElection]), 594, false},
	} {
		disks := fstest.MapFS{}
		for folder := range strings.FieldsSeq(c.folders) {
			part(t, disks, "zookeeper-busy", folder+"/orders-0", folder+"/orders-0")
		}
		p := stories(t, incident.Options{Acks: c.acks}, disks)["orders-0"]
		if lost := verdict.Total(p.Topic, p.Losses).Lost(); lost.Records != c.lost || len(p.Undetermined) > 0 != c.undetermined {
			t.Errorf("%s with %s: lost %+v, undetermined %+v; want %d lost", c.folders, c.acks.Name, lost, p.Undetermined, c.lost)
		}
	}
}

// Compaction has removed records from this copy whose offsets a later leader used again.
func TestCompactedRecordsAreNotLostToALaterLeader(t *testing.T) {
	t.Parallel()
	acks, err := commitment.ReadAcks(bytes.NewReader(fixture.Tree(t, "zookeeper-busy")["acks.jsonl"].Data), "acks.jsonl", false)
	if err != nil {
		t.Fatal(err)
	}
	disk := fstest.MapFS{}
	part(t, disk, "zookeeper-busy", "incident/broker-2", "broker-2")
	for name, p := range stories(t, incident.Options{Acks: acks, Match: func(topic string, _ int32) bool { return topic == "state" }}, disk) {
		if len(p.Losses) > 0 || len(p.Undetermined) == 0 {
			t.Errorf("%s: lost %s, undetermined %+v", name, lossLines(p.Losses, true), p.Undetermined)
		}
	}
}
