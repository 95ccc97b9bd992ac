package match

import (
	"slices"
	"strings"
	"testing"
)

func TestReusedOffsets(t *testing.T) {
	lost := []rec{{text: "a=1", ms: 11}, {text: "a=2", ms: 12}, {text: "b=1", ms: 13}}
	live := func(offset int64, epoch int32, text string, ms int64) Live {
		return Live{Offset: fork + offset, Epoch: epoch, Body: body(text), Timestamp: ms, ProducerID: stranger}
	}
	sameSequence := live(0, 1, "a=1", 20)
	sameSequence.ProducerID = original
	sameSequence.Sequence = 50
	for name, c := range map[string]struct {
		live        []Live
		leaderEpoch int32
		want        string
	}{
		"a newer value at a lower offset":  {[]Live{live(0, 1, "b=2", 20)}, 2, "replaced missing superseded"},
		"a tombstone at the same offset":   {[]Live{live(2, 1, "b=", 20)}, 2, "replaced missing superseded"},
		"in a lower epoch":                 {[]Live{live(0, 0, "b=2", 20)}, 2, "replaced missing superseded"},
		"with the same timestamp":          {[]Live{live(0, 1, "b=2", 13)}, 2, "replaced missing superseded"},
		"below the export":                 {[]Live{live(-1, 1, "b=2", 20), live(0, 1, "z=1", 21)}, 2, "replaced missing superseded"},
		"the log ends below the export":    {[]Live{live(-2, 1, "b=2", 20)}, 1, "replaced missing superseded"},
		"an earlier value is set again":    {[]Live{live(0, 1, "a=1", 20)}, 2, "replaced superseded missing"},
		"the producer id is used again":    {[]Live{sameSequence}, 2, "replaced superseded missing"},
		"someone has sent a copy":          {[]Live{live(0, 1, "b=1", 13)}, 2, "replaced missing present"},
		"the live fork is the older one":   {[]Live{live(0, 1, "b=0", 5)}, 2, "replaced missing missing"},
		"the same millisecond before it":   {[]Live{live(-1, 1, "b=0", 13)}, 1, "replaced missing missing"},
		"event times before an election":   {[]Live{live(-1, 1, "b=0", 20)}, 2, "replaced missing missing"},
		"event times before a missing one": {[]Live{live(-1, 1, "b=0", 20), live(0, 1, "a=1", 11), live(3, 1, "z=1", 21)}, 1, "present missing missing"},
	} {
		p := replayLog(t, lost, nil, true, false)
		p.ObserveEnd(c.live[len(c.live)-1].Offset+1, c.leaderEpoch)
		for _, r := range c.live {
			p.Observe(&r)
		}
		p.Decide()
		var got []string
		for i := range p.Len() {
			outcome, _ := p.Outcome(i)
			got = append(got, string(outcome))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestOvertakenAtReusedOffset(t *testing.T) {
	lost := []rec{{text: "a=1", ms: 1}, {text: "b=1", ms: 2}}
	live := []rec{{text: "b=2", ms: 9, by: stranger, old: true}, {text: "b=1", ms: 2, by: writer, old: true}}
	if got, _ := replayLog(t, lost, live, true, false).Overtaken(); !slices.Equal(got, []Place{{Here, fork}}) {
		t.Errorf("the values to write again are %v", got)
	}
}
