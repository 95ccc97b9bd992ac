package recordlist

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/replica"
	"kafsck/segment"
	"kafsck/tui/internal/record"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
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
	// skipped counts damaged places, and undecodable the records that a condition could not test.
	skipped, undecodable int64
	cause                string // why the first record could not be tested; see query.Condition.UndecodableCause
	unread               error  // the first failed read
}

// scan is a running search.
type scan struct {
	found
	matcher *matcher
	walker  walker
	emit    func(any) bool
	due     func() bool
	changed bool

	// The hits in the current partition; those of earlier ones are in found.rows.
	current []*row
	seen    map[content]int // index into current
	seed    maphash.Seed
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
		s := &scan{matcher: q.matcher(), emit: emit, due: ui.Throttle(), seed: maphash.MakeSeed()}
		dirs, total := directories(partitions), int64(0)
		for _, list := range dirs {
			total += state.LogBytes(list...)
		}
		for _, log := range logs {
			total += log.size()
		}
		s.walker = walker{long: true, onRead: ui.Progress(ctx, "searching", total, true), wants: s.wants, record: s.record, gap: s.gap}
		for _, log := range logs {
			s.search(ctx, sources{log})
		}
		index := 0
		for _, p := range partitions {
			copies, err := p.sources(dirs[p])
			for _, c := range copies {
				c.index, index = index, index+1
			}
			s.unread = cmp.Or(s.unread, err)
			if s.search(ctx, copies); s.full || ctx.Err() != nil {
				break
			}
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
func (s *scan) search(ctx context.Context, copies sources) {
	s.seen = map[content]int{}
	complete := true
	for _, c := range copies {
		if s.full || ctx.Err() != nil {
			return
		}
		s.walker.source = c
		s.matcher.begin(c)
		from, err := c.start(ctx)
		if err == nil {
			_, err = s.walker.walk(ctx, from)
		}
		s.unread, complete = cmp.Or(s.unread, err), complete && err == nil
	}
	hits := s.sorted()
	if s.matcher.isKey() && complete && !s.full && len(copies) > 1 && len(hits) > 0 {
		newest := newestOnEachReplica(hits, copies)
		for i, r := range hits {
			changed := *r
			changed.newest = newest
			hits[i] = &changed
		}
	}
	s.rows, s.current = append(s.rows, hits...), nil
}

// wants is called for every batch, so it is also where the hits so far are delivered.
func (s *scan) wants(f *segment.Frame) bool {
	if s.changed && s.due() {
		s.changed = false
		s.emit(s.snapshot())
	}
	s.matcher.line.At.File = s.walker.source.log.Segments[s.walker.segment].Log.Path
	return s.matcher.mayMatch(f)
}

func (s *scan) gap(_ place, g gap) bool {
	if g.level >= narrate.LevelDamage {
		s.skipped++
	}
	return true
}

func (s *scan) record(at place, r *record.Record) bool {
	if !s.matcher.matches(r) {
		return true
	}
	log, id := s.walker.source, s.contentOf(r)
	s.changed = true
	if i, known := s.seen[id]; known {
		changed := *s.current[i] // the screen may still be using the old row
		changed.holders, changed.lost = append(slices.Clip(changed.holders), log), changed.lost || log.isLost(r.Offset)
		s.current[i] = &changed
		return true
	}
	if s.full = len(s.rows)+len(s.current) == maxHits; s.full {
		return false
	}
	hit := recordRow(log, at, r, keptHitBytes)
	hit.holders, hit.value = []*source{log}, cmp.Or(s.matcher.excerpt(r), hit.value)
	s.seen[id], s.current = len(s.current), append(s.current, hit)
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
	f.rows, f.undecodable, f.cause = slices.Concat(s.rows, s.sorted()), s.matcher.undecodable, s.matcher.cause
	if s.matcher.where != nil {
		f.undecodable += s.matcher.where.Failed
	}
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
		brokers[newest] = append(brokers[newest], c.broker)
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
