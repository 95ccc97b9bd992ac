package cli

import (
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestNotesSayWhyClientsGetNothing(t *testing.T) {
	root := fixture.Unpack(t, "new-folder")
	expectProse(t, "verdict", root+"/newid", 0, "had no leader .* waits for broker 1001")
	expectProse(t, "verdict", root+"/onedown", 0, `__consumer_offsets-\d had no leader .* waits for broker 2`)
	expectProse(t, "groups", root+"/onedown", 0, `group "billing-a" had no coordinator`)
	expectProse(t, "groups", root+"/stopped", 0, "!no coordinator")
	expectProse(t, "verdict", root+"/before", 0, "!no leader")
}
