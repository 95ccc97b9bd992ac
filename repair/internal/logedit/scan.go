package logedit

import (
	"slices"

	"kafsck/internal/placement"
	"kafsck/replica"
)

// walk reads the log once and sorts its bytes into what stays and what does not.
func (s *surgery) walk() {
	n := len(s.log.Segments)
	s.keep, s.size, s.tail, s.at = make([][]stretch, n), make([]int64, n), make([]int64, n), make([]int64, n)
	for i, seg := range s.log.Segments {
		s.size[i] = max(seg.Log.Size, 0)
		s.tail[i] = s.size[i]
	}
	for _, a := range s.log.Anomalies.Kept {
		if a.Kind == replica.ZeroTail || a.Kind == replica.TornTail {
			s.tail[a.Segment] = min(s.tail[a.Segment], a.Position)
		}
		if a.Kind == replica.TxnDataWithoutMarker {
			s.markers = append(s.markers, a.To-1)
		}
	}
	slices.Sort(s.markers)
	for b := range s.log.Plausible() {
		if s.block(&b); s.TooDamaged {
			return
		}
	}
	s.close(n, nil)
}

// block sorts the next block into what is cut, what is damaged and what stays.
func (s *surgery) block(b *placement.Batch) {
	switch at := placement.PlaceOf(&b.Block); {
	case b.Base >= s.CutAt && b.Flaws&replica.Unreadable == 0:
		if !s.Truncated {
			s.Truncated, s.cut.From = true, b.Base
		}
		s.cut.To = max(s.cut.To, b.Next())
		s.cutRecords += int64(max(b.Records, 0))
	case b.Class != placement.Usable:
		s.flawed(b)
	case s.unread[at]: // no consumer gets past it
		h := s.open(b.Segment, b.Position)
		h.lost, h.records, h.blocks = true, -1, h.blocks+1
		h.To, h.Undecodable = max(h.To, b.Next()), append(h.Undecodable, b.Block)
	default:
		s.close(b.Segment, &b.Block)
		s.stay(&b.Block, s.trackEpoch(&b.Block))
	}
}

// trackEpoch groups consecutive batches with a suspect epoch into a hole, and returns b's, or nil.
func (s *surgery) trackEpoch(b *replica.Block) *hole {
	h := s.lastHole()
	open := h != nil && h.kind == suspectEpoch && h.Next == nil
	if b.Flaws&replica.SuspectEpoch == 0 {
		if open {
			h.Next = b
		}
		return nil
	}
	if !open {
		h = newHole(suspectEpoch, s.last, placement.PlaceOf(b), b.Base, b.Base)
		s.note(h)
	}
	h.To, h.epoch, h.sum = b.Next(), max(h.epoch, b.WrittenEpoch), h.sum+b.CRC
	if !b.Control() {
		h.records += int64(max(b.Records, 0))
	}
	return h
}

func (s *surgery) lastHole() *hole {
	if len(s.holes) == 0 {
		return nil
	}
	return s.holes[len(s.holes)-1]
}

// stay adds a batch to the bytes that stay. A stretch ends at every hole, so that a patch can go between.
func (s *surgery) stay(b *replica.Block, soft *hole) {
	list, h, e := s.keep[b.Segment], s.lastHole(), placement.ExtentOf(b)
	if k := len(list) - 1; k >= 0 && list[k].soft == soft && list[k].End() == e.Place && (h == nil || h.Place != e.Place) {
		list[k].Length += b.Length
	} else {
		s.keep[b.Segment] = append(list, stretch{e, soft})
	}
	if s.last, s.at[b.Segment] = b, e.End().Position; soft == nil {
		s.Kept = s.Kept.Add(b.Epoch, b.Base, b.Next())
	}
}

// flawed files a block that does not stay by itself.
func (s *surgery) flawed(b *placement.Batch) {
	h := s.open(b.Segment, b.Position)
	if b.Class == placement.Duplicate {
		if len(h.doubles) < maxDoubles {
			h.doubles = append(h.doubles, b.Block)
		} else {
			h.more++
		}
		return
	}
	if b.Position >= s.tail[b.Segment] || s.zeros(&b.Block) {
		return
	}
	h.lost, h.unproven = true, h.unproven || b.Class == placement.Unconfirmed
	h.blocks++
	if b.Flaws == replica.BadCRC && len(h.Headers) < MaxHoles {
		h.Headers, h.sum = append(h.Headers, b.Block), h.sum+b.CRC
	}
	h.intact = h.intact || b.Astray() || b.Flaws&(replica.BadCRC|replica.Unreadable) == 0
	if h.unproven || b.Records < 0 || b.Flaws&replica.Unreadable != 0 {
		h.records = -1
	} else if h.records >= 0 {
		h.records += int64(b.Records)
	}
	h.To = max(h.To, b.Next())
}

