package command

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"kafsck/internal/exit"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

const fromOneBroker = `{"type":"confirmation","arguments":["--bootstrap-server","kafka-1:9092","data"],"paths":1}`

// saveFromOneBroker writes an export of one lost range. fields are further ones of its partition, and rangeFields of that range.
func (m *mock) saveFromOneBroker(lost []*export.Record, fields, rangeFields string) {
	m.save(lost, fmt.Sprintf(`{"type":"lost-partition","partition":%q,"topicId":%q,"records":%d,"ranges":[{"from":%d,"to":%d,"epochs":[0],"grade":"yes","saved":"all"%s}],%s}`,
		lost[0].Partition, lost[0].TopicID, len(lost), fork, fork+len(lost), rangeFields, fields), fromOneBroker)
}

func inTransaction(r *export.Record, state visibility.TransactionState) {
	r.Transactional = true
	r.State = state
	r.ProducerID = 7
	r.ProducerEpoch = 0
}

func TestWithoutTheLeadersLogTransactionsWait(t *testing.T) {
	m := newMock(t)
	m.topic("t", "cleanup.policy=compact")
	lost := m.lose("t", "a=plain", "b=plain", "b=committed")
	inTransaction(lost[2], visibility.Committed)
	m.saveFromOneBroker(lost, `"withoutLeader":true`, "")
	out := m.run(exit.Findings, "--execute")
	if got := m.texts("t"); got != "a=plain" || !strings.Contains(out, "$ kafsck --saved "+m.export+" --known ") {
		t.Errorf("%s\n%s", got, out)
	}
	m.run(0, "--execute", "--send", "t")
	if got := m.texts("t"); got != "a=plain b=committed" {
		t.Error(got)
	}
}

func TestATransactionWithoutAProvedOutcomeNeedsAChoice(t *testing.T) {
	for flag, want := range map[string]string{"--send": "a=open", "--give-up": "a=plain"} {
		t.Run(flag, func(t *testing.T) {
			m := newMock(t)
			m.topic("t", "cleanup.policy=compact")
			lost := m.lose("t", "a=plain", "a=open", "b=aborted")
			inTransaction(lost[1], visibility.Open)
			inTransaction(lost[2], visibility.Open)
			m.saveFromOneBroker(lost, `"unproved":[{"producerId":7,"producerEpoch":0,"epoch":0,"from":3,"to":4}]`, "")
			m.run(exit.Findings, "--execute")
			if r := m.receipt().Partitions[0].Ranges[0]; r.Complete || r.Unproved != 1 || m.texts("t") != "" {
				t.Errorf("%+v", r)
			}
			m.run(0, "--execute", flag, "t")
			m.run(0, "--execute")
			if got := m.texts("t"); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestTheRestoreFindsTheGroupsOfOtherBrokers(t *testing.T) {
	for rangeFields, want := range map[string]int64{"": fork, `,"failoverTail":true`: 4} {
		t.Run(rangeFields, func(t *testing.T) {
			m := newMock(t)
			m.topic("orders")
			m.write("orders", "new=1", "new=2")
			m.commit("ahead", 4)
			m.commit("behind", 1)
			m.saveFromOneBroker(m.lose("orders", "a=1"), `"mayLackGroups":true`, rangeFields)
			m.run(0, "--execute")
			m.requirePosition("ahead", 4)
			m.run(0, "--execute", "--reset-groups")
			m.requirePosition("ahead", want)

			m.commit("ahead", 5)
			m.commit("behind", 5)
			m.run(0, "--execute", "--reset-groups")
			m.requirePosition("ahead", 5)
			m.requirePosition("behind", 5)
		})
	}
}

func TestEqualRecordsWithAFixedTimestampAreNoRetries(t *testing.T) {
	for _, row := range []struct {
		rule, lost, since string
		step              int64 // between two timestamps, in both logs
		held, present     int64
	}{
		{"heartbeats with one timestamp", "h=1 h=1 h=1", "h=1 h=1", 0, 2, 0},
		{"one that was lost only once", "h=1", "h=1 h=1", 0, 1, 0},
		{"a replay has a value that occurs once", "h=1 h=1 x=1", "h=1 h=1 x=1", 0, 0, 3},
		{"a clock does not come back", "h=1 h=1 h=1", "h=1 h=1", 1, 0, 2},
	} {
		t.Run(row.rule, func(t *testing.T) {
			m := newMock(t)
			m.topic("t")
			lost := m.lose("t", strings.Fields(row.lost)...)
			ms := lost[0].Timestamp
			for i, r := range lost {
				r.Timestamp = ms + row.step*int64(i)
			}
			producer := m.connect()
			for i, text := range strings.Fields(row.since) {
				key, value, _ := strings.Cut(text, "=")
				r := &kgo.Record{Topic: "t", Key: []byte(key), Value: []byte(value), Timestamp: time.UnixMilli(ms + row.step*int64(i))}
				m.must(producer.ProduceSync(context.Background(), r).FirstErr())
			}
			m.save(lost)
			code, out := m.runUntil(context.Background(), "--execute")
			if got := m.receipt().Partitions[0].Ranges[0].Outcomes; got[receipt.Held] != row.held || got[receipt.Present] != row.present || (code == 0) != (row.held == 0) {
				t.Fatalf("%v\n%s", got, out)
			}
			m.run(0, "--execute", "--send", "t")
			m.run(0, "--execute")
			if got, want := len(m.read("t", 0, fork)), len(lost)+len(strings.Fields(row.since))-int(row.present); got != want {
				t.Errorf("the log has %d records, want %d", got, want)
			}
		})
	}
}
