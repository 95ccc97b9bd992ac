package model

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Continues reports whether long is longer than short, and no leader epoch shows that they diverge.
func Continues(long, short *Copy) bool {
	return long.Log.LogEndOffset > short.Log.LogEndOffset && !short.Log.DivergesFrom(long.Log)
}

// MostRecent returns the longest of the copies that followed the latest leader, or nil if there are no copies. A tie
// goes to the lowest broker id, so that the order of the inputs decides nothing. The copies must be readable.
func MostRecent(copies []*Copy) *Copy {
	if len(copies) == 0 {
		return nil
	}
	return slices.MaxFunc(copies, func(a, b *Copy) int {
		return cmp.Or(replica.CompareRecency(a.Log, b.Log), cmp.Compare(b.Broker.ID, a.Broker.ID), strings.Compare(b.Broker.Name, a.Broker.Name))
	})
}

// Longest returns the first copy with the highest log end offset. The list must not be empty.
func Longest(copies []*Copy) *Copy {
	return lists.MaxBy(copies, func(c *Copy) int64 { return c.Log.LogEndOffset })
}

// Fullest returns the most recent copy that has records. It has every committed record that the others have, unless
// retention or an unclean election removed it. An empty log comes last even if its broker led last, because it may
// have lost its records. A quick run counts only the records that it has read, so a copy whose records were collected
// wins over that count, and the choice stays the one that they were collected for. copies must be readable, and not empty.
func Fullest(copies []*Copy) *Copy {
	return slices.MaxFunc(copies, func(a, b *Copy) int {
		prefer := func(holds func(*replica.Log) bool) int {
			return cmp.Compare(BoolToInt(holds(a.Log)), BoolToInt(holds(b.Log)))
		}
		return cmp.Or(
			prefer(func(l *replica.Log) bool { return !l.Empty() }),
			replica.CompareRecency(a.Log, b.Log),
			prefer(isCollectedIntact),
			cmp.Compare(a.Log.Records, b.Log.Records))
	})
}

// isCollectedIntact reports whether a log is a bundle with all its records, and none of them is damaged.
func isCollectedIntact(l *replica.Log) bool {
	if !l.FromBundle() || l.Lacks(l.LogStartOffset, l.LogEndOffset, bundle.Records) != nil {
		return false
	}
	return !slices.ContainsFunc(l.Damage(true), func(a anomaly.Anomaly) bool { return a.From < min(a.To, l.LogEndOffset) })
}
