package diagnosis

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/report/page"
)

func TestOnlyAPossibleLeaderIsOfferedForAgainst(t *testing.T) {
	const after = "replica 1 e0:0..5"
	scenario.Rules[bool]{
		{"The broker leads", "create 1,2\n" + after, true},
		{"Nothing says who leads", after, true},
		{"It follows", "create 2,1\n" + after, false},
		{"Nobody leads", "create 1,2\nstop 1 ; stop 2 ; leader none isr=1\n" + after, false},
	}.Check(t, incident.Options{}, func(p *model.Partition) bool {
		p.Changed = &model.ChangeRow{Changes: []model.Change{{Kind: model.ChangeTruncated, Brokers: []model.BrokerRef{p.Copies[0].Broker}, From: 5, To: 9}}}
		again := func(verb string, flags ...string) string { return verb + " " + strings.Join(flags, " ") }
		s := &sheet{paths: &page.Paths{Again: again, Moments: page.Moments{OnlyLater: "after"}}}
		var list changeList
		list.add(p.Name, p)
		list.placeIn(s, nil, false)
		offer := strings.Join(s.referral, "\n")
		if !strings.Contains(offer, "export --lost") {
			t.Errorf("got no export: %q", offer)
		}
		return strings.Contains(offer, "--against after")
	})
}
