package verdict

import (
	"slices"
	"testing"
)

func TestSafeSequence(t *testing.T) {
	ids := func(list ...int32) []int32 { return list }
	// Broker 1 has stopped first, and broker 3 last.
	onAll := contest{mayLead: ids(2, 3), harmful: ids(1, 2)}
	onFirstTwo := contest{mayLead: ids(2), harmful: ids(1)}
	for name, x := range map[string]struct {
		contested []contest
		voters    []int32
		want      []int32
	}{
		"each partition gets its last leader back": {[]contest{onAll, onFirstTwo}, nil, ids(3, 2, 1)},
		"no broker can be the first":               {[]contest{onAll, {mayLead: ids(2, 3), harmful: ids(3)}}, nil, nil},
		"one node alone has no quorum":             {[]contest{onAll, onFirstTwo}, ids(1, 2, 3), nil},
	} {
		r := Restart{}
		r.Stopped = BrokerRefs(1, 2, 3)
		r.contested = x.contested
		r.Voters = x.voters
		var got []int32
		for _, b := range r.safeSequence() {
			got = append(got, b.ID)
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s: got %v, want %v", name, got, x.want)
		}
	}
}
