package placement

import (
	"math/bits"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/logdir/logseek"
	"kafsck/replica/block"
)

// query is an intact batch whose offset its neighbours do not confirm. Block has the offset that
// the header claims.
type query struct {
	block.Block
	log       *Log
	rejected  bool // it is unusable unless other evidence confirms it
	nested    bool // it lies in an island, so equal bytes elsewhere or a checkpoint prove nothing
	confirmed bool
	repeats   []int64 // other offsets at which the same batch occurs in its own log
	sightings []sighting
}

// sighting is the same batch in another copy, at another offset.
type sighting struct {
	log       *Log
	base      int64
	confirmed bool
}

const maxSightings = 8

// gatherEvidence checks the offsets that adjacent batches do not confirm against other evidence:
// each log's checkpoints and indexes, and the other copies.
func gatherEvidence(logs []*Log) {
	var queries []*query
	for _, l := range logs {
		if !l.suspect {
			continue
		}
		first := len(queries)
		for b := range l.Confirmed() {
			if b.passesCRC() && b.support != confirmed && len(queries) < maxTracked {
				q := &query{Block: b.Block, log: l, rejected: b.Class == Unconfirmed || b.Class == WrongOffset, nested: b.support == nested}
				q.Base, q.Last = b.claimed, b.claimed+b.Last-b.Base
				queries = append(queries, q)
			}
		}
		l.consultFiles(queries[first:])
	}
	if len(queries) > 0 {
		consultCopies(logs, queries)
	}
	changed := map[*Log]bool{}
	for _, q := range queries {
		if s := q.verdict(); s != unsupported {
			q.log.evidence[PlaceOf(&q.Block)], changed[q.log] = s, true
		}
	}
	for l := range changed {
		l.measure()
	}
}

// consultFiles confirms a batch if a checkpoint names the offset at either of its ends, or if an
// index entry has its position and last offset. An index entry for an append of several batches has
// a later offset, and does not count.
func (l *Log) consultFiles(queries []*query) {
	open, segments := map[Place]*query{}, []int{}
	for _, q := range queries {
		q.confirmed = !q.nested && (l.endsAt(q.Next()) || !q.Legacy && slices.Contains(l.Epochs, epoch.Entry{Epoch: q.Epoch, StartOffset: q.Base}))
		if q.rejected && !q.confirmed && l.Segments[q.Segment].Index != nil {
			open[PlaceOf(&q.Block)], segments = q, append(segments, q.Segment)
		}
	}
	for _, i := range slices.Compact(segments) {
		s := l.Segments[i]
		for e, err := range logseek.IndexEntries(l.read.Ctx, s.Index, s.BaseOffset) {
			if err != nil {
				l.IndexErrors = append(l.IndexErrors, err)
			} else if q := open[Place{i, e.Position}]; q != nil && e.Offset == q.Last {
				q.confirmed, l.Indexes = true, append(l.Indexes, s.Index)
			}
		}
	}
}

// consultCopies searches the other copies for each queried batch. It also accepts a confirmed batch
// that begins or ends with the same offset at the same position of the same segment.
func consultCopies(logs []*Log, queries []*query) {
	type boundary struct{ segmentBase, position, offset int64 }
	boundaries := func(l *Log, b *block.Block) (start, end boundary) {
		base := l.Segments[b.Segment].BaseOffset
		return boundary{base, b.Position, b.Base}, boundary{base, b.Position + b.Length, b.Next()}
	}
	byCRC, byStart, byEnd := map[uint32][]*query{}, map[boundary][]*query{}, map[boundary][]*query{}
	for _, q := range queries {
		lists.AppendAt(byCRC, q.CRC, q)
		if start, end := boundaries(q.log, &q.Block); q.rejected {
			byStart[start], byEnd[end] = append(byStart[start], q), append(byEnd[end], q)
		}
	}
	for _, l := range logs {
		for b := range l.Confirmed() {
			for _, q := range byCRC[b.CRC] {
				if b.header != garbage && b.support != nested && b.Length == q.Length && b.Magic == q.Magic {
					q.sight(l, b)
				}
			}
			if start, end := boundaries(l, &b.Block); b.support == confirmed && b.passesCRC() {
				for _, q := range slices.Concat(byStart[start], byStart[end], byEnd[start]) {
					q.confirmed = q.confirmed || q.log != l
				}
			}
		}
	}
}

// sight records that the batch b of log l has the same content as the queried batch.
func (q *query) sight(l *Log, b *Batch) {
	base := b.WrittenBase
	if b.passesCRC() {
		base = b.claimed
	}
	switch {
	case l == q.log:
		if b.passesCRC() && PlaceOf(&b.Block) != PlaceOf(&q.Block) && len(q.repeats) < maxSightings {
			q.repeats = append(q.repeats, base)
		}
	case base == q.Base:
		q.confirmed = q.confirmed || !q.nested || b.support == confirmed && b.passesCRC()
	case b.passesCRC() && b.Flaws&block.SuspectBase == 0 && !q.Legacy && b.Last-b.Base == q.Last-q.Base && len(q.sightings) < maxSightings:
		q.sightings = append(q.sightings, sighting{l, base, b.support == confirmed || l.EpochMatches(&b.Block) && !q.log.EpochMatches(&q.Block)})
	}
}

// verdict weighs the evidence on the queried batch's offset. The offset is refuted if another copy
// has the batch at a different, confirmed offset, or if two copies agree on a different offset.
//
// Timestamps and sequence numbers make the batches of an idempotent producer unique. A batch
// without a producer id may have been sent twice, so a sighting of it counts only if the two
// offsets differ in a single bit.
func (q *query) verdict() (result support) {
	if q.confirmed {
		return confirmed
	}
	for i, s := range q.sightings {
		if slices.Contains(q.repeats, s.base) || q.ProducerID < 0 && bits.OnesCount64(uint64(s.base^q.Base)) != 1 {
			continue
		}
		if s.confirmed || slices.ContainsFunc(q.sightings[i+1:], func(o sighting) bool { return o.base == s.base && o.log != s.log }) {
			return refuted
		}
		result = contested
	}
	return result
}
