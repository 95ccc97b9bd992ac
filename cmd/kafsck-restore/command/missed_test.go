package command

import (
	"testing"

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
