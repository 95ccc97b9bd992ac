package opentxn_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"kafsck/format/internaltopic"
	"kafsck/incident/tails"
	"kafsck/internal/logtest"
	"kafsck/repair/opentxn"
	"kafsck/repair/plantest"
	"kafsck/replica/logread"
)

// state is a record of __transaction_state for producer 7, whose transactions write to t-0 and u-0. Its times are
// in milliseconds after logtest.T0, so they compare with the offsets of a drawing.
type state struct {
	status         internaltopic.TransactionStatus
	epoch          uint16
	start, updated uint64
}

// coordinatorLog draws __transaction_state-0, in version 0 of TransactionLogValue.
func coordinatorLog(states []state) string {
	be := binary.BigEndian
	drawing := " [topic __transaction_state-0 id=AF7bEvJ3TEm5wvFBX5mlPw] |0 epochs=0:0"
	for i, s := range states {
		value := be.AppendUint16(be.AppendUint64([]byte{0, 0}, 7), s.epoch)
		value = be.AppendUint32(append(be.AppendUint32(value, 60_000), byte(s.status)), 2)
		for _, topic := range "tu" {
			value = append(value, 0, 1, byte(topic), 0, 0, 0, 1, 0, 0, 0, 0)
		}
		value = be.AppendUint64(be.AppendUint64(value, logtest.T0+s.updated), logtest.T0+s.start)
		record := logtest.Record{Timestamp: int64(logtest.T0 + s.updated), Key: []byte("\x00\x00\x00\x02id"), Value: value}
		drawing += fmt.Sprintf(" [raw hex=%x]", logtest.Batch{BaseOffset: int64(i), Records: []logtest.Record{record}}.Encode())
	}
	return drawing
}

