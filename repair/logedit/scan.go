package logedit

import (
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// scan reads the log once and decides which bytes to keep.
func (s *editor) scan() {
	n := len(s.log.Segments)
	s.tail, s.scanned = make([]int64, n), make([]int64, n)
	for i := range n {
		s.tail[i] = s.size(i)
	}
	for _, a := range s.log.Anomalies.Kept {
		if a.Kind == anomaly.ZeroTail || a.Kind == anomaly.TornTail {
			s.tail[a.Segment] = min(s.tail[a.Segment], a.Position)
		}
		if a.Kind == anomaly.TxnDataWithoutMarker {
			s.markers = append(s.markers, a.To-1)
		}
	}
	slices.Sort(s.markers)
	for b := range s.log.Plausible() {
		if s.addBatch(&b); s.TooDamaged {
			return
		}
	}
	s.closeHole(n, nil)
}

func (s *editor) size(segment int) int64 { return max(s.log.Segments[segment].Log.Size, 0) }

// addBatch classifies the next block as cut, damaged or kept.
func (s *editor) addBatch(b *placement.Batch) {
	switch at := placement.PlaceOf(&b.Block); {
	case b.Base >= s.CutAt && b.Flaws&block.Unreadable == 0:
		if !s.Truncated {
			s.Truncated, s.cut.From = true, b.Base
		}
		s.cut.To = max(s.cut.To, b.Next())
		s.cutRecords += int64(max(b.Records, 0))
	case b.Class != placement.Usable:
		s.addUnusable(b)
	case s.undecodable[at]: // a consumer cannot get past this batch, so it counts as damage
		h := s.openHole(b.Segment, b.Position)
		h.lost, h.records, h.blocks = true, -1, h.blocks+1
		h.To, h.Undecodable = max(h.To, b.Next()), append(h.Undecodable, b.Block)
	default:
		s.closeHole(b.Segment, &b.Block)
		s.keepBatch(&b.Block, s.trackEpoch(&b.Block))
	}
}

// trackEpoch groups consecutive batches with a suspect epoch into a hole. It returns that hole, or nil if the epoch of
// b is not suspect.
func (s *editor) trackEpoch(b *block.Block) *hole {
	h := s.lastHole()
	open := h != nil && h.kind == suspectEpoch && h.Next == nil
	if b.Flaws&block.SuspectEpoch == 0 {
		if open {
			h.Next = b
		}
		return nil
	}
	if !open {
		h = newHole(suspectEpoch, s.last, placement.PlaceOf(b), b.Base, b.Base)
		s.addHole(h)
	}
	h.To, h.epoch, h.sum = b.Next(), max(h.epoch, b.WrittenEpoch), h.sum+b.CRC
	if !b.Control() {
		h.records += int64(max(b.Records, 0))
	}
	return h
}

func (s *editor) lastHole() *hole {
	if len(s.holes) == 0 {
		return nil
	}
	return lists.Last(s.holes)
}

// keepBatch adds a batch to the bytes that stay. A stretch ends at every hole, so that a patch can go between.
func (s *editor) keepBatch(b *block.Block, suspect *hole) {
	h, e := s.lastHole(), placement.ExtentOf(b)
	if last := lists.LastOrNil(s.keep); last != nil && last.suspect == suspect && last.End() == e.Place && (h == nil || h.Place != e.Place) {
		last.Length += b.Length
	} else {
		s.keep = append(s.keep, stretch{e, b.Base, suspect})
	}
	if s.last, s.scanned[b.Segment] = b, e.End().Position; suspect == nil {
		s.Kept = s.Kept.Add(b.Epoch, b.Base, b.Next())
	}
}

// addUnusable adds a block to the open hole.
func (s *editor) addUnusable(b *placement.Batch) {
	h := s.openHole(b.Segment, b.Position)
	if b.Class == placement.Duplicate {
		if len(h.duplicates) == 0 {
			h.repeated.From = b.Base
		}
		h.duplicateBytes += b.Length
		h.repeated = replica.Span{From: min(h.repeated.From, b.Base), To: max(h.repeated.To, b.Next())}
		if len(h.duplicates) < maxDuplicates {
			h.duplicates = append(h.duplicates, b.Block)
		} else {
			h.moreDuplicates++
		}
		return
	}
	if b.Position >= s.tail[b.Segment] || s.isZeros(&b.Block) {
		return
	}
	h.lost, h.unproven = true, h.unproven || b.Class == placement.Unconfirmed
	h.blocks++
	if b.Flaws == block.BadCRC && len(h.Headers) < MaxHoles {
		h.Headers, h.sum = append(h.Headers, b.Block), h.sum+b.CRC
	}
	if b.Astray() || b.Flaws&(block.BadCRC|block.Unreadable) == 0 {
		h.intact = true
		h.claim(&b.Block)
	}
	if h.unproven || b.Records < 0 || b.Flaws&block.Unreadable != 0 {
		h.records = -1
	} else if h.records >= 0 {
		h.records += int64(b.Records)
	}
	h.To = max(h.To, b.Next())
}

// isZeros reports whether a block has only zero bytes.
func (s *editor) isZeros(b *block.Block) bool {
	return s.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.ZeroHole && a.Segment == b.Segment && a.Position <= b.Position && a.Position+a.Length >= b.Position+b.Length
	})
}

