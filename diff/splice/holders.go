package splice

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
)

// Answer says what another replica holds at some offsets, compared with a given log.
type Answer uint8

// The answers, from the most useful to the least.
const (
	Same         Answer = iota // the records that the log has there, or had before it was damaged
	Absent                     // no batch
	Unknown                    // intact batches, but nothing shows whether they are the same records
	OtherHistory               // different records, because the two logs diverge
	Damaged                    // bytes that cannot be read, or a gap that compaction does not explain
)

// Part is a range of offsets with one answer.
type Part struct {
	replica.Span
	Answer Answer
}

// Holding is what one copy has in a range of offsets.
type Holding struct {
	Log   *replica.Log
	Parts []Part // in ascending order; together they cover the range
}

// Offsets returns the offsets that have one of the answers.
func (h Holding) Offsets(answers ...Answer) (out []replica.Span) {
	for _, p := range h.Parts {
		if slices.Contains(answers, p.Answer) {
			out = spans.Append(out, p.Span)
		}
	}
	return out
}

// Answer returns the least useful answer of all parts, so Same means that the copy holds the entire
// range. Offsets that compaction has removed from the copy are ignored.
func (h Holding) Answer() Answer {
	worst := Same
	for _, p := range h.Parts {
		cleaned := p.Answer == Absent && h.Log.Sparse && h.Log.LogStartOffset <= p.From && p.To <= h.Log.LogEndOffset
		if !cleaned {
			worst = max(worst, p.Answer)
		}
	}
	return worst
}

// Holders reports, for each of the other copies, whether it has the records that log has in a range
// of offsets, or had there before they were damaged or went missing. It returns an error only if a
// read fails.
//
// An intact batch at the same offset is not enough, because logs that diverge have different
// records at the same offsets.
func Holders(log *replica.Log, in replica.Span, others ...*replica.Log) ([]Holding, error) {
	if len(others) == 0 {
		return nil, nil
	}
	own, err := readHistory(log, in)
	if err != nil {
		return nil, err
	}
	out := make([]Holding, len(others))
	for i, other := range others {
		parts, err := own.compare(other)
		if err != nil {
			return nil, err
		}
		out[i] = Holding{other, parts}
	}
	return out, nil
}

// history is the evidence that a log has about its own records in a range of offsets.
type history struct {
	log        *replica.Log
	in         replica.Span
	intact     []replica.Span
	headers    []block.Block // the batches that fail their CRC, in ascending order
	prev, next *block.Block  // the intact batches that adjoin the range, or nil
	listed     epoch.Cache   // the credible epoch checkpoint, which also covers a lost tail
}

func readHistory(log *replica.Log, in replica.Span) (*history, error) {
	h := &history{log: log, in: in}
	if f := log.Partition.Epochs; f != nil && f.Malformed == nil {
		h.listed = log.Credible()
	}
	for b, err := range log.Outline(in.From-1, min(in.To, math.MaxInt64-1)+1) {
		switch {
		case err != nil:
			return nil, err
		case b.Whole() && b.Next() <= in.From:
			h.prev = &b
		case b.Whole() && b.Base >= in.To:
			h.next = &b
		case b.Whole():
			h.intact = spans.Append(h.intact, replica.Span{From: max(b.Base, in.From), To: min(b.Next(), in.To)})
		case b.Flaws&(block.Unreadable|block.Misplaced) == 0:
			h.headers = append(h.headers, b)
		}
	}
	h.intact = spans.Merge(h.intact)
	return h, nil
}

// compare reads another copy's batches in the range and returns an answer for every offset.
func (h *history) compare(other *replica.Log) (parts []Part, err error) {
	mine, theirs := diff.LogContent{Log: h.log}, diff.LogContent{Log: other}
	conflicts, err := diff.Conflicts(theirs, mine, h.intact)
	if err != nil {
		return nil, err
	}
	around, err := h.compareNeighbours(other)
	if err != nil {
		return nil, err
	}
	at := h.in.From
	add := func(to int64, answer Answer) {
		to = min(to, h.in.To)
		switch n := len(parts); {
		case to <= at:
			return
		case n > 0 && parts[n-1].Answer == answer:
			parts[n-1].To = to
		default:
			parts = append(parts, Part{replica.Span{From: at, To: to}, answer})
		}
		at = to
	}
	gap := Damaged
	if other.Sparse {
		gap = Absent
	}
	add(other.LogStartOffset, Absent)
	for b, err := range other.Outline(at, h.in.To) {
		if err != nil {
			return nil, err
		}
		add(b.Base, gap)
		if !b.Whole() {
			add(b.Next(), Damaged)
			continue
		}
		for end := min(b.Next(), h.in.To); at < end; {
			to := h.nextChange(at, end, conflicts)
			switch {
			case spans.OverlapsSorted(conflicts, at, to):
				add(to, OtherHistory)
			case spans.OverlapsSorted(h.intact, at, to):
				add(to, Same)
			default:
				add(to, h.judge(&b, at, around))
			}
		}
	}
	if last := lists.LastOrNil(other.Lineage); last != nil {
		add(last.To, gap)
	}
	add(h.in.To, Absent)
	return parts, nil
}

