package recordlist

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/records/search"
	"kafsck/replica"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
)

// A search keeps at most maxHits rows. A row holds its complete record only if that has at most keptHitBytes bytes.
const (
	maxHits      = 20_000
	keptHitBytes = 1 << 10
)

// found is the state of a search. Each delivered value replaces the previous one.
type found struct {
	rows []*row
	// done means that the search has ended by itself, and full that it ended at maxHits.
	done, full bool
	searched   int64 // records, in all copies
	search.Doubts
	// gaps counts the places that could not be searched, and firstGap gives the log and the cause for the first.
	gaps     int
	firstGap string
	unread   error // the first failed read
}

// doubts returns a sentence for each reason why a search that has read all it could may have missed records.
func (f *found) doubts() (reasons []string) {
	if f.gaps > 0 {
		parts := words.Count(f.gaps, "damaged or missing part", "damaged or missing parts")
		reasons = append(reasons, parts+" of the logs could not be searched"+words.If(f.gaps > 1, ", the first", ",")+" in "+f.firstGap+".")
	}
	if len(f.Untested) > 0 {
		reasons = append(reasons, words.Records(f.Untested.Total())+" could not be searched, such as one with "+string(f.Untested[0].Cause)+".")
	}
	for _, note := range f.Notes("give --value-format schema and --schemas") {
		reasons = append(reasons, note+".")
	}
	return reasons
}

// scan is a running search.
type scan struct {
	found
	query    Query
	prepared search.Query
	engine   *search.Search
	progress func(bytes int64)
	emit     func(any) bool
	due      func() bool
	changed  bool

	// The hits in the current partition; those of earlier ones are in found.rows.
	current []*row
	seen    map[content]int // index into current
	seed    maphash.Seed
	// tooSmall is the size up to which no further record is among the largest.
	tooSmall int64
}

// content identifies a record across the replicas of a partition.
type content struct {
	offset, timestamp int64
	epoch             int32
	damaged           bool
	hash              uint64
}

// searchTask returns the task that searches either the given logs or all logs of some partitions.
func searchTask(q Query, logs sources, partitions []*partition) ui.Task {
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		s := &scan{query: q, prepared: q.forSearch(), emit: emit, due: ui.Throttle(), seed: maphash.MakeSeed()}
		groups := s.begin(ctx, words.If(q.largest, "finding the largest", "searching"), logs, partitions)
		reader := s.engine.Reader(ctx, 1)
		defer reader.Close()
		for _, c := range slices.Concat(groups...) {
			s.plan(ctx, reader, c)
		}
		for _, copies := range groups {
			s.search(ctx, reader, copies)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		s.done = true
		return s.snapshot()
	})
}

// size estimates how many bytes a search reads of a source.
func (s *source) size() (n int64) {
	log := s.log
	for _, seg := range log.Segments[log.SegmentOf(s.from) : log.SegmentOf(s.to-1)+1] {
		n += max(seg.Log.Size, 0)
	}
	return n
}

// search reads the copies of one partition.
func (s *scan) search(ctx context.Context, reader *search.Reader, copies sources) {
	s.seen = map[content]int{}
	complete := true
	for _, c := range copies {
		if s.full || ctx.Err() != nil {
			break
		}
		err := s.read(ctx, reader, c, func(at place, p *search.Part, _ int64) bool { return s.addMatches(c, at, p) })
		s.unread = cmp.Or(s.unread, err)
		complete = complete && err == nil
	}
	hits := s.sorted()
	hasAll := complete && !s.full && !s.query.largest
	if s.query.isKey() && hasAll && len(copies) > 1 && len(hits) > 0 {
		newest := newestOnEachReplica(hits, copies)
		for i, r := range hits {
			changed := *r
			changed.newest = newest
			hits[i] = &changed
		}
	}
	s.rows, s.current = append(s.rows, hits...), nil
}

// addMatches keeps the matches in a frame, and reports whether there is room for more. It also delivers the hits so far.
func (s *scan) addMatches(c *source, at place, p *search.Part) bool {
	if s.changed && s.due() {
		s.changed = false
		s.emit(s.snapshot())
	}
	for nth, r := range p.Matches() {
		at.nth = nth
		if !s.add(c, at, (*record.Record)(r)) {
			return false
		}
	}
	return true
}

// add keeps a matching record, and reports whether there is room for more.
func (s *scan) add(log *source, at place, r *record.Record) bool {
	if after := s.query.after; after != nil && !after.precedes(log, at) {
		return true
	}
	if r.Len < s.tooSmall {
		return true
	}
	id := s.contentOf(r)
	i, known := s.seen[id]
	if !known && s.query.largest && r.Len == s.tooSmall {
		return true
	}
	s.changed = true
	if known {
		changed := *s.current[i] // the screen may still be using the old row
		changed.holders, changed.lost = append(slices.Clip(changed.holders), log), changed.lost || log.isLost(r.Offset)
		s.current[i] = &changed
		return true
	}
	if s.full = len(s.rows)+len(s.current) == maxHits; s.full {
		return false
	}
	hit := recordRow(log, at, r, keptHitBytes)
	hit.holders, hit.value = []*source{log}, cmp.Or(s.query.excerpt(&log.decoder, r), hit.value)
	s.seen[id], s.current = len(s.current), append(s.current, hit)
	if s.query.largest && len(s.rows)+len(s.current) == 2*largestRows {
		s.dropSmall()
	}
	return true
}

func (s *scan) contentOf(r *record.Record) content {
	sum := maphash.Bytes(s.seed, r.Key)*31 + maphash.Bytes(s.seed, r.Value)
	if r.Value == nil {
		sum++
	}
	for _, h := range r.Headers {
		sum = (sum*31+maphash.String(s.seed, h.Key))*31 + maphash.Bytes(s.seed, h.Value)
	}
	damaged := r.Frame.Damage != nil || r.Frame.Kind == segment.Embedded
	return content{r.Offset, r.Timestamp, r.Header().PartitionLeaderEpoch, damaged, sum}
}

// sorted returns the hits of the current partition by offset.
func (s *scan) sorted() []*row {
	return slices.SortedStableFunc(slices.Values(s.current), func(a, b *row) int { return cmp.Compare(a.record.Offset, b.record.Offset) })
}

func (s *scan) snapshot() found {
	f := s.found
	f.rows = slices.Concat(s.rows, s.sorted())
	if s.query.largest {
		f.rows = largestOf(f.rows)
	} else if s.query.byTime {
		f.rows = mergedByTime(f.rows)
	}
	f.Untested = slices.Clone(s.Untested)
	return f
}

// newestOnEachReplica says which of the hits for a key is the newest on each replica. On a compacted topic, that is the
// value the replica keeps.
func newestOnEachReplica(hits []*row, copies sources) string {
	var order []*row
	brokers := map[*row][]string{}
	for _, c := range copies {
		if c.state != replica.Live {
			continue
		}
		var newest *row // nil if the replica lacks the key
		for _, r := range hits {
			if slices.Contains(r.holders, c) {
				newest = r
			}
		}
		if brokers[newest] == nil {
			order = append(order, newest)
		}
		brokers[newest] = append(brokers[newest], c.holder())
	}
	var parts []string
	for _, r := range order {
		what := "none"
		if r != nil {
			what = fmt.Sprintf("offset %d", r.record.Offset)
			if r.tombstone {
				what += " (tombstone)"
			}
		}
		parts = append(parts, what+" on "+brokersText(brokers[r]))
	}
	return strings.Join(parts, ", ")
}
