package narrate_test

import (
	"testing"

	"kafsck/format/kraft"
	"kafsck/incident/history"
	"kafsck/verdict/narrate"
)

func TestOutcomeNamesReelectionsWithUnknownLoss(t *testing.T) {
	same := history.UncleanElection{SameLeader: true, Lost: history.LostUnknown}
	other := history.UncleanElection{Lost: history.LostUnknown}
	for want, elections := range map[string][]history.UncleanElection{
		"for 2 the loss cannot be determined":                                        {other, other},
		"for 2 the loss cannot be determined (1 of them re-elected the last leader)": {same, other},
		"for 2 the loss cannot be determined (they re-elected the last leader)":      {same, same},
	} {
		p := &history.PartitionHistory{Topic: &kraft.Topic{}, Changes: make([]kraft.Change, 1), Unclean: elections}
		n := narrate.CountElections([]*history.History{{Partitions: []*history.PartitionHistory{p}}})
		if got := n.Outcome(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
