package diff

import (
	"cmp"
	"iter"
	"math"

	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/counterpart"
)

// Witness is a copy of a compacted log whose records count at the ascending offsets In. Its transaction markers count wherever
// they are.
type Witness struct {
	Content
	In []replica.Span
}

// Unreplaced returns those of some ascending offsets at which a holder has a record, and no witness has a later committed
// record of its key. The error is a failed read.
func Unreplaced(holder Content, offsets []replica.Span, witnesses []Witness) (rest []replica.Span, err error) {
	keys := newLatestKeys()
	defer keys.store.Close()
	for e, err := range streamIn(holder, offsets) {
		if err != nil {
			return nil, err
		}
		if e.hasKey && !e.control {
			keys.add(e.key.Lo, candidate{offset: e.offset})
		}
	}
	all := outcomesOf(witnesses)
	for i := 0; i < len(witnesses) && keys.waiting(); i++ {
		for e, err := range streamIn(witnesses[i].Content, spans.Clip(witnesses[i].In, offsets[0].From, math.MaxInt64)) {
			if err != nil {
				return nil, err
			}
			if e.hasKey && !e.control && isCommitted(e, &all[i], all) {
				keys.supersede(e.key.Lo, e.offset)
			}
			if !keys.waiting() {
				break
			}
		}
	}
	latest, err := keys.appendLatest(nil)
	lists.SortBy(latest, func(c candidate) int64 { return c.offset })
	for _, c := range latest {
		rest = spans.Append(rest, replica.Span{From: c.offset, To: c.offset + 1})
	}
	return rest, cmp.Or(err, errorOf(all))
}

func outcomesOf(witnesses []Witness) []outcomes {
	all := make([]outcomes, len(witnesses))
	for i, w := range witnesses {
		all[i].content = w.Content
	}
	return all
}

// errorOf returns the first failed read of some outcomes.
func errorOf(all []outcomes) (err error) {
	for _, o := range all {
		err = cmp.Or(err, o.err)
	}
	return err
}

// isCommitted reports whether consumers get a record. If its own copy has no marker for it, the others must agree on a commit.
func isCommitted(e *entry, own *outcomes, all []outcomes) (isProved bool) {
	if outcome := own.of(e.Block); outcome != counterpart.Open {
		return outcome != counterpart.Aborted
	}
	for other := range lists.Pointers(all) {
		switch other.of(e.Block) {
		case counterpart.Aborted:
			return false
		case counterpart.Committed:
			isProved = true
		}
	}
	return isProved
}

// nearOffsets is the distance up to which reading on costs less than seeking.
const nearOffsets = 4096

// streamIn is stream for ascending ranges, of which there may be many in one batch.
func streamIn(c Content, offsets []replica.Span) iter.Seq2[*entry, error] {
	return func(yield func(*entry, error) bool) {
		for rest := offsets; len(rest) > 0; {
			near := 1
			for near < len(rest) && rest[near].From-rest[near-1].To < nearOffsets {
				near++
			}
			for e, err := range stream(c, rest[0].From, rest[near-1].To) {
				isWanted := err != nil || spans.OverlapsSorted(rest[:near], e.offset, e.offset+1)
				if isWanted && !yield(e, err) {
					return
				}
			}
			rest = rest[near:]
		}
	}
}
