package loss_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestANewFaultIsNotJoinedToAnOldElection(t *testing.T) {
	const healed = `
		create 1,2
		change isr=1
		leader 2 isr=2
		change isr=1,2
		wait
	`
	election := lost{5, notKnown, model.CauseUnclean, nil}
	scenario.Rules[[]lost]{
		{"A high watermark above all logs describes the log since the election", healed + `
			replica 1 e0:0..5 e1:5..20 ; hw 23
			replica 2 e0:0..5 e1:5..20 ; hw 23
			--stopped`,
			[]lost{election, {20, 23, model.CauseCrash, nil}}},
		{"Acknowledged records at the end belong to the crash", healed + `
			acked e1:18..23
			replica 1 e0:0..5 e1:5..20
			replica 2 e0:0..5 e1:5..20
			--stopped`,
			[]lost{election, {20, 23, model.CauseCrash, nil}}},
		{"Acknowledged records after a second election belong to that one", healed + `
			change isr=2
			acked e1:18..23
			leader 1 isr=1
			change isr=1,2
			replica 1 e0:0..5 e1:5..20 e2:20..30
			replica 2 e0:0..5 e1:5..20 e2:20..30`,
			[]lost{election, {20, 23, model.CauseUnclean, nil}}},
	}.Check(t, incident.Options{}, each(lostOf))
}
