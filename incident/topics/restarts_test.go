package topics

import "testing"

// The leader has used the offsets from 10 on again.
func TestSkipAfterAShortRestart(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []int64 // the commits
		skip          Skip
		to            int64
	}{
		"it has not resumed":          {before: []int64{5, 15}, skip: WillSkip, to: 15},
		"it has continued":            {before: []int64{15}, after: []int64{20, 30}, skip: MayHaveSkipped, to: 20},
		"it was reset":                {before: []int64{15}, after: []int64{20, 10, 30}},
		"it had read no lost records": {before: []int64{10}, after: []int64{20}},
		"it came later":               {after: []int64{20}},
	} {
		var commits []Commit
		for phase, offsets := range [][]int64{c.before, c.after} {
			for _, offset := range offsets {
				var commit Commit
				commit.Offset = offset
				commit.AtMs = int64(phase) * 2000
				commits = append(commits, commit)
			}
		}
		var m Meeting
		shortRestart{offset: 10, timeMs: 1000}.addSkip(&m, commits)
		if m.Skip != c.skip || m.SkipTo != c.to {
			t.Errorf("%s: got %q up to %d, want %q up to %d", name, m.Skip, m.SkipTo, c.skip, c.to)
		}
	}
}
