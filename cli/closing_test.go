package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// The copies are from before the old leader came back: __transaction_state has no leader in them, and a
// transaction is open. Neither may lead away from the restore, or keep the receipt from closing the incident.
func TestReceiptClosesAnIncidentWithoutATransactionCoordinator(t *testing.T) {
	root := fixture.Unpack(t, "commits-lost")
	for _, release := range []string{"kafka-4.4", "kafka-3.9"} {
		copies := filepath.Join(root, release, "copies")
		_, text, _ := kafsck("--no-outage", "--json", inFolder(t, copies))
		if !strings.Contains(text, `"kind":"save"`) || !strings.Contains(text, `"kind":"restore"`) {
			t.Errorf("%s: the verdict does not lead to the export:\n%s", release, text)
		}
		if code, text, _ := kafsck("--known", filepath.Join(root, release, "lost.jsonl.receipt"), copies); code != 0 {
			t.Errorf("%s: exit code %d with the receipt:\n%s", release, code, text)
		}
	}
}
