package closing

import (
	"cmp"
	"hash/maphash"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/verdict/keep"
)

// pendingBytes is the part of the memory budget for each pending record. It takes up to a quarter of that.
const pendingBytes = 1 << 10

// maxReplaced bounds how many replaced records are remembered from earlier searches.
const maxReplaced = 1 << 20

// pending is a record of the first evidence that has to be looked for by its content.
type pending struct {
	record
	lack  *lack
	proof proof
	// leftOut is why a restore did not send it, or "".
	leftOut receipt.Outcome
	settled bool
}

// search accounts for the pending records. A large loss takes several searches, of which each skips the batches that
// the earlier ones have matched.
func (a *account) search() {
	if a.old.Compacted() && len(a.pending) > 0 {
		a.dropReplaced()
	}
	searched := len(a.pending) == 0 || a.leader == nil || a.searchNewLog()
	for i := range a.pending {
		switch r := &a.pending[i]; {
		case r.settled:
		case r.leftOut != "":
			a.countLeftOut(r.leftOut, 1)
		default:
			a.addMissing(r.lack, r.offset, r.offset+1, r.proof, searched)
		}
	}
	a.pending = a.pending[:0]
}

func (r *pending) position() diff.Position {
	return diff.Position{Epoch: r.lack.Epoch, Offset: r.offset}
}

// dropReplaced accounts for the pending records whose key has a later record in the first evidence. That one is
// accounted for in its turn.
func (a *account) dropReplaced() {
	last := make(map[uint64]diff.Position, len(a.pending))
	first := a.pending[0].position()
	for i := range a.pending {
		r := &a.pending[i]
		last[r.key] = r.position()
		if r.position().Before(first) {
			first = r.position()
		}
	}
	a.lastSequences = map[producer]int32{}
	for _, x := range a.lacks {
		switch {
		case x.Epoch == first.Epoch:
			a.noteLastRecords(last, x, max(x.From, first.Offset))
		case x.Epoch > first.Epoch:
			a.noteLastRecords(last, x, x.From)
		}
	}
	before := len(a.pending)
	if a.replaced == nil || len(a.replaced) > maxReplaced {
		a.replaced = map[uint64]bool{}
	}
	a.pending = slices.DeleteFunc(a.pending, func(r pending) bool {
		isReplaced := r.position().Before(last[r.key])
		if isReplaced {
			a.replaced[maphash.Comparable(seed, r.Content())] = true
		}
		if request, ok := r.Request(); ok && isReplaced {
			a.replaced[maphash.Comparable(seed, request)] = true
		}
		return isReplaced
	})
	a.count(Superseded, int64(before-len(a.pending)))
}

// noteLastRecords raises the positions of some keys to those of their records in a lack.
func (a *account) noteLastRecords(last map[uint64]diff.Position, x *lack, from int64) {
	for b := range a.blocksOf(x.Copy.Log, from, x.To) {
		if b.Summary || !x.concerns(&b) {
			continue
		}
		if replica.IsNumbered(&b) {
			a.lastSequences[producer{b.ProducerID, b.ProducerEpoch}] = b.LastSequence()
		}
		if a.isAborted(x.Copy.Log, &b) {
			continue
		}
		for r, err := range recordsOf(x.Copy.Log, &b, a.decompressors.lost) {
			at := diff.Position{Epoch: x.Epoch, Offset: r.offset}
			if known, ok := last[r.key]; ok && err == nil && known.Before(at) {
				last[r.key] = at
			}
		}
	}
}

// wanted indexes the pending records for one search.
type wanted struct {
	// byContent has all of them, and byRequest those whose retries can be recognised. A restore keeps the timestamps unless the
	// broker sets them, so untimed has the others. predicted has those that a restore expects from a pipeline.
	byContent, byRequest, untimed, predicted index
	// newest describes the records that the new log has for each of their keys, if the topic is compacted.
	newest map[uint64]newestValue
	left   int
	// lostBodies counts the untimed records by their bodies. balance has, by producer, its copies of them minus its other
	// records. It stays negative for the producers of the lost records.
	lostBodies map[uint64]int
	balance    map[int64]int64
}

