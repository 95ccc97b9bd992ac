package grep

import (
	"context"

	"kafsck/cli/dump"
	"kafsck/logdir"
	"kafsck/replica"
)

// chains numbers the segments of each directory so that those with one number and one suffix do not overlap. The cleaner
// leaves several generations of the same offsets, and only in different copies are their records merged.
type chains map[*logdir.Partition]map[string]int

func (c chains) of(ctx context.Context, f dump.LogFile) int {
	if f.Dir == nil || f.Dir.Collected != nil || len(f.Dir.Segments) < 2 {
		return 0
	}
	if c[f.Dir] == nil {
		c[f.Dir] = map[string]int{}
		logs, _ := replica.View(f.Dir) // The search reports what cannot be read.
		number := 0
		for _, l := range logs {
			for _, segments := range l.Ascending(ctx) {
				for _, s := range segments {
					c[f.Dir][s.Log.Name] = number
				}
				number++
			}
		}
	}
	return c[f.Dir][f.Content.Name]
}
