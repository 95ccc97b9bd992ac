package closing_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/verdict/closing"
)

func TestUndoneDeletions(t *testing.T) {
	const (
		topic    = "create 1,2\n"
		records  = " e0:0..4 e0:4..8\n"
		complete = topic + "replica 1" + records + "replica 2" + records
		deleted  = complete + "epochs 0:6 ; logstart 6\n"
	)
	for _, x := range []struct {
		rule, first, now string
		want             []closing.UndoneDeletion
	}{
		{"The leader lacks a deletion inside a segment", deleted, complete, []closing.UndoneDeletion{{Topic: "t", Broker: 1, To: 6}}},
		{"It has that deletion", deleted, topic + "replica 1" + records + "epochs 0:6 ; logstart 6", nil},
		{"Retention ran earlier on the other replica", topic + "replica 1" + records + "replica 2 e0:4..8 ; logstart 4", complete, nil},
		{"Newer records have those offsets", deleted, topic + "leader 1\nreplica 1 e1:0..8", nil},
	} {
		r := closing.Check(t.Context(), []*incident.Incident{open(t, x.first)}, open(t, x.now), options(t, ""))
		if !slices.Equal(r.Undone, x.want) {
			t.Errorf("%s: got %v, want %v", x.rule, r.Undone, x.want)
		}
	}
}

func TestARepeatedDeletionSparesWhatAnUncleanLeaderLacked(t *testing.T) {
	const (
		elected   = "create 2,1\nchange isr=2\nleader 1 isr=1\n"
		oldLeader = "replica 2 e0:0..4 e0:4..8 ; epochs 0:6 ; logstart 6\n"
		extended  = elected + "replica 1 e0:0..4 e0:4..8\n"
	)
	evidence := []*incident.Incident{open(t, elected+"replica 1 e0:0..4\n"+oldLeader), open(t, extended+oldLeader)}
	r := closing.Check(t.Context(), evidence, open(t, extended), options(t, ""))
	if want := []closing.UndoneDeletion{{Topic: "t", Broker: 1, To: 4}}; !slices.Equal(r.Undone, want) {
		t.Errorf("got %v, want %v", r.Undone, want)
	}
}
