package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kafsck/internal/exit"
	"kafsck/records/export"
	"kafsck/replica/visibility"
)

func TestRecordsOfMissedTombstonesAreSentOnlyOnRequest(t *testing.T) {
	for flag, want := range map[string]string{"--send": "lost=1 deleted=1 aborted=1", "--give-up": "lost=1"} {
		t.Run(flag, func(t *testing.T) {
			m := newMock(t)
			m.topic("users", "cleanup.policy=compact")
			records := m.lose("users", "lost=1", "deleted=1", "aborted=1")
			records[1].Lost = &export.Lost{Committed: "unknown", Acknowledged: "unknown", Cause: export.CauseMissedTombstone, Mark: export.Mark{Kind: export.Absent, Offset: -1}}
			records[2].Lost = &export.Lost{Committed: "unknown", Acknowledged: "unknown", Cause: export.CauseMissedMarker, Mark: export.Mark{Kind: export.Absent, Offset: -1}}
			m.save(records)
			requireText(t, m.run(exit.Findings, "--execute"), "2 held back", "--send users")
			if got := m.texts("users"); got != "lost=1" {
				t.Fatalf("without a flag, the log has %q", got)
			}
			m.run(0, "--execute", flag, "users")
			if got := m.texts("users"); got != want {
				t.Errorf("with %s, the log has %q, want %q", flag, got, want)
			}
		})
	}
}

// Unlike a missed marker, this cause leaves the outcome of a transaction as it is.
func TestRecordsThatMayBeDeletedAreSentOnlyOnRequest(t *testing.T) {
	for flag, want := range map[string]string{"--send": "lost=1 deleted=1", "--give-up": "lost=1"} {
		t.Run(flag, func(t *testing.T) {
			m := newMock(t)
			m.topic("orders")
			records := m.lose("orders", "deleted=1", "open=1", "lost=1")
			for i := range 2 {
				records[i].Lost = &export.Lost{Committed: "yes", Acknowledged: "unknown", Cause: export.CauseMaybeDeleted, Mark: export.Mark{Kind: export.Absent, Offset: -1}}
			}
			records[1].Transactional = true
			records[1].State = visibility.Open
			m.save(records)
			requireText(t, m.run(exit.Findings, "--execute"), "1 held back", "--send orders")
			if got := m.texts("orders"); got != "lost=1" {
				t.Fatalf("without a flag, the log has %q", got)
			}
			m.run(0, "--execute", flag, "orders")
			if got := m.texts("orders"); got != want {
				t.Errorf("with %s, the log has %q, want %q", flag, got, want)
			}
		})
	}
}

func TestValuesWaitIfTheirTombstonesMayHaveExpired(t *testing.T) {
	const hour = 3_600_000
	for _, x := range []struct {
		name           string
		electedMsAgo   int64
		hasGap, isHeld bool
	}{
		{"an old loss and a gap", 2 * hour, true, true},
		{"no gap", 2 * hour, false, false},
		{"a prompt restore of old events", hour / 2, true, false},
	} {
		t.Run(x.name, func(t *testing.T) {
			m := newMock(t)
			m.topic("users", "cleanup.policy=compact", fmt.Sprint("delete.retention.ms=", hour))
			m.write("users", "new=1", "new=2")
			m.write("users", "last=1")
			if x.hasGap {
				m.Compact()
			}
			records := m.lose("users", "lost=1", "deleted=")
			records[0].Timestamp -= 9 * hour
			records[1].Timestamp -= 9 * hour
			records[1].Value = nil
			const line = `{"type":"lost-partition","partition":"users-0","topicId":%q,"records":2,"ranges":[{"from":%d,"to":%d,"epochs":[0],"election":{"epoch":1,"timeMs":%d},"saved":"all"}]}`
			m.save(records, fmt.Sprintf(line, records[0].TopicID, fork, fork+2, time.Now().UnixMilli()-x.electedMsAgo))
			if x.isHeld {
				requireText(t, m.run(exit.Findings, "--execute"), "1 held back", "--send users", "--give-up users")
				if got := m.texts("users"); !strings.HasSuffix(got, "last=1 deleted=") {
					t.Fatalf("only the tombstone may be sent, but the log has %q", got)
				}
				m.run(0, "--execute", "--send", "users")
			} else {
				m.run(0, "--execute")
			}
			if got := m.texts("users"); !strings.Contains(got, "lost=1") {
				t.Errorf("the log has %q", got)
			}
		})
	}
}