// zeros reports whether a stretch is nothing but zero bytes.
func (s *surgery) zeros(b *replica.Block) bool {
	return slices.ContainsFunc(s.log.Anomalies.Kept, func(a replica.Anomaly) bool {
		return a.Kind == replica.ZeroHole && a.Segment == b.Segment && a.Position <= b.Position && a.Position+a.Length >= b.Position+b.Length
	})
}

func (s *surgery) open(seg int, pos int64) *hole {
	if s.pending == nil {
		s.pending = newHole(damagedBytes, s.last, placement.Place{Segment: seg, Position: pos}, s.after(), s.after())
	}
	return s.pending
}

// after is the offset behind the last batch that stays.
func (s *surgery) after() int64 {
	if s.last != nil {
		return s.last.Next()
	}
	return s.log.Segments[0].BaseOffset
}

// close ends what is open before the next batch that stays, nil at the end of the log.
func (s *surgery) close(seg int, next *replica.Block) {
	from := 0
	if s.last != nil {
		from = s.last.Segment
	}
	for i := from; i <= seg && i < len(s.size); i++ {
		end := s.size[i]
		if next != nil && i == seg {
			end = next.Position
		}
		if end > s.at[i] {
			if !s.Truncated {
				h := s.open(i, s.at[i])
				h.Bytes += end - s.at[i]
				h.junk = h.junk || next == nil && s.junkIn(i, s.at[i], end)
			}
			s.at[i] = end
		}
	}
	h := s.pending
	if h == nil && next != nil && s.last != nil && s.lacks(s.last.Next(), next.Base) {
		h = newHole(missingOffsets, s.last, placement.ExtentOf(s.last).End(), s.after(), next.Base)
	}
	if h == nil && next != nil && s.last == nil && next.Base > s.log.LogStartOffset && s.lacks(s.after(), next.Base) {
		h = newHole(missingOffsets, nil, placement.Place{}, s.after(), next.Base)
	}
	if h == nil {
		s.missingMarkers(next)
		return
	}
	s.pending = nil
	if next == nil && h.blocks == 1 && !h.intact && len(h.Undecodable) == 0 && s.tail[len(s.tail)-1] < s.size[len(s.size)-1] {
		h.lost = false // the batch whose end never reached the disk: zeros, or nothing, follow where it breaks off
	}
	if next != nil {
		h.Next, h.To = next, max(next.Base, h.From)
		if !h.lost && h.Bytes > 0 && len(h.doubles) == 0 && h.From < h.To && !s.preallocated(h) { // zeros, where records may have been
			h.lost, h.records = true, -1
		}
	}
	s.note(h)
}

// orphansIn are the base offsets in [from, to) of segments that have an index and no .log.
func (s *surgery) orphansIn(from, to int64) []int64 {
	i, _ := slices.BinarySearch(s.orphaned, from)
	j, _ := slices.BinarySearch(s.orphaned, to)
	return s.orphaned[i:max(i, j)]
}

// junkIn reports whether some of the bytes [from, to) of a segment are neither batch nor zeros nor a
// batch that breaks off.
func (s *surgery) junkIn(segment int, from, to int64) bool {
	kept := 0
	for _, a := range s.log.Anomalies.Kept {
		if a.Kind == replica.JunkBytes || a.Kind == replica.EmbeddedBatch {
			if kept++; a.Segment == segment && a.Position < to && a.Position+a.Length > from {
				return true
			}
		}
	}
	return kept < s.log.Anomalies.Counts[replica.JunkBytes]+s.log.Anomalies.Counts[replica.EmbeddedBatch]
}

// missingMarkers makes holes of the markers that are missing right before a batch.
func (s *surgery) missingMarkers(next *replica.Block) {
	if next == nil || s.last == nil {
		return
	}
	for _, m := range s.markers {
		if m < s.last.Next() || m >= next.Base {
			continue
		}
		h := newHole(missingMarker, s.last, placement.ExtentOf(s.last).End(), m, m+1)
		h.Next = next
		s.note(h)
	}
}

func (s *surgery) note(h *hole) {
	if h.kind == missingOffsets && len(s.holes) >= MaxHoles/2 { // they hold up nothing else
		s.gapsLeft = true
		return
	}
	if s.TooDamaged = len(s.holes) >= MaxHoles; !s.TooDamaged {
		s.holes = append(s.holes, h)
	}
}
