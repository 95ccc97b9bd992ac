// Package cleaning says whether the log cleaner can explain that a compacted log lacks a record of another copy. A gap proves
// nothing there, so the keys decide. The cleaner can explain the absence in these cases:
//
//   - Some file of the log's history has a later committed record of that key. That includes .deleted files.
//   - The holder keeps the record only because it has missed a tombstone or a marker. Package missed finds those.
//   - The holder is from an earlier moment, and a tombstone that it has not seen can have expired since.
//
// The verdict, diff, the exports and the closing check all ask [Pair.Unexplained].
package cleaning

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Pair is a log of a partition, and a copy that has records which the log lacks.
type Pair struct {
	Partition   *model.Partition
	Log, Holder *model.Copy
	// Before is nil unless the holder is from other inputs, which were taken earlier. It is the partition in those.
	Before *model.Partition
	// AreReplicas is set if the question is whether two replicas differ. They still do if the holder has passed the later record
	// without getting it, because it then serves the older value.
	AreReplicas bool
}

// Unexplained takes what package diff has found the log to lack, and leaves out what the cleaner can explain. That package has
// already looked for later records in the two logs themselves. The error is a failed read.
func (x Pair) Unexplained(gone []diff.Gone) (rest []diff.Gone, err error) {
	latest := diff.SpansOf(lists.Filter(gone, isLatest))
	if len(latest) == 0 {
		return gone, nil
	}
	latest = spans.Without(spans.Merge(latest), x.holders().MissedRanges())
	if latest, err = x.unreplaced(latest); err != nil {
		return nil, err
	}
	for _, g := range gone {
		if !isLatest(g) {
			rest = append(rest, g)
			continue
		}
		for _, s := range spans.ClipSorted(latest, g.From, g.To) {
			g.From, g.To = s.From, s.To
			rest = append(rest, g)
		}
	}
	if len(latest) == 0 || !x.isHolderEarlier() {
		return rest, nil
	}
	return x.withoutUnseenTombstones(rest)
}

func isLatest(g diff.Gone) bool { return g.Reason == diff.Latest }

// holders returns the partition that has the holder.
func (x Pair) holders() *model.Partition {
	if x.Before != nil {
		return x.Before
	}
	return x.Partition
}

// unreplaced returns those of the holder's offsets whose key has no later record in any other file.
func (x Pair) unreplaced(offsets []replica.Span) ([]replica.Span, error) {
	if len(offsets) == 0 {
		return nil, nil
	}
	witnesses, unread := x.witnesses(offsets[0].From)
	rest, err := x.unreplacedBy(witnesses, offsets)
	if len(rest) > 0 && unread != nil {
		diff.NoteEstimate(x.Holder.Content(), unread)
	}
	return rest, err
}

func (x Pair) unreplacedBy(witnesses []diff.Witness, offsets []replica.Span) ([]replica.Span, error) {
	if len(witnesses) == 0 {
		return offsets, nil
	}
	// Their markers can end a transaction of another file.
	witnesses = append(witnesses, diff.Witness{Content: diff.Exact(x.Log.Content())}, diff.Witness{Content: diff.Exact(x.Holder.Content())})
	rest, err := diff.Unreplaced(diff.Exact(x.Holder.Content()), offsets, witnesses)
	if bundle.IsMissing(err) { // what was not read explains nothing
		return offsets, nil
	}
	return rest, err
}

// witnesses returns the other copies that have records of the log's history from an offset on. unread is set if a bundle
// lacks the hashes of .deleted files, which are where the cleaner leaves the records that it has just removed.
func (x Pair) witnesses(from int64) (list []diff.Witness, unread *bundle.Missing) {
	copies := x.Partition.Copies
	if x.Before != nil {
		copies = slices.Concat(copies, x.Before.Copies)
	}
	seen := []*replica.Log{x.Log.Log, x.Holder.Log}
	for _, c := range copies {
		hasRecords := c.Readable() && c.State != replica.Cleaned && !c.Log.Empty()
		if !hasRecords || !x.Log.IsRelatedTo(c) || slices.ContainsFunc(seen, c.Log.SameBlocks) {
			continue
		}
		seen = append(seen, c.Log)
		shared := spans.Clip(sharedOffsets(x.Log, c, from), from, math.MaxInt64)
		if x.AreReplicas && c.Broker != x.Holder.Broker {
			shared = spans.Clip(shared, x.Holder.Log.LogEndOffset, math.MaxInt64)
		}
		if len(shared) == 0 {
			continue
		}
		if lack := c.Log.Lacks(shared[0].From, lists.Last(shared).To, bundle.Hashes); lack == nil {
			list = append(list, diff.Witness{Content: diff.Exact(c.Content()), In: shared})
		} else if c.State == replica.Deleted {
			unread = lack
		}
	}
	return list, unread
}

// sharedOffsets returns the offsets at which a copy has the history of a log. The .deleted files of one directory can be from
// several forks, so each epoch is judged by itself.
func sharedOffsets(log, c *model.Copy, from int64) (shared []replica.Span) {
	for _, r := range c.Log.Lineage {
		s := replica.Span{From: max(r.From, from), To: min(r.To, model.StartOrLogEnd(log, r.Epoch+1))}
		if s.From < s.To && sharesHistoryAt(log, c, s.From) {
			shared = append(shared, s)
		}
	}
	watermark := c.Log.HighWatermark
	continuesLog := watermark != nil && !c.Log.DivergesFrom(log.Log) && !log.Log.DivergesFrom(c.Log)
	if end := log.Log.LogEndOffset; continuesLog && end < *watermark { // a follower can have fetched its gaps from this replica
		shared = append(shared, replica.Span{From: end, To: *watermark})
	}
	return spans.Merge(shared)
}

// sharesHistoryAt reports whether a log follows the holder's history at an offset that it lacks. A replica that has fetched a
// cleaned log lists each epoch only from its first remaining batch on, so the next batch can show that too.
func sharesHistoryAt(log, holder *model.Copy, offset int64) bool {
	written := holder.EpochAt(offset)
	if log.EpochAt(offset) == written {
		return true
	}
	next, found := lists.Find(log.Log.Lineage, func(r epoch.Range) bool { return r.To > offset })
	if !found || next.Epoch < 0 || offset < log.Log.Segments[0].BaseOffset { // the cleaner keeps the name of the first segment
		return false
	}
	return next.Epoch == written || next.Epoch == holder.Log.Epochs().At(next.From)
}
