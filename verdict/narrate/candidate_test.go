package narrate_test

import (
	"strings"
	"testing"

	"kafsck/incident/model"
	"kafsck/verdict/narrate"
)

// The offsets are those of brief-4 on broker 5 in the busy recording.
func TestRebuildAfterDivergence(t *testing.T) {
	f := model.FollowerFate{Copy: &model.Copy{}}
	f.Rebuild, f.To, f.State.LogEnd = true, 1680, 1731
	lines := narrate.Candidate(&model.Partition{}, &model.Candidacy{Followers: []model.FollowerFate{f}}, nil)
	if got, want := lines[len(lines)-1].Text, "diverges below the leader's log start offset 1680,"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