func TestOpenTransactionAfterCrash(t *testing.T) {
	t.Parallel()
	const (
		open                        = "0-9(txn,pid=7,pepoch=3)"
		other                       = " [topic u-0 id=BF7bEvJ3TEm5wvFBX5mlPw] "
		ongoing, committed, aborted = internaltopic.TransactionOngoing, internaltopic.TransactionPrepareCommit, internaltopic.TransactionPrepareAbort
	)
	for _, r := range []struct {
		name        string
		logs        string
		coordinator []state
		absent      bool   // a replica is not among the inputs
		outcome     string // of the open transaction of t-0
		writes      string
	}{
		{name: "A finished transaction needs nothing", logs: open + " 10(commit,pid=7,pepoch=3)"},
		{name: "A transaction that nothing knows hangs until the operator aborts it", logs: open, outcome: "unknown, by operator"},
		{name: "The coordinator ends a transaction that it has as ongoing", logs: open, coordinator: []state{{ongoing, 3, 0, 0}}, outcome: "unknown, by coordinator"},
		{name: "The plan writes a commit that the coordinator has recorded", logs: open, coordinator: []state{{ongoing, 3, 0, 0}, {committed, 4, 0, 20}},
			outcome: "committed, by plan", writes: "t-0: commit at 10 in producer epoch 4"},
		{name: "The plan writes an abort that the coordinator has recorded", logs: open, coordinator: []state{{ongoing, 3, 0, 0}, {aborted, 3, 0, 20}},
			outcome: "aborted, by plan", writes: "t-0: abort at 10 in producer epoch 3"},
		{name: "No marker is written while a replica is absent, because that replica may have other records there", logs: open, absent: true,
			coordinator: []state{{ongoing, 3, 0, 0}, {committed, 4, 0, 20}}, outcome: "committed, by coordinator"},
		{name: "A commit of another producer epoch proves nothing", logs: open, coordinator: []state{{ongoing, 4, 0, 0}, {committed, 4, 0, 20}}, outcome: "unknown, by operator"},
		{name: "If transactions share an epoch, a commit before the last record is that of an earlier one", logs: open,
			coordinator: []state{{ongoing, 3, 0, 0}, {committed, 3, 0, 5}, {internaltopic.TransactionCompleteCommit, 3, 0, 6}}, outcome: "unknown, by operator"},
		{name: "A marker in another partition proves the outcome if each transaction has its own epoch", logs: open + other + open + " 10(commit,pid=7,pepoch=4)",
			outcome: "committed, by plan", writes: "t-0: commit at 10 in producer epoch 4"},
		{name: "If transactions share an epoch, such a marker alone proves nothing", logs: open + other + open + " 10(commit,pid=7,pepoch=3)", outcome: "unknown, by operator"},
		{name: "It does if the coordinator shows that both belong to one transaction", logs: open + other + open + " 10(abort,pid=7,pepoch=3)",
			coordinator: []state{{ongoing, 3, 0, 0}}, outcome: "aborted, by plan", writes: "t-0: abort at 10 in producer epoch 3"},
		{name: "A coordinator that has lost only its own abort repeats it, if the plan cannot expire the id", absent: true,
			logs: open + other + open + " 10(abort,pid=7,pepoch=4)", coordinator: []state{{ongoing, 3, 0, 0}}, outcome: "aborted, by coordinator"},
		{name: "It does not end a transaction that was committed in the meantime", absent: true,
			logs: open + other + open + " 10(commit,pid=7,pepoch=4)", coordinator: []state{{ongoing, 3, 0, 0}}, outcome: "committed, by operator"},
		{name: "It does not end a committed transaction if it has a later one as ongoing", absent: true, logs: open, outcome: "committed, by operator",
			coordinator: []state{{ongoing, 3, 0, 0}, {committed, 3, 0, 20}, {internaltopic.TransactionCompleteCommit, 3, 0, 21}, {ongoing, 3, 30, 30}}},
		{name: "A commit in another partition holds against the later abort of a coordinator that had lost it", logs: open + other + open + " 10(commit,pid=7,pepoch=4)",
			coordinator: []state{{ongoing, 3, 0, 0}, {aborted, 4, 0, 60_000}}, outcome: "committed, by plan", writes: "t-0: commit at 10 in producer epoch 4"},
		{name: "A commit that only the brokers' clocks match keeps the records, but gets no marker", logs: open + " 10(commit,pid=7,pepoch=3) 11-40(txn,pid=7,pepoch=3)",
			coordinator: []state{{committed, 3, 0, 10}, {ongoing, 3, 11, 11}, {internaltopic.TransactionCompleteCommit, 3, 11, 20}}, outcome: "committed, by operator"},
		{name: "A transactional id is expired if the coordinator has lost its latest epoch", logs: open, coordinator: []state{{ongoing, 2, 0, 0}},
			outcome: "unknown, by operator", writes: "__transaction_state-0: tombstone for id at 1"},
	} {
		t.Run(r.name, func(t *testing.T) {
			inc := plantest.Draw(t, r.logs+coordinatorLog(r.coordinator)).Open(t)
			var resolver opentxn.Resolver
			for p := range inc.Partitions(t.Context()) {
				c := p.Copies[0]
				x := &tails.Extension{End: c.Log.LogEndOffset, Longest: c, Replicas: []tails.Replica{{Copy: c, From: c.Log.LogEndOffset}}}
				if r.absent {
					x.Absent = []int32{2}
				}
				resolver.Add(p, x)
			}
			result := resolver.Resolve(&logread.Reader{Ctx: t.Context()}, inc)
			var outcomes, writes []string
			for _, x := range result.Transactions {
				outcomes = append(outcomes, fmt.Sprintf("%s, by %s", x.Outcome, x.EndedBy))
			}
			for p, batches := range result.Batches {
				for _, b := range batches {
					text := fmt.Sprintf("tombstone for %s at %d", b.Expire, b.Offset)
					if m := b.Marker; m != nil {
						text = fmt.Sprintf("%s at %d in producer epoch %d", map[bool]string{true: "commit", false: "abort"}[m.Commit], b.Offset, m.ProducerEpoch)
					}
					writes = append(writes, p.Name+": "+text)
				}
			}
			if strings.Join(outcomes, "; ") != r.outcome || strings.Join(writes, "; ") != r.writes {
				t.Errorf("the outcome is %q, and the plan writes %q", outcomes, writes)
			}
		})
	}
}
