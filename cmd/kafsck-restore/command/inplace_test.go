package command

import (
	"fmt"
	"testing"

	"kafsck/replica/visibility"
)

// The export is from before the start, and has the offsets 2 to 4 that the shortest replica lacked. The crashed leader
// then led on in the same epoch, so its epochs do not show where its old records end.
func TestALeaderThatKeptItsEpochHasReusedOffsets(t *testing.T) {
	for _, c := range []struct {
		name, saved string
		live        []string
		marker      bool // the first lost record is a marker
		from, want  int64
	}{
		{name: "it had the shortest log", saved: "all", live: []string{"x=1", "y=1", "z=1"}, from: 5, want: 2},
		{name: "it had one of the records", saved: "all", live: []string{"a=1", "y=1", "z=1"}, from: 5, want: 3},
		{name: "a new record has the offset of a marker", saved: "all", live: []string{"x=1"}, marker: true, from: 5, want: 2},
		{name: "the group had read more than any disk has", saved: "all", live: []string{"a=1", "b=1", "c=1", "x=1", "y=1"}, from: 7, want: 5},
		{name: "the export lacks some of the records", saved: "part", live: []string{"x=1", "y=1", "z=1"}, from: 5, want: 2},
		{name: "it had all that the group had read", saved: "all", live: []string{"a=1", "b=1", "c=1", "x=1"}, from: 5, want: 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMock(t)
			m.must(m.CreateTopic("orders", 1, nil))
			m.write("orders", "before=1", "before=2")
			m.write("orders", c.live...)
			m.commit("billing", c.from)
			lost := m.lose("orders", "a=1", "b=1", "c=1")
			if c.marker {
				lost[0].Control = true
				lost[0].State = visibility.Committed
			}
			if c.saved == "part" {
				lost = nil
			}
			m.save(lost, fmt.Sprintf(`{"type":"lost-partition","partition":"orders-0","topicId":%q,"crashEnd":5,`+
				`"ranges":[{"from":2,"to":5,"epochs":[0],"saved":%q}],`+
				`"groups":[{"group":"billing","kind":"consumer","fork":2,"epoch":1,"position":%d,"risk":"skips"}]}`,
				m.lose("orders", "a=1")[0].TopicID, c.saved, c.from))
			_, out := m.runUntil(t.Context(), "--execute", "--reset-groups")
			m.requirePosition("billing", c.want)
			if t.Failed() {
				t.Log(out)
			}
		})
	}
}
