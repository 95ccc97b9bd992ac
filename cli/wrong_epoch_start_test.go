package cli

import (
	"testing"

	"kafsck/internal/fixture"
)

func TestWrongEpochStartAddsNoLoss(t *testing.T) {
	disk := fixture.Unpack(t, "commits-lost/kafka-3.9/copies/broker-1")
	write(t, disk+"/orders-0/leader-epoch-checkpoint", "0\n2\n0 0\n1 7\n")
	requirePhrases(t, disk, "kafsck repair -n --topic orders .", "1@7 becomes 1@60", "384 committed records, at offsets 60–251 of orders-0")
}
