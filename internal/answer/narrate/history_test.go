package narrate_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/answer/narrate"
)

func TestOutcomeNamesReelectionsWithUnknownLoss(t *testing.T) {
	same := incident.UncleanElection{SameLeader: true, Lost: incident.LostUnknown}
	other := incident.UncleanElection{Lost: incident.LostUnknown}
	for want, elections := range map[string][]incident.UncleanElection{
		"for 2 the loss cannot be determined":                                        {other, other},
		"for 2 the loss cannot be determined (1 of them re-elected the last leader)": {same, other},
		"for 2 the loss cannot be determined (they re-elected the last leader)":      {same, same},
	} {
		p := &incident.PartitionHistory{Topic: &clusterstate.Topic{}, Changes: make([]clusterstate.Change, 1), Unclean: elections}
		n := narrate.CountElections([]*incident.History{{Partitions: []*incident.PartitionHistory{p}}})
		if got := n.Outcome(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
