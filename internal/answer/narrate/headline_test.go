package narrate

import (
	"strings"
	"testing"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
)

func TestWording(t *testing.T) {
	unproven := []incident.Loss{{Records: new(int64(5)), Committed: commitment.Unknown, HeldBy: []incident.BrokerRef{{ID: 1, Name: "1"}, {ID: 3, Name: "3"}}}}
	_, leaderless := PartitionHeadline(&incident.Partition{Ruling: incident.Ruling{Judged: true, Grounds: "(epoch 2, ISR [], ELR [1])"}})
	for _, c := range [][2]string{
		{CandidateLoses("t", unproven), "loses 5 records that may have been committed"},
		{heldAndApart(verdict.Total("t", unproven)), "; still on brokers 1 and 3"},
		{leaderless[strings.Index(leaderless, ". ")+2:], "The metadata shows no leader (epoch 2, ISR [], ELR [1])."},
		{GroupEffect(&incident.GroupLoss{Meets: incident.MeetsReset, Position: 3, LogEnd: 9}),
			"its offset 3 is below the log start offset, so it skips to the end or starts over, as auto.offset.reset decides"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
