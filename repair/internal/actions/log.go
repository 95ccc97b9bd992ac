package actions

import (
	"fmt"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/finding"
	"kafsck/replica"
)

// logCodes are findings that a change inside the .log files answers. Tails are cut whatever their
// severity, since the next start would cut them.
var (
	tailCodes = []finding.Code{"zero-tail", "torn-tail"}
	logCodes  = []finding.Code{"batch-crc-mismatch", "log-bytes-unreadable", "log-bytes-zeroed", "batch-magic-unknown", "base-offset-out-of-line", "epoch-out-of-line",
		"duplicate-offsets", "segment-overlap", "batch-below-segment", "segment-gap", "offset-gap", "leader-batch-bad-followers-stuck", "cleaner-stuck-before", "index-orphan",
		"txn-data-without-marker", "inner-record-invalid"}
)

// surgery is what becomes of the .log files of one directory.
type surgery struct {
	*work
	keep     [][]stretch // by segment, in file order
	size     []int64     // of each segment's .log
	tail     []int64     // position of a torn or zero tail in each segment, else its size
	holes    []*hole
	last     *replica.Block // the last one that stays
	pending  *hole          // bytes seen since last
	at       []int64        // how far each segment is covered
	cut      int64          // offset from which batches go, MaxInt64: none
	cutFrom  int64          // first offset that went that way, -1
	cutTo    int64
	cutRecs  int64
	many     bool
	gapsLeft bool                 // there are more gaps than holes has
	values   []replica.Span       // see lostValues
	runs     epoch.Lineage        // of the batches that stay
	orphaned []int64              // base offsets of indexes without a .log, ascending
	moved    map[batchPlace]int64 // see untangle
	turned   []replica.Block      // batches that change places, in pairs
	markers  []int64              // offsets of markers of aborted transactions that are missing, ascending
	unread   places               // of batches whose records cannot be read; nil where too many are to be listed
}

func (w *work) mendLog() {
	tails := w.of(w.dir, tailCodes...)
	for _, x := range w.foundIn[w.dir] {
		// In the copy of a running broker a harmless tail is a write that was under way.
		if !w.copy.Hot() && slices.Contains(tailCodes, x.Code) && !slices.Contains(tails, x) {
			tails = append(tails, x)
		}
	}
	list := append(tails, w.of(w.dir, logCodes...)...)
	list = slices.DeleteFunc(list, func(x *found) bool { return x.Code == "index-orphan" && x.Severity < finding.Loss })
	cut, why := w.divergent()
	asked, askedWhy, err := w.asked()
	if !w.Check(err) {
		return
	}
	if asked != nil && (cut == nil || asked.From <= cut.From) {
		if cut != nil {
			asked.answers = cut.answers
		}
		cut, why = asked, askedWhy
	}
	if len(list) == 0 { // an index may be all that shows of batches that are gone
		list = w.of(w.dir, "index-points-nowhere", "index-wrong-offset")
	}
	values := lostValues(w.p, w.copy)
	if w.copy.Hot() && cut == nil && !slices.ContainsFunc(list, func(x *found) bool { return x.Severity > finding.Note }) {
		return // what differs was being written or cleaned during the copy
	}
	if len(list)+len(values) == 0 && cut == nil || len(w.log.Segments) == 0 || w.log.Swapped || w.swapping() {
		return
	}
	s := &surgery{work: w, cut: math.MaxInt64, cutFrom: -1, values: values}
	if cut != nil {
		s.cut = cut.From
	}
	s.walk()
	if s.many {
		if asked != nil {
			w.Check(&Uncut{askedWhy, fmt.Sprintf("%s has more than %d damaged places: use kafsck salvage", w.copy.Dir, maxHoles)})
		}
		return
	}
	s.unprove()
	for _, h := range s.holes {
		s.ask(h)
	}
	s.unfollowable()
	s.act(list, cut, why)
}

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
	for _, seg := range s.dir.Segments {
		if seg.Log == nil && (seg.Index != nil || seg.TimeIndex != nil || seg.TxnIndex != nil) {
			s.orphaned = append(s.orphaned, seg.BaseOffset)
		}
	}
	s.unread = illegibles(s.log)
	s.moved = map[batchPlace]int64{}
	if !s.Check(s.inOrder()) || s.many {
		return
	}
	s.close(n, nil)
}

func (s *surgery) block(b *replica.Block) {
	segBase := s.log.Segments[b.Segment].BaseOffset
	if b.Legacy && b.Base < segBase && segBase <= b.Last { // where a wrapper begins is a guess
		b.Base = segBase
	}
	const bad = replica.BadCRC | replica.Unreadable | replica.SuspectBase | replica.Misplaced
	switch {
	case b.Base >= s.cut && b.Flaws&replica.Unreadable == 0:
		if s.cutFrom < 0 {
			s.cutFrom = b.Base
		}
		s.cutTo = max(s.cutTo, b.Next())
		s.cutRecs += int64(max(b.Records, 0))
		return
	case b.Flaws&bad != 0 || b.Base < segBase:
		s.flawed(b)
		return
	case s.unread.has(b):
		s.illegible(b)
		return
	}
	s.close(b.Segment, b)
	var open *hole // of suspect epochs, right before this batch
	if k := len(s.holes) - 1; k >= 0 && s.holes[k].soft && s.holes[k].next == nil {
		open = s.holes[k]
	}
	switch {
	case b.Flaws&replica.SuspectEpoch == 0 && open != nil:
		next := *b
		open.next, open = &next, nil
	case b.Flaws&replica.SuspectEpoch != 0 && open != nil:
		open.to = b.Next()
	case b.Flaws&replica.SuspectEpoch != 0:
		// It stays unless somebody has it with the right epoch.
		open = &hole{prev: s.last, from: b.Base, to: b.Next(), soft: true, seg: int64(b.Segment), pos: b.Position}
		s.note(open)
	}
	if open != nil {
		open.epoch = max(open.epoch, b.WrittenEpoch)
		open.sum += b.CRC
		if !b.Control() {
			open.records += int64(max(b.Records, 0))
		}
	}
	s.stay(b, open)
}

