package diff

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/internal/base/lists"
	"kafsck/replica"
)

// Reason says why a record of the holder is not in the other log.
type Reason uint8

const (
	Absent Reason = iota // there is no batch at that offset
	Other                // there is a different record
	Rotten               // there are damaged bytes
	Latest               // a compacted log lacks the latest value of the key
)

// Gone is a range of offsets whose records one copy holds and the other lacks.
type Gone struct {
	From, To int64 // [From, To)
	Reason   Reason
	// Unsure is set if compaction may explain the absence: the holder ends too early to show whether a later record
	// supersedes this one.
	Unsure bool
}

// Missing returns the records at or above from that holder has and log lacks. Two records are the same if they have the
// same offset, timestamp, key, value and headers, however they are batched or compressed. An error is a failed read.
func Missing(log, holder Content, from int64, compacted bool) ([]Gone, error) {
	return MissingWith(log, holder, from, Options{Compacted: compacted})
}

// MissingWith is Missing for logs that may be compacted only in part. It uses no other options than those of compaction.
func MissingWith(log, holder Content, from int64, opt Options) (gone []Gone, err error) {
	startLog, _ := log.Bounds()
	startHolder, endHolder := holder.Bounds()
	from = max(from, startLog, startHolder)
	if opt.Compacted {
		return missingCompacted(log, holder, from, math.MaxInt64)
	}
	if max(from, 0) < opt.CompactedBelow {
		gone, err = missingCompacted(log, holder, from, opt.CompactedBelow)
		if err != nil || endHolder <= opt.CompactedBelow {
			return gone, err
		}
		from = opt.CompactedBelow
	}
	later, err := missingIn(log, holder, replica.Span{From: from, To: endHolder}, sameSpan)
	for _, g := range later {
		gone = appendGone(gone, g)
	}
	return gone, err
}

// missingIn compares the records in a span by offset. The result must not be changed.
func missingIn(log, holder Content, in replica.Span, reuse spanTest) ([]Gone, error) {
	return remember(log, holder, in, reuse, func() ([]Gone, int, error) {
		spans, err := differing(log, holder, in.From, in.To)
		if err != nil || len(spans) == 0 {
			return nil, notKept, err
		}
		m := &missing{log: log, holder: holder, d: batch.NewDecompressor(maxBatchBytes)}
		for _, span := range spans {
			if err := m.span(span); err != nil {
				return nil, notKept, err
			}
		}
		return m.found, goneBytes * len(m.found), nil
	})
}

// overlapping returns the ranges of an ascending list that have an offset in a span.
func overlapping(list []Gone, s replica.Span) []Gone {
	list = list[sort.Search(len(list), func(i int) bool { return list[i].To > s.From }):]
	return list[:sort.Search(len(list), func(i int) bool { return list[i].From >= s.To })]
}

type missing struct {
	log, holder Content
	d           *batch.Decompressor
	found       []Gone
	overlap     []theirs
	unrelated   int           // blocks since the last record that both have
	mirrored    bool          // the latest batches that were compared have the same records under different epochs
	mirrorEpoch int32         // the epoch that the log has for them
	current     replica.Block // the holder's current block, kept here to avoid an allocation
}

// theirs is a block of the log that overlaps the holder's current block. Its records are decoded when they are first
// needed.
type theirs struct {
	replica.Block
	decoded bool
	entries []entry
}

func (m *missing) span(span replica.Span) error {
	their := replica.NewCursor(Outline(m.log, span.From, span.To))
	defer func() { their.Stop() }()
	m.overlap = m.overlap[:0]
	m.unrelated = 0
	last, unordered := int64(-1), false
	for b, err := range Outline(m.holder, span.From, span.To) {
		if err != nil {
			return err
		}
		if !b.Whole() {
			continue
		}
		// If the holder's segments overlap, its offsets go backwards. The log must then be read again from that offset.
		if b.Base < last {
			their.Stop()
			their, m.overlap, unordered = replica.NewCursor(m.log.Blocks(b.Base, span.To)), m.overlap[:0], true
		}
		last = b.Base
		m.overlap = slices.DeleteFunc(m.overlap, func(t theirs) bool { return t.Last < b.Base })
		for their.OK && their.Block.Base <= b.Last {
			if their.Block.Last >= b.Base {
				m.overlap = append(m.overlap, theirs{Block: their.Block})
			}
			their.Advance()
		}
		if their.Err != nil {
			return their.Err
		}
		m.current = b
		if err := m.block(&m.current, span.From); err != nil {
			return err
		}
	}
	if unordered {
		m.found = inOrder(m.found)
	}
	return their.Err
}

