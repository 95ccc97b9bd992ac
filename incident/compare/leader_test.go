package compare_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/compare"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// An earlier copy has the id of its broker, but cannot lead.
func TestOnlyALiveHolderIsARivalOfAGuessedLeader(t *testing.T) {
	p := scenario.Partition(t, scenario.Open(t, "replica 1 e0:0..10 ; replica 2 e0:0..10", incident.Options{}))
	p.Ruling.Guess = true
	p.Ruling.LeaderCopy = p.Live()[0]
	rival := p.Live()[1].Ref()
	earlier := rival
	earlier.File = "broker-2.bak/t-0"
	p.Losses = []model.Loss{{Copies: []model.CopyRef{rival}}, {Copies: []model.CopyRef{earlier}}}
	compare.MarkGuessedLosses(p)
	if onRival, onEarlier := p.Losses[0].RestsOnGuess, p.Losses[1].RestsOnGuess; !onRival || onEarlier {
		t.Errorf("the loss rests on the guess: %v on the rival and %v on its earlier copy, want true and false", onRival, onEarlier)
	}
}
