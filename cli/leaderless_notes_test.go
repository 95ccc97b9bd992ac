package cli

import (
	"testing"

	"kafsck/internal/fixture"
)

func TestNotesSayWhyClientsGetNothing(t *testing.T) {
	root := fixture.Unpack(t, "new-folder")
	expectProse(t, "verdict", root+"/newid", 0, "had no leader .* waits for broker 1001")
	expectProse(t, "verdict", root+"/onedown", 0, `__consumer_offsets-\d had no leader .* waits for broker 2`)
	expectProse(t, "groups", root+"/onedown", 0, `group "billing-a" had no coordinator`)
	expectProse(t, "groups", root+"/stopped", 0, "!no coordinator")
	expectProse(t, "verdict", root+"/before", 0, "!no leader")
}

func TestNotesOnLeadersStayBesideALoss(t *testing.T) {
	disks := fixture.Unpack(t, "commits-lost/kafka-3.9/copies")
	expectProse(t, "verdict", disks, 3, `NO LEADER 4 partitions have no leader.* offline safe \(3 partitions\) .* waits for broker 4`)
	expectProse(t, "groups", disks, 3, `group "billing" could not read safe-0, safe-1 and safe-2, which had no leader`)
	expectProse(t, "groups --group legacy", disks, 1, "!could not read")
}
