package export

import (
	"iter"
	"slices"
	"testing"
)

func TestMarksAtReusedOffsets(t *testing.T) {
	const shared = "topic t-0 ; segment 0 ; batch epoch=1 key=a ts=1000 ; "
	for name, c := range map[string]struct {
		newLog string
		want   []MarkKind
	}{
		"the new log is the later fork":   {"batch epoch=1 key=b ts=9000", []MarkKind{Absent, Superseded}},
		"the new log is the earlier fork": {"batch epoch=1 key=b ts=1500", []MarkKind{Absent, Absent}},
	} {
		fsys := built(t, "broker 1 ; "+shared+"batch epoch=1 key=a ts=2000 ; batch epoch=1 key=b ts=3000\nbroker 2 ; "+shared+c.newLog)
		old := &Source{Log: logOf(t, fsys, 1, "t-0"), From: 1, To: 3}
		lost := func() iter.Seq2[*Record, error] { return old.Records(t.Context()) }
		var got []MarkKind
		for r, err := range Compare(t.Context(), lost, (&Source{Log: logOf(t, fsys, 2, "t-0")}).Everything()) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, r.Lost.Mark.Kind)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
