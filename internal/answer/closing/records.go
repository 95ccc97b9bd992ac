package closing

import (
	"iter"
	"maps"
	"math"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/internal/answer/keep"
	"kafsck/internal/base/spans"
	"kafsck/internal/formats/receipt"
	"kafsck/replica"
)

// maxPending limits the records of one partition that are searched for by their content. Each takes about 150 bytes.
const maxPending = 1 << 20

// content identifies a record wherever it is, by the hashes of its fields.
type content struct {
	key, value, headers string
	timestamp           int64
}

// record is a record of the first evidence that the new log does not have at its old offset.
type record struct {
	located
	gap  *Gap
	fate Fate
}

// recordsOf yields the offset, the time and the content of each record of a batch. An error ends it.
func recordsOf(l *replica.Log, b *replica.Block, d *batch.Decompressor) iter.Seq2[located, error] {
	return func(yield func(located, error) bool) {
		l.CompareWithBundles(false)
		for r, err := range l.RecordsOf(b, d) {
			x := located{content{key: string(r.Key), value: string(r.Value), timestamp: r.Timestamp}, r.Offset, r.Timestamp, b.Attributes.Transactional()}
			if len(r.Headers) > 0 {
				x.headers = string(r.Headers[0].Value)
			}
			if b.Attributes.TimestampType() == batch.LogAppendTime {
				x.timestamp = 0 // a restore cannot keep it
			}
			if !yield(x, err) || err != nil {
				return
			}
		}
	}
}

type located struct {
	content
	offset, writtenMs int64
	transactional     bool
}

// identities returns the contents by which a record is found again. A pipeline that repeats a transaction gives its
// records new timestamps.
func (r located) identities() []content {
	if !r.transactional {
		return []content{r.content}
	}
	untimed := r.content
	untimed.timestamp = math.MinInt64
	return []content{r.content, untimed}
}

// receiptRange is what a receipt says about one range.
type receiptRange struct {
	*receipt.Range
	// restored are the old offsets of the records that are in the log again.
	restored []replica.Span
	// leftOut counts the records that the restore did not have to send, and that no record has been matched with yet.
	leftOut map[receipt.Outcome]int64
}

// loadReceipts believes a receipt only as far as the new log reaches.
func (a *account) loadReceipts() {
	for _, p := range a.Receipts.Of(a.old.Cluster.ID, a.old.TopicID, a.old.Name) {
		for _, known := range slices.Concat(p.Ranges, p.Unfinished) {
			if known.Receipt == nil || known.From == nil || known.To == nil {
				continue
			}
			r := receiptRange{Range: known.Receipt}
			for _, run := range r.Offsets {
				if p.Redirected || a.leader != nil && run.New+run.Count <= a.leader.Log.LogEndOffset {
					r.restored = append(r.restored, replica.Span{From: run.Old, To: run.Old + run.Count})
				} else {
					a.Outdated = true
				}
			}
			if r.Complete {
				r.leftOut = maps.Clone(r.Outcomes)
				delete(r.leftOut, receipt.Restored)
				delete(r.leftOut, receipt.Present)
			}
			a.receipts = append(a.receipts, r)
		}
	}
}

// addPiece accounts for the records of a range that the new log lacks, or for those of one producer that it hides.
func (a *account) addPiece(x keep.Piece, producer *int64) {
	gap := &Gap{Piece: x, Partition: a.old, Evidence: a.evidence, Producer: producer, Gone: a.recreated()}
	a.gaps = append(a.gaps, gap)
	var settled []replica.Span
	for _, r := range a.receipts {
		if r.hasEpoch(x.Epoch) {
			settled = append(settled, r.restored...)
		}
	}
	settled = spans.Merge(settled)
	unsettled := func(from, to int64) []replica.Span {
		first := sort.Search(len(settled), func(i int) bool { return settled[i].To > from })
		end := sort.Search(len(settled), func(i int) bool { return settled[i].From >= to })
		return spans.Gaps(settled[first:max(first, end)], from, to)
	}
	expiredBelow := int64(math.MinInt64)
	if !a.recreated() {
		expiredBelow = a.leader.Log.LogStartOffset
	}
	// Without the hashes of some records, it is only known how many offsets they take.
	addOffsets := func(from, to int64, exact bool) {
		open := unsettled(from, to)
		a.Fates[Restored] += to - from - size(open)
		a.Fates[Expired] += size(spans.Clip(open, from, expiredBelow))
		n := size(spans.Clip(open, expiredBelow, to))
		n -= a.takeLeftOut(x.Epoch, from, n, exact)
		if n > 0 {
			gap.add(from, to, n, false)
		}
	}
	d := batch.NewDecompressor(batch.DefaultLimit)
	next := x.From
	for b, err := range x.Copy.Log.Outline(x.From, x.To) {
		if err != nil {
			addOffsets(next, x.To, false)
			return
		}
		next = min(b.Next(), x.To)
		unwanted := producer != nil && !b.Summary && b.ProducerID != *producer
		switch from := max(b.Base, x.From); {
		case unwanted || b.Control() || !b.Whole():
		case b.Summary || len(unsettled(from, next)) == 0 && !a.old.Compacted():
			addOffsets(from, next, false)
		case producer == nil && len(unsettled(from, next)) > 0 && a.isAborted(&b):
			a.Fates[Aborted] += int64(b.Records)
		default:
			for r, err := range recordsOf(x.Copy.Log, &b, d) {
				if err != nil || len(a.pending) == maxPending {
					addOffsets(from, min(next, from+max(int64(b.Records), 1)), true)
					break
				}
				if r.offset < from || r.offset >= next {
					continue
				}
				from = r.offset + 1
				switch {
				case len(unsettled(r.offset, from)) == 0: // it can supersede another record
					a.pending = append(a.pending, record{r, gap, Restored})
				case r.offset < expiredBelow:
					a.Fates[Expired]++
				case a.takeLeftOut(x.Epoch, r.offset, 1, true) == 0:
					a.pending = append(a.pending, record{r, gap, Missing})
				}
			}
		}
	}
}