func (s *surgery) stay(b *replica.Block, soft *hole) {
	list := s.keep[b.Segment]
	from, moved := s.moved[batchPlace{b.Segment, b.Position}]
	if !moved {
		from = b.Position
	}
	if k := len(list) - 1; k >= 0 && list[k].soft == soft && list[k].from+list[k].length == from && !s.missingAt(b) {
		list[k].length += b.Length
	} else {
		list = append(list, stretch{position: b.Position, from: from, length: b.Length, soft: soft})
	}
	s.keep[b.Segment] = list
	s.at[b.Segment] = b.Position + b.Length
	if soft == nil {
		s.runs = s.runs.Add(b.Epoch, b.Base, b.Next())
	}
	last := *b
	s.last = &last
}

// missingAt reports whether a marker, or offsets, are missing right before a block.
func (s *surgery) missingAt(b *replica.Block) bool {
	k := len(s.holes) - 1
	return k >= 0 && (s.holes[k].marker || s.holes[k].gap) && s.holes[k].seg == int64(b.Segment) && s.holes[k].pos == b.Position
}

// flawed files a block that does not stay by itself.
func (s *surgery) flawed(b *replica.Block) {
	h := s.open(b.Segment, b.Position)
	if isDouble(b) {
		if len(h.doubles) < maxDoubles {
			h.doubles = append(h.doubles, *b)
		} else {
			h.more++
		}
		return
	}
	if b.Position >= s.tail[b.Segment] || s.zeros(b) {
		return
	}
	h.lost = true
	h.blocks++
	if b.Flaws == replica.BadCRC && len(h.wrecks) < maxHoles {
		h.wrecks, h.wrecked, h.sum = append(h.wrecks, *b), h.wrecked+b.Length, h.sum+b.CRC
	}
	h.intact = h.intact || b.Astray() || b.Flaws&(replica.BadCRC|replica.Unreadable) == 0
	if b.Records < 0 || b.Flaws&replica.Unreadable != 0 {
		h.records = -1
	} else if h.records >= 0 {
		h.records += int64(b.Records)
	}
	h.to = max(h.to, b.Next())
}

// zeros reports whether a stretch is nothing but zero bytes.
func (s *surgery) zeros(b *replica.Block) bool {
	return slices.ContainsFunc(s.log.Anomalies.Kept, func(a replica.Anomaly) bool {
		return a.Kind == replica.ZeroHole && a.Segment == b.Segment && a.Position <= b.Position && a.Position+a.Length >= b.Position+b.Length
	})
}

func (s *surgery) open(seg int, pos int64) *hole {
	if s.pending == nil {
		s.pending = &hole{prev: s.last, seg: int64(seg), pos: pos, from: s.after()}
		s.pending.to = s.pending.from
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
			if s.cutFrom < 0 {
				h := s.open(i, s.at[i])
				h.bytes += end - s.at[i]
				h.junk = h.junk || next == nil && s.junkIn(i, s.at[i], end)
			}
			s.at[i] = end
		}
	}
	h := s.pending
	if h == nil && next != nil && s.last != nil && s.lacks(s.last.Next(), next.Base) {
		h = &hole{prev: s.last, seg: int64(s.last.Segment), pos: s.last.Position + s.last.Length, from: s.last.Next(), gap: true, records: -1}
	}
	if h == nil && next != nil && s.last == nil && next.Base > s.log.LogStartOffset && s.lacks(s.after(), next.Base) {
		h = &hole{from: s.after(), gap: true, records: -1}
	}
	if h == nil {
		s.missingMarkers(next)
		return
	}
	s.pending = nil
	if next == nil && h.blocks == 1 && !h.intact && len(h.unread) == 0 && s.tail[len(s.tail)-1] < s.size[len(s.size)-1] {
		h.lost = false // the batch whose end never reached the disk: zeros, or nothing, follow where it breaks off
	}
	if next != nil {
		x := *next
		h.next, h.to = &x, max(x.Base, h.from)
		if !h.lost && h.bytes > 0 && len(h.doubles) == 0 && h.from < h.to && !s.preallocated(h) { // zeros, where records may have been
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
		x := *next
		h := &hole{prev: s.last, next: &x, from: m, to: m + 1, marker: true, seg: int64(s.last.Segment), pos: s.size[s.last.Segment]}
		if next.Segment == s.last.Segment {
			h.pos = next.Position
		}
		s.note(h)
	}
}

func (s *surgery) note(h *hole) {
	if h.gap && len(s.holes) >= maxHoles/2 { // they hold up nothing else
		s.gapsLeft = true
		return
	}
	if s.many = len(s.holes) >= maxHoles; !s.many {
		s.holes = append(s.holes, h)
	}
}