// nextChange returns the first offset between from and to, both excluded, at which an intact range,
// a conflict or a checkpointed epoch begins or ends. It returns to if there is none.
func (h *history) nextChange(from, to int64, conflicts []replica.Span) int64 {
	cut := func(offset int64) {
		if from < offset && offset < to {
			to = offset
		}
	}
	for _, list := range [][]replica.Span{h.intact, conflicts} {
		for _, s := range list {
			cut(s.From)
			cut(s.To)
		}
	}
	if len(h.listed) > 0 {
		starts := h.log.Epochs().ListedStarts()
		if next, _ := slices.BinarySearch(starts, from+1); next < len(starts) {
			cut(starts[next])
		}
	}
	return to
}

// neighbours says whether another copy has the batches before and after the range: Same, OtherHistory or Unknown.
type neighbours struct{ prev, next Answer }

func (h *history) compareNeighbours(other *replica.Log) (n neighbours, err error) {
	if n.prev, err = h.compareBatch(h.prev, other); err != nil {
		return n, err
	}
	n.next, err = h.compareBatch(h.next, other)
	return n, err
}

func (h *history) compareBatch(own *block.Block, other *replica.Log) (Answer, error) {
	if own == nil || own.Summary {
		return Unknown, nil
	}
	for b, err := range other.Outline(own.Last, own.Next()) {
		switch {
		case err != nil:
			return Unknown, err
		case b.SameRecords(own) && b.Epoch == own.Epoch: // a producer's retry has the same bytes in another history
			return Same, nil
		// Compaction and a change of the message format rewrite batches, so a different batch
		// proves divergence only if neither can have happened.
		case b.Whole() && !b.Summary && !h.log.Sparse && !other.Sparse && !b.Legacy && !own.Legacy:
			return OtherHistory, nil
		case b.Whole() && !b.Summary && b.Legacy && own.Legacy && b.Codec == own.Codec && b.Base == own.Base && b.Last == own.Last:
			return OtherHistory, nil
		}
	}
	return Unknown, nil
}

// judge decides whether the other copy's batch b is what the log used to have at offset. The log
// itself has no intact batch there any more.
func (h *history) judge(b *block.Block, offset int64, around neighbours) Answer {
	var header *block.Block
	if i, found := slices.BinarySearchFunc(h.headers, offset, compareOffset); found {
		header = &h.headers[i]
	}
	switch {
	case header != nil && header.CRC == b.CRC && header.Base == b.Base && !b.Summary:
		return Same
	case around.prev == OtherHistory:
		return OtherHistory
	}
	if b.Epoch >= 0 {
		if answer, decided := h.judgeByEpoch(b.Epoch, offset, header); decided {
			return answer
		}
	}
	switch {
	case around.next == Same:
		return Same
	case header != nil && !b.Summary && header.Length != b.Length:
		return OtherHistory // neither its CRC nor its length is that of the damaged batch
	case around.prev == Same && around.next != OtherHistory:
		return Same
	}
	return Unknown
}

func compareOffset(b block.Block, offset int64) int {
	switch {
	case b.Last < offset:
		return -1
	case b.Base > offset:
		return 1
	}
	return 0
}

// judgeByEpoch compares the leader epoch of the other copy's batch with the epoch that the log had
// at offset. An epoch has one leader, and a leader assigns each offset once, so equal epochs mean
// the same record.
func (h *history) judgeByEpoch(theirs int32, offset int64, header *block.Block) (answer Answer, decided bool) {
	before, after := int32(-1), int32(math.MaxInt32)
	for _, r := range h.log.Lineage {
		if r.From <= offset {
			before = r.Epoch
		}
		if r.To > offset && after == math.MaxInt32 && r.Epoch >= 0 {
			after = r.Epoch
		}
	}
	written, listed := int32(-1), h.listed.EpochFor(offset)
	if header != nil && before <= header.WrittenEpoch && header.WrittenEpoch <= after {
		written = header.WrittenEpoch // the CRC does not cover the epoch, so it must fit its neighbours
	}
	switch {
	case before <= after && (theirs < before || theirs > after):
		return OtherHistory, true
	case before == after, theirs == written, theirs == listed && written < 0:
		return Same, true
	case theirs == listed:
		return Unknown, true // the header and the checkpoint contradict each other
	case listed > theirs, written >= 0 && written == listed:
		return OtherHistory, true
	case listed >= 0 && after == math.MaxInt32:
		return Unknown, true // the checkpoint may have been copied before the log reached that epoch
	}
	return Unknown, false
}