// newestValue describes the records of one key in the new log.
type newestValue struct {
	// offset is the highest of all. written is the last position of those that are no copies of earlier ones.
	offset  int64
	written diff.Position
	// ms is the highest timestamp since the logs parted.
	ms int64
}

// producer is one session of an idempotent producer.
type producer struct {
	id    int64
	epoch int16
}

func (a *account) indexPending() *wanted {
	w := &wanted{newest: map[uint64]newestValue{}, left: len(a.pending), lostBodies: map[uint64]int{}, balance: map[int64]int64{}}
	for i := range slices.Backward(a.pending) {
		r := &a.pending[i]
		w.byContent.push(maphash.Comparable(seed, r.Content()), r)
		if request, ok := r.Request(); ok {
			w.byRequest.push(maphash.Comparable(seed, request), r)
		}
		if r.IsAppendTime {
			w.untimed.push(r.Body, r)
			w.lostBodies[r.Body]++
			w.balance[r.ProducerID] = math.MinInt64 / 2
		}
		if r.leftOut == receipt.Reproduced {
			w.predicted.push(r.Body, r)
		}
		if a.old.Compacted() {
			w.newest[r.key] = newestValue{math.MinInt64, diff.Position{Epoch: math.MinInt32, Offset: 0}, math.MinInt64}
		}
	}
	return w
}

// searchNewLog reads the new log from where it parts from the first evidence, until it has found every pending record.
// It reports whether no part of the log had to be left out.
func (a *account) searchNewLog() (searched bool) {
	w := a.indexPending()
	searched = a.eachNewRecord(func(found record) { a.match(w, &found) }, func() bool { return w.left == 0 })
	for i := range a.pending {
		r := &a.pending[i]
		if newest, ok := w.newest[r.key]; ok && !r.settled && newest.supersedes(r) {
			r.settled = true
			a.count(Superseded, 1)
		}
	}
	return searched
}

// eachNewRecord passes on the unmatched records that can be copies of lost ones, until isDone says so. It reports whether
// no part of the log had to be left out.
func (a *account) eachNewRecord(use func(record), isDone func() bool) (searched bool) {
	from := a.from
	if len(a.removed) > 0 {
		from = min(from, a.removed[0].From)
	}
	unread := a.searchRange(a.leader.Log, from, a.leader.Log.LogEndOffset, use, isDone)
	// A quick bundle lacks the hashes of older records. The first evidence may have those, such as a producer's retries.
	for _, c := range keep.Sources(a.old) {
		own := keep.Intact(a.old, c)
		var shared []replica.Span
		for _, s := range own.Without(own.Without(a.held)).All() {
			shared = append(shared, s)
		}
		left := spans.Without(unread, shared)
		for _, s := range spans.Intersect(spans.Merge(shared), unread) {
			left = append(left, a.searchRange(c.Log, s.From, s.To, use, isDone)...)
		}
		unread = spans.Merge(left)
	}
	return len(unread) == 0
}

// supersedes goes by leader epochs and offsets. A later timestamp is enough too, because offsets can have been used again without
// a higher epoch, and because only its timestamp dates a record that a restore has sent.
func (v newestValue) supersedes(r *pending) bool {
	if r.lack.removed {
		return v.offset > r.offset
	}
	return r.position().Before(v.written) || v.ms >= r.Timestamp
}