// inOrder sorts ranges and removes their overlaps.
func inOrder(list []Gone) (out []Gone) {
	lists.SortStableBy(list, func(g Gone) int64 { return g.From })
	at := int64(math.MinInt64)
	for _, g := range list {
		g.From = max(g.From, at)
		out = appendGone(out, g)
		at = max(at, g.To)
	}
	return out
}

// block compares one block of the holder with what overlaps it.
func (m *missing) block(b *replica.Block, from int64) error {
	whole := 0
	for o := range lists.Pointers(m.overlap) {
		if o.SameRecords(b) {
			m.unrelated = 0
			m.mirrored = o.Epoch != b.Epoch
			m.mirrorEpoch = o.Epoch
			return nil
		}
		if o.Whole() {
			whole++
		}
	}
	if whole == 0 {
		m.plain(b, from)
		return nil
	}
	if len(m.overlap) == 1 && singles(b, &m.overlap[0].Block) {
		m.add(Gone{From: max(from, b.Base), To: b.Next(), Reason: Other}) // their bytes differ
		return nil
	}
	_, mayEstimate := m.holder.(*estimated)
	summarized := b.Summary || !slices.ContainsFunc(m.overlap, func(t theirs) bool { return !t.Summary })
	if mayEstimate && summarized && m.epochsDecide(b) {
		// While that epoch lasts, the next batches may be the same too, so their epochs prove no loss. If it has ended,
		// a producer has only sent the last batches of a leader again to the next one.
		if m.mirrored && slices.ContainsFunc(m.overlap, func(t theirs) bool { return t.Epoch == m.mirrorEpoch }) {
			if err := lackOfHeaders(b, m.holder, m.log); err != nil {
				return err
			}
		}
		m.plain(b, from)
		return nil
	}
	fork := m.inFork(b)
	sameTime := slices.ContainsFunc(m.overlap, func(t theirs) bool { return t.MaxTimestamp == b.MaxTimestamp })
	if !fork || sameTime || m.unrelated < forkProof {
		err := m.byRecord(b, from)
		estimates := m.epochsDecide(b) && tolerates(m.holder, err)
		if !estimates && (!fork || !errors.Is(err, ErrNoRecords)) {
			return err
		}
	}
	m.plain(b, from)
	return nil
}

// epochsDecide reports whether leader epochs show how a block relates to the intact ones that overlap it. Batches of one
// epoch with different headers may still have the same records.
func (m *missing) epochsDecide(b *replica.Block) bool {
	return b.Epoch >= 0 && !slices.ContainsFunc(m.overlap, func(t theirs) bool {
		conflicts := t.Epoch == b.Epoch && !sameByEpoch(b, &t.Block)
		return t.Whole() && (t.Epoch < 0 || conflicts)
	})
}

// sameByEpoch reports whether two intact blocks have one leader epoch, and no header shows that their records differ.
// The cleaner changes the CRC of a batch, but not its offsets.
func sameByEpoch(a, b *replica.Block) bool {
	sameOffsets := a.Base == b.Base && a.Last == b.Last
	cleaned := int64(min(a.Records, b.Records)) < a.Next()-a.Base || a.Attributes.DeleteHorizon() || b.Attributes.DeleteHorizon()
	mayBeSame := a.Summary || b.Summary || sameOffsets && cleaned
	return a.Epoch == b.Epoch && mayBeSame
}

// forkProof is the number of consecutive batches without a common record after which the headers alone prove a fork.
// The first batches of a fork are compared by record, because a producer may have sent the same records again in other
// batches.
const forkProof = 16

// inFork reports whether a batch with a record at every offset overlaps only batches of other epochs.
func (m *missing) inFork(b *replica.Block) bool {
	return b.Epoch >= 0 && int64(b.Records) == b.Next()-b.Base &&
		!slices.ContainsFunc(m.overlap, func(t theirs) bool { return !t.Whole() || t.Epoch < 0 || t.Epoch == b.Epoch })
}

// byRecord compares the records of a block with those that overlap it.
func (m *missing) byRecord(b *replica.Block, from int64) error {
	m.unrelated++
	mine, err := appendEntries(nil, m.holder, b, m.d)
	if errors.Is(err, errUndecodable) {
		m.add(Gone{From: max(from, b.Base), To: b.Next(), Reason: Other})
		return nil
	}
	if err != nil {
		return err
	}
	for t := range lists.Pointers(m.overlap) {
		if t.decoded || !t.Whole() {
			continue
		}
		t.entries, err = appendEntries(nil, m.log, &t.Block, m.d)
		if err != nil && !errors.Is(err, errUndecodable) {
			return err
		}
		t.decoded = true
	}
	for _, e := range mine {
		if e.offset < from {
			continue
		}
		if reason, gone := m.lookup(&e); gone {
			m.add(Gone{From: e.offset, To: e.offset + 1, Reason: reason})
		} else {
			m.unrelated = 0
		}
	}
	return nil
}

