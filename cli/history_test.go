package cli

import (
	"testing"

	"kafsck/internal/fixture"
)

// Every field of the lines of history stands in the JSON reference.
func TestHistoryFieldsAreDocumented(t *testing.T) {
	_, out, _ := kafsck("history", "--json", "--all", fixture.Unpack(t, "unclean-election/stage-b"))
	requireDocumented(t, out, "metadata-copy", "metadata-history", "leadership", "metadata-event", "unclean-election", "churn", "broker-history", "timeline", "note")
}