func (s *editor) openHole(seg int, pos int64) *hole {
	if s.pending == nil {
		s.pending = newHole(damagedBytes, s.last, placement.Place{Segment: seg, Position: pos}, s.keptEnd(), s.keptEnd())
	}
	return s.pending
}

// keptEnd returns the offset after the last batch that stays.
func (s *editor) keptEnd() int64 {
	if s.last != nil {
		return s.last.Next()
	}
	return s.localStart()
}

// closeHole ends the open hole before the batch next, which is nil at the end of the log. If no hole is open, it adds
// one for offsets that are missing there.
func (s *editor) closeHole(seg int, next *block.Block) {
	from := 0
	if s.last != nil {
		from = s.last.Segment
	}
	for i := from; i <= seg && i < len(s.scanned); i++ {
		end := s.size(i)
		if next != nil && i == seg {
			end = next.Position
		}
		if end > s.scanned[i] {
			if !s.Truncated {
				h := s.openHole(i, s.scanned[i])
				h.Bytes += end - s.scanned[i]
				h.junk = h.junk || next == nil && s.junkIn(i, s.scanned[i], end)
			}
			s.scanned[i] = end
		}
	}
	h := s.pending
	if h == nil && next != nil && s.last != nil && s.isMissing(s.last.Next(), next.Base) {
		h = newHole(missingOffsets, s.last, placement.ExtentOf(s.last).End(), s.keptEnd(), next.Base)
	}
	if h == nil && next != nil && s.lacksFirstBatches(next) {
		h = newHole(missingOffsets, nil, placement.Place{}, s.keptEnd(), next.Base)
	}
	if h == nil {
		if next != nil && next.Base > s.keptEnd() {
			s.lastGapEnd = next.Base
		}
		s.missingMarkers(next)
		return
	}
	s.pending = nil
	if next == nil && h.blocks == 1 && !h.intact && len(h.Undecodable) == 0 && lists.Last(s.tail) < s.size(len(s.tail)-1) {
		h.lost = false // this batch was only partly written, so it was never readable
	}
	if next != nil {
		h.Next, h.To = next, max(next.Base, h.From)
		hasZeros := !h.lost && h.Bytes > h.duplicateBytes
		if hasZeros && h.From < h.To && !s.preallocated(h) { // offsets are missing, so the zeros replaced records
			h.lost, h.records = true, -1
		}
	}
	s.addHole(h)
}

// lacksFirstBatches reports whether next is the first batch, and offsets above the log start are missing before it.
func (s *editor) lacksFirstBatches(next *block.Block) bool {
	if s.last != nil {
		return false
	}
	from := s.localStart()
	return from < s.log.Segments[0].BaseOffset || (next.Base > s.log.LogStartOffset && s.isMissing(from, next.Base))
}

// orphansIn returns the Orphans in [from, to).
func (s *editor) orphansIn(from, to int64) []int64 {
	i, _ := slices.BinarySearch(s.orphaned, from)
	j, _ := slices.BinarySearch(s.orphaned, to)
	return s.orphaned[i:max(i, j)]
}

// junkIn reports whether the bytes [from, to) of a segment hold anything but batches, zeros and a torn batch.
func (s *editor) junkIn(segment int, from, to int64) bool {
	kept := 0
	for _, a := range s.log.Anomalies.Kept {
		if a.Kind == anomaly.JunkBytes || a.Kind == anomaly.EmbeddedBatch {
			if kept++; a.Segment == segment && a.Position < to && a.Position+a.Length > from {
				return true
			}
		}
	}
	return kept < s.log.Anomalies.Counts[anomaly.JunkBytes]+s.log.Anomalies.Counts[anomaly.EmbeddedBatch]
}

// missingMarkers adds a hole for each abort marker that is missing right before next.
func (s *editor) missingMarkers(next *block.Block) {
	if next == nil || s.last == nil {
		return
	}
	for _, m := range s.markers {
		if m < s.last.Next() || m >= next.Base {
			continue
		}
		h := newHole(missingMarker, s.last, placement.ExtentOf(s.last).End(), m, m+1)
		h.Next = next
		s.addHole(h)
	}
}

func (s *editor) addHole(h *hole) {
	if h.kind == missingOffsets && len(s.holes) >= MaxHoles/2 { // half of the limit is reserved for damaged bytes
		s.gapsLeft = true
		return
	}
	if s.TooDamaged = len(s.holes) >= MaxHoles; !s.TooDamaged {
		s.holes = append(s.holes, h)
	}
}

// claim notes the offsets that the header of a batch has. Beyond MaxHoles ranges, the last one includes all others.
func (h *hole) claim(b *block.Block) {
	from := min(b.WrittenBase, math.MaxInt64-math.MaxInt32-1)
	s := replica.Span{From: from, To: from + min(max(b.WrittenSpan(), 1), math.MaxInt32)}
	last := lists.LastOrNil(h.claimed)
	if last != nil && (last.To == s.From || len(h.claimed) == MaxHoles) {
		*last = replica.Span{From: min(last.From, s.From), To: max(last.To, s.To)}
		return
	}
	h.claimed = append(h.claimed, s)
}
