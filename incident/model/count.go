package model

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/replica"
)

// CountRecords counts a copy's data records in a range of offsets by reading its batch headers. Transaction markers
// and damaged batches do not count.
func CountRecords(c *Copy, s replica.Span) (int64, error) {
	var n int64
	for b, err := range c.Blocks(s.From, s.To) {
		if err != nil {
			return 0, err
		}
		if !b.Whole() || b.Control() {
			continue
		}
		k, err := diff.CountRecords(c.Content(), &b, max(b.Base, s.From), min(b.Next(), s.To))
		if err != nil {
			return 0, err
		}
		n += k
	}
	return n, nil
}

// EstimateRecords is like CountRecords, for ranges that may be as large as the log. It never reads what a quick run has
// skipped, and does not fail where a bundle lacks the batch headers. In both cases it counts one record per offset and
// sets exact to false.
func EstimateRecords(c *Copy, s replica.Span) (n int64, exact bool, err error) {
	l := c.Log
	// The first pass has counted the entire log, except for messages of formats 0 and 1.
	if l.HasLegacy || len(l.Segments) == 0 || s.From > max(l.LogStartOffset, l.Segments[0].BaseOffset) || s.To < l.LogEndOffset {
		return countOrOffsets(c, s)
	}
	n = l.Records
	for _, u := range l.Unread {
		n += u.To - u.From
	}
	deleted, exact, err := countOrOffsets(c, replica.Span{From: l.Segments[0].BaseOffset, To: s.From})
	return max(n-deleted, 0), exact && len(l.Unread) == 0, err
}

func countOrOffsets(c *Copy, s replica.Span) (n int64, exact bool, err error) {
	if s.To <= s.From {
		return 0, true, nil
	}
	lacksHeaders := c.Log.Lacks(s.From, s.To, bundle.Batches) != nil
	if lacksHeaders || slices.ContainsFunc(c.Log.Unread, func(u logdir.UnreadRange) bool { return u.From < s.To && s.From < u.To }) {
		return s.To - s.From, false, nil
	}
	n, err = CountRecords(c, s)
	if bundle.IsMissing(err) {
		return s.To - s.From, false, nil
	}
	return n, err == nil, err
}
