package verdict

import (
	"testing"

	"kafsck/format/kraft"
)

func TestATimelineAnswersInAnyOrder(t *testing.T) {
	line := timeline{events: []kraft.BrokerEvent{
		{Kind: kraft.Registered, TimeMs: 10, Fenced: true},
		{Kind: kraft.Unfenced, TimeMs: 20},
		{Kind: kraft.Fenced, TimeMs: 30, Fenced: true},
		{Kind: kraft.Unfenced, TimeMs: 40},
		{Kind: kraft.Fenced, TimeMs: 50, Fenced: true},
	}}
	for _, c := range []struct {
		untilMs, sinceMs int64
		offline          bool
	}{{15, 0, true}, {30, 30, true}, {60, 50, true}, {45, 30, false}, {25, 0, false}, {50, 50, true}} {
		if sinceMs, offline := line.lastDowntime(c.untilMs); sinceMs != c.sinceMs || offline != c.offline {
			t.Errorf("until %d: offline since %d, and still: %t", c.untilMs, sinceMs, offline)
		}
	}
}