// searchRange passes on the records that the new log has at some offsets, as l shows them. It returns what l does not show.
func (a *account) searchRange(l *replica.Log, from, to int64, use func(record), isDone func() bool) (unread []replica.Span) {
	for b := range a.blocksOf(l, from, to) {
		span := replica.Span{From: max(b.Base, from), To: min(b.Next(), to)}
		switch {
		case isDone():
			return nil
		case b.Summary:
			unread = spans.Append(unread, span)
			continue
		case b.Control() || !b.Whole() || a.matched.hasAll(b.Base, b.Next()):
			continue
		case b.Attributes.Transactional() && a.stateIn(a.leader.Log, b.ProducerID, b.Base) != transactions.Committed:
			continue
		}
		for found, err := range recordsOf(l, &b, a.decompressors.lost) {
			if err != nil {
				unread = spans.Append(unread, span)
			} else if !a.matched.has(found.offset) {
				use(found)
			}
		}
	}
	return unread
}

// match lets a record of the new log account for at most one pending record, or else notes it as a value of its key.
func (a *account) match(w *wanted, found *record) {
	var r *pending
	if request, ok := found.Request(); ok {
		hash := maphash.Comparable(seed, request)
		if a.replaced[hash] {
			return
		}
		r = w.byRequest.pop(hash)
	}
	isRetry := r != nil
	if r == nil {
		r = w.byContent.pop(maphash.Comparable(seed, found.Content()))
	}
	if r == nil {
		r = w.predicted.pop(found.Body)
	}
	if r == nil && w.mayBeReplay(found) {
		r = w.untimed.pop(found.Body)
	}
	if r != nil {
		r.settled = true
		w.left--
		w.addToBalance(found, 1)
		a.matched.add(found.offset)
		if !isRetry || a.wasLost(r) { // retries are part of every change of leader
			a.count(cmp.Or(leftOutFates[r.leftOut], Restored), 1)
		}
		return
	}
	if w.lostBodies[found.Body] == 0 {
		w.addToBalance(found, -1)
	}
	if newest, ok := w.newest[found.key]; ok {
		newest.offset = max(newest.offset, found.offset)
		if found.offset >= a.from && !a.repeatsReplaced(found) {
			newest.ms = max(newest.ms, found.Timestamp)
			if at := (diff.Position{Epoch: found.epoch, Offset: found.offset}); newest.written.Before(at) && !batch.IsRestoreProducer(found.ProducerID) {
				newest.written = at
			}
		}
		w.newest[found.key] = newest
	}
}

// repeatsReplaced reports whether a record of the new log is a retry or a replay of a lost value that a later one had replaced.
func (a *account) repeatsReplaced(found *record) bool {
	last, isKnown := a.lastSequences[producer{found.ProducerID, found.ProducerEpoch}]
	isRetry := isKnown && 0 <= found.Sequence && found.Sequence <= last
	return isRetry || a.replaced[maphash.Comparable(seed, found.Content())]
}

// mayBeReplay reports whether a record with a broker's timestamp can be a lost one that was sent again. Topics repeat
// their values, so that takes a restore, or a value that was lost only once and a new producer that has mostly
// written such values.
func (w *wanted) mayBeReplay(found *record) bool {
	isReplaying := found.ProducerID >= 0 && w.balance[found.ProducerID] >= 0
	return batch.IsRestoreProducer(found.ProducerID) || isReplaying && w.lostBodies[found.Body] == 1
}

func (w *wanted) addToBalance(found *record, n int64) {
	if len(w.lostBodies) > 0 {
		w.balance[found.ProducerID] += n
	}
}

// index has a stack of pending records for each hash. The stacks share one slice, because most have one record.
type index struct {
	top   map[uint64]int // counts from 1
	nodes []indexNode
}

type indexNode struct {
	record *pending
	below  int
}

func (x *index) push(hash uint64, r *pending) {
	if x.top == nil {
		x.top = map[uint64]int{}
	}
	x.nodes = append(x.nodes, indexNode{r, x.top[hash]})
	x.top[hash] = len(x.nodes)
}

// pop returns the next record with a hash that is not settled, or nil.
func (x *index) pop(hash uint64) *pending {
	for at := x.top[hash]; at > 0; {
		node := x.nodes[at-1]
		at = node.below
		x.top[hash] = at
		if !node.record.settled {
			return node.record
		}
	}
	return nil
}
