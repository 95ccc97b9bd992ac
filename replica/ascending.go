package replica

import (
	"context"
	"slices"

	"kafsck/logdir"
	"kafsck/logdir/logseek"
)

// Ascending divides the segments into lists whose offsets do not overlap. There is more than one only if a copy of a running
// broker has both the cleaner's output and an original. Nothing is read of a log that shows no sign of the cleaner.
func (s *Source) Ascending(ctx context.Context) (lists [][]*logdir.Segment) {
	mayOverlap := s.Partition.Cleaner().IsListed() || slices.ContainsFunc(s.Partition.Segments, (*logdir.Segment).HasSuffix)
	if !mayOverlap || !s.ownsDirectory() || s.Partition.Collected != nil {
		return [][]*logdir.Segment{s.Segments}
	}
	var ends []int64
	for i, seg := range s.Segments {
		at := slices.IndexFunc(ends, func(end int64) bool { return end <= seg.BaseOffset })
		if at < 0 {
			at = len(lists)
			lists, ends = append(lists, nil), append(ends, 0)
		}
		lists[at] = append(lists[at], seg)
		if i < len(s.Segments)-1 {
			summary, _ := logseek.Summarize(ctx, seg) // An end that is not known overlaps nothing.
			ends[at] = summary.End
		}
	}
	return lists
}
