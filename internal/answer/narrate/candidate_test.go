package narrate

import (
	"strings"
	"testing"

	"kafsck/incident"
)

// The offsets are those of brief-4 on broker 5 in the busy recording.
func TestRebuildAfterDivergence(t *testing.T) {
	f := &incident.FollowerFate{}
	f.Rebuild, f.To, f.State.LogEnd = true, 1680, 1731
	if got, want := followerProse(f), "diverges below the leader's log start offset 1680,"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