func size(list []replica.Span) (n int64) {
	for _, s := range list {
		n += s.To - s.From
	}
	return n
}

func (r *receiptRange) hasEpoch(epoch int32) bool {
	return len(r.Epochs) == 0 || slices.Contains(r.Epochs, epoch)
}

// takeLeftOut matches up to n records at an offset with those that a restore has left out on purpose, and returns their
// number. committed is set if they are known to be neither markers nor aborted.
func (a *account) takeLeftOut(epoch int32, offset, n int64, committed bool) (taken int64) {
	for _, r := range a.receipts {
		if offset < *r.From || offset >= *r.To || !r.hasEpoch(epoch) {
			continue
		}
		for _, outcome := range slices.Sorted(maps.Keys(r.leftOut)) {
			fate := Fate(outcome)
			switch outcome {
			case receipt.Replaced:
				fate = Superseded
			case receipt.Marker, receipt.Aborted, receipt.Uncommitted:
				fate = Aborted
			}
			if fate == Aborted && committed {
				continue
			}
			some := min(n-taken, r.leftOut[outcome])
			r.leftOut[outcome] -= some
			taken += some
			if outcome != receipt.Marker {
				a.Fates[fate] += some
			}
		}
	}
	return taken
}

// search looks for the remaining records in the new log, and adds up the result.
func (a *account) search() {
	if a.old.Compacted() {
		later := map[string]bool{}
		for i := range slices.Backward(a.pending) {
			r := &a.pending[i]
			if later[r.key] && r.fate == Missing {
				r.fate = Superseded
			}
			later[r.key] = true
		}
	}
	searched := a.leader == nil || a.searchLeader()
	for _, r := range a.pending {
		if r.fate != Missing {
			a.Fates[r.fate]++
			continue
		}
		r.gap.add(r.offset, r.offset+1, 1, searched)
	}
	for _, gap := range a.gaps {
		if a.Accepts(a.old.Topic) {
			a.Fates[Accepted] += gap.Records
		} else if gap.Records > 0 {
			a.Fates[Missing] += gap.Records
			a.Gaps = append(a.Gaps, *gap)
		}
	}
}

// searchLeader reads the new log from where it parts from the first evidence, until it has found every record. It reports
// whether no part of the log had to be left out.
func (a *account) searchLeader() (searched bool) {
	byContent := map[content][]*record{}
	byKey := map[string][]*record{}
	left := 0
	for i := range a.pending {
		r := &a.pending[i]
		if r.fate != Missing {
			continue
		}
		left++
		for _, c := range r.identities() {
			byContent[c] = append(byContent[c], r)
		}
		if a.old.Compacted() {
			byKey[r.key] = append(byKey[r.key], r)
		}
	}
	if left == 0 {
		return true
	}
	settle := func(r *record, fate Fate) {
		if r.fate == Missing {
			left--
		}
		r.fate = fate
	}
	l := a.leader.Log
	from := a.from
	if a.recreated() {
		from = 0
	}
	d := batch.NewDecompressor(batch.DefaultLimit)
	searched = true
	for b, err := range l.Outline(from, l.LogEndOffset) {
		if err != nil || b.Summary {
			searched = false
			continue
		}
		hidden := b.Attributes.Transactional() && a.stateIn(l, b.ProducerID, b.Base) != replica.TransactionCommitted
		if hidden || b.Control() || !b.Whole() {
			continue
		}
		for found, err := range recordsOf(l, &b, d) {
			if err != nil {
				searched = false
				break
			}
			for _, c := range found.identities() {
				same := byContent[c]
				if at := slices.IndexFunc(same, func(r *record) bool { return r.fate != Restored }); at >= 0 {
					settle(same[at], Restored)
					byContent[c] = same[at+1:]
					break
				}
			}
			if byKey[found.key] == nil {
				continue
			}
			byKey[found.key] = slices.DeleteFunc(byKey[found.key], func(r *record) bool {
				if r.fate == Missing && r.writtenMs <= found.writtenMs {
					settle(r, Superseded)
				}
				return r.fate != Missing
			})
		}
		if left == 0 || a.ctx.Err() != nil {
			break
		}
	}
	return searched
}
