package replica

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// byteAnomalies concern only the bytes at their own position. Others, such as a producer's epoch that goes back,
// show only to a reader that has seen the earlier batches too.
var byteAnomalies = []anomaly.Kind{anomaly.BadChecksum, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.ZeroTail, anomaly.TornTail}

// harmlessAnomalies do not affect how a broker loads the batches.
var harmlessAnomalies = []anomaly.Kind{anomaly.Gap, anomaly.SegmentGap, anomaly.FutureTimestamp, anomaly.IndexMissing, anomaly.TimeIndexMissing}

// SkippableRanges returns the bytes that a prediction of the broker's start need not read. After a quick read, these
// are the ranges that it skipped. After a full read, they are long runs of batches that it found intact, within one
// leader epoch, and apart from the offsets that a start looks up.
func (l *Log) SkippableRanges() (ranges []logdir.UnreadRange) {
	if len(l.Unread) > 0 || !l.Ascending || len(l.ShortRuns) > 0 {
		return l.Unread
	}
	firstDamage := map[int]int64{} // by segment
	for _, a := range l.Anomalies.Kept {
		if a.File != nil || slices.Contains(harmlessAnomalies, a.Kind) {
			continue
		}
		if !slices.Contains(byteAnomalies, a.Kind) {
			return nil
		}
		if first, found := firstDamage[a.Segment]; !found || a.Position < first {
			firstDamage[a.Segment] = a.Position
		}
	}
	lookedUp := l.offsetsOfStart()
	windows := l.Fingerprint.windows
	// Each range has an intact window on both sides, so that the load sees how every segment begins and ends.
	for i := 1; i+2 < len(windows); i++ {
		before := &windows[i-1]
		w := &windows[i]
		next := &windows[i+1]
		end := &windows[i+2]
		damage, damaged := firstDamage[w.segment]
		intact := !damaged || end.position <= damage
		regular := before.segment == end.segment && w.prevEpoch == end.prevEpoch
		nearest, _ := slices.BinarySearch(lookedUp, w.prevNext)
		needed := nearest < len(lookedUp) && lookedUp[nearest] < end.prevNext
		if !intact || !regular || needed {
			continue
		}
		last := lists.LastOrNil(ranges)
		if last == nil || last.To != w.prevNext {
			ranges = append(ranges, logdir.UnreadRange{Segment: w.segment, File: l.Segments[w.segment].Log.Name, Position: w.position, From: w.prevNext, Epoch: w.prevEpoch})
			last = lists.LastOrNil(ranges)
		}
		last.Length = next.position - last.Position
		last.To = next.prevNext
	}
	return ranges
}

// offsetsOfStart returns the offsets that a starting broker may look up in the log, in ascending order.
func (l *Log) offsetsOfStart() []int64 {
	offsets := []int64{l.LogStartOffset}
	for _, offset := range []*int64{l.HighWatermark, l.RecoveryPoint} {
		if offset != nil {
			offsets = append(offsets, *offset)
		}
	}
	for _, f := range l.watchedLog().Snapshots() {
		offsets = append(offsets, f.BaseOffset)
	}
	slices.Sort(offsets)
	return offsets
}
