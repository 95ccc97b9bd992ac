// Package remoteepochs finds the leader epochs of the part of a log that is only in remote storage.
//
// After an unclean election, the remote tier and the other replicas can have several histories for the same offsets.
// [Trace] therefore goes backwards from the log's first local batch. One leader wrote all batches of an epoch, so two
// logs that share an epoch also share everything before it.
//
//	remote segments   |-- 0 --|-- 0 --|-- 0 --|                  the last one is of an abandoned history
//	                          |-- 0 --+-- 2 --|-- 2 --|
//	local batches                                     |-- 2 --+-- 5 --|
//	result            0               2
package remoteepochs

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/lists"
)

// Kind says what a Source describes.
type Kind int

// The kinds of source.
const (
	Segment Kind = iota // a remote segment
	OwnFile             // the log's own leader-epoch-checkpoint
	Replica             // another replica
)

// Source has the epochs of the offsets from its first entry up to End, which is exclusive.
type Source struct {
	Kind   Kind
	Index  int // identifies the source for the caller
	Epochs epoch.Cache
	End    int64
	// SameHistory is set if something other than a common epoch shows that the source has this log's history.
	SameHistory bool
}

// Entry is an entry of leader-epoch-checkpoint. Source is nil if the local batches alone prove it.
type Entry struct {
	epoch.Entry
	Source *Source
}

// NoBatch stands for the epoch of the first local batch if there is none.
const NoBatch = math.MaxInt32

// Trace returns the entries from the log start up to first, which has the epoch and offset of the first local batch.
// They begin above start if the sources do not prove the earlier ones.
func Trace(start int64, first epoch.Entry, sources []Source) []Entry {
	var t tracer
	for s := range lists.Pointers(sources) {
		if s.Kind == Segment {
			t.segments = append(t.segments, s)
		} else {
			t.logs = append(t.logs, s)
		}
	}
	var found []Entry // newest first
	at := Entry{Entry: first}
	for at.StartOffset > start {
		earlier, ok := t.before(at)
		if !ok {
			break
		}
		if earlier.Epoch != at.Epoch {
			found = append(found, at)
		}
		at = earlier
	}
	if at.Epoch == 0 || at.StartOffset < start { // no epoch is below 0
		at.StartOffset = start
	}
	found = append(found, at)
	slices.Reverse(found)
	return lists.Without(found, func(e Entry) bool { return e.Epoch == NoBatch })
}

type tracer struct {
	segments, logs []*Source
}

// before returns the entry for the offset below at, from the best source that has it.
func (t *tracer) before(at Entry) (Entry, bool) {
	if e, ok := byCommonEpoch(t.segments, at.Entry); ok {
		return e, true
	}
	// Segments are uploaded in order, so a list that has reached this offset also has the ones below it. A list that has
	// not may be from a replica that lags, and have only an abandoned history here.
	isListed := at.Source != nil && at.Source.Kind == Segment
	candidates := t.segmentsBelow(at.Entry)
	for _, log := range t.logs {
		e, ok := byCommonEpoch([]*Source{log}, at.Entry)
		if !ok && at.Epoch == NoBatch && log.SameHistory {
			e, ok = log.entryBelow(at.StartOffset)
		}
		if !ok {
			continue
		}
		confirming, isConfirmed := lists.Find(candidates, func(c Entry) bool { return c.Epoch == e.Epoch })
		if isConfirmed {
			return confirming, true
		}
		// Without a local batch, nothing else shows that the file lacks its last entries.
		endsInNewerEpoch := at.Epoch == NoBatch && slices.ContainsFunc(candidates, func(c Entry) bool {
			return c.Epoch > e.Epoch && c.Source.End == at.StartOffset
		})
		isOverruled := (isListed && len(candidates) > 0) || endsInNewerEpoch
		if !isOverruled {
			return e, true
		}
	}
	return onlyHistory(candidates, at.StartOffset)
}

// byCommonEpoch returns the earliest start that a source has for the epoch of at. If that is at itself, it returns the
// preceding entry of that source.
func byCommonEpoch(sources []*Source, at epoch.Entry) (Entry, bool) {
	earliest := Entry{Entry: at}
	var preceding Entry
	for _, s := range sources {
		i := slices.IndexFunc(s.Epochs, func(e epoch.Entry) bool { return e.Epoch == at.Epoch })
		switch {
		case i >= 0 && s.Epochs[i].StartOffset < earliest.StartOffset:
			earliest = Entry{s.Epochs[i], s}
		case i > 0 && s.Epochs[i] == at:
			preceding = Entry{s.Epochs[i-1], s}
		}
	}
	if earliest.Source != nil {
		return earliest, true
	}
	return preceding, preceding.Source != nil
}

// entryBelow returns the source's entry for the last offset below end.
func (s *Source) entryBelow(end int64) (Entry, bool) {
	for _, e := range slices.Backward(s.Epochs) {
		if e.StartOffset < end {
			return Entry{e, s}, end <= s.End
		}
	}
	return Entry{}, false
}

// segmentsBelow returns the entries of older epochs that remote segments have for the offset below at.
func (t *tracer) segmentsBelow(at epoch.Entry) (candidates []Entry) {
	for _, s := range t.segments {
		e, ok := s.entryBelow(at.StartOffset)
		if ok && e.Epoch < at.Epoch {
			candidates = append(candidates, e)
		}
	}
	return candidates
}

// onlyHistory chooses among the segments that may precede an offset. If their epochs differ, one must be both the
// newest and the only one whose segment ends there.
func onlyHistory(candidates []Entry, offset int64) (Entry, bool) {
	if len(candidates) == 0 {
		return Entry{}, false
	}
	newest := lists.MaxBy(candidates, func(e Entry) int32 { return e.Epoch })
	isOlder := func(e Entry) bool { return e.Epoch < newest.Epoch }
	if !slices.ContainsFunc(candidates, isOlder) {
		return newest, true
	}
	adjacent := lists.Filter(candidates, func(e Entry) bool { return e.Source.End == offset })
	return newest, len(adjacent) > 0 && !slices.ContainsFunc(adjacent, isOlder)
}