// plain compares a block without its records. It splits the range by what the log has at those offsets instead.
func (m *missing) plain(b *replica.Block, from int64) {
	at := max(from, b.Base)
	for i := range m.overlap {
		t := &m.overlap[i].Block
		if t.Base > at {
			m.add(Gone{From: at, To: min(t.Base, b.Next()), Reason: Absent})
		}
		lo, hi := max(t.Base, at), min(t.Next(), b.Next())
		if lo < hi {
			if !t.Whole() {
				m.add(Gone{From: lo, To: hi, Reason: Rotten})
			} else if !sameByEpoch(b, t) {
				m.add(Gone{From: lo, To: hi, Reason: Other})
			}
			at = hi
		}
	}
	if at < b.Next() {
		m.add(Gone{From: at, To: b.Next(), Reason: Absent})
	}
}

// lookup finds a record among the overlapping blocks.
func (m *missing) lookup(e *entry) (reason Reason, gone bool) {
	reason = Absent
	for t := range lists.Pointers(m.overlap) {
		if e.offset < t.Base || e.offset > t.Last {
			continue
		}
		if !t.Whole() {
			reason = Rotten
			continue
		}
		reason = Other
		at, ok := slices.BinarySearchFunc(t.entries, e.offset, func(x entry, o int64) int { return cmp.Compare(x.offset, o) })
		if ok && t.entries[at].sameRecord(e) {
			return 0, false
		}
	}
	return reason, true
}

func (m *missing) add(g Gone) {
	m.found = appendGone(m.found, g)
	m.mirrored = false
}

// appendGone appends a range, or joins it to the previous one if they are adjacent and have the same reason.
func appendGone(list []Gone, g Gone) []Gone {
	if g.From >= g.To {
		return list
	}
	if p := lists.LastOrNil(list); p != nil && p.To == g.From && p.Reason == g.Reason && p.Unsure == g.Unsure {
		p.To = g.To
		return list
	}
	return append(list, g)
}

// Held returns the sub-ranges of spans in which other holds the same records as
// holder.
func Held(holder, other Content, spans []replica.Span) ([]replica.Span, error) {
	if len(spans) == 0 {
		return nil, nil
	}
	startOther, _ := other.Bounds()
	lacks, err := exactlyMissing(other, holder, spans)
	if err != nil {
		return nil, err
	}
	var out []replica.Span
	for _, s := range spans {
		at := max(s.From, startOther)
		for _, g := range overlapping(lacks, s) {
			if g.To <= at || g.From >= s.To {
				continue
			}
			if g.From > at {
				out = append(out, replica.Span{From: at, To: g.From})
			}
			at = max(at, g.To)
		}
		if at < s.To {
			out = append(out, replica.Span{From: at, To: s.To})
		}
	}
	return out, nil
}

// exactlyMissing compares by offset only, whatever the cleanup policy, because it asks whether the log has these exact
// records. The result is in ascending order and may reach beyond the spans.
func exactlyMissing(log, holder Content, spans []replica.Span) ([]Gone, error) {
	from, to := int64(math.MaxInt64), int64(math.MinInt64)
	for _, s := range spans {
		from, to = min(from, s.From), max(to, s.To)
	}
	startLog, _ := log.Bounds()
	gone, err := missingIn(log, holder, replica.Span{From: max(from, startLog), To: to}, containsSpan)
	return inOrder(slices.Clone(gone)), err
}

// Conflicts returns the parts of spans in which log and holder have different intact records at the same offsets.
func Conflicts(log, holder Content, spans []replica.Span) ([]replica.Span, error) {
	if len(spans) == 0 {
		return nil, nil
	}
	lacks, err := exactlyMissing(log, holder, spans)
	if err != nil {
		return nil, err
	}
	var out []replica.Span
	for _, s := range spans {
		for _, g := range overlapping(lacks, s) {
			if lo, hi := max(s.From, g.From), min(s.To, g.To); lo < hi && g.Reason == Other {
				out = append(out, replica.Span{From: lo, To: hi})
			}
		}
	}
	return out, nil
}
