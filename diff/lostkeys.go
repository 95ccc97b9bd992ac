package diff

import (
	"cmp"
	"errors"
	"math"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/replica/block"
	"kafsck/replica/counterpart"
)

// KeyEffect says what consumers of a compacted log get for a key whose latest record is lost. The values appear in JSON.
type KeyEffect string

// The effects.
const (
	OlderValue KeyEffect = "older-value"
	NoValue    KeyEffect = "no-value"
	DeletedKey KeyEffect = "deleted-key" // the lost record is a tombstone, and the value before it is back
)

// Position orders the records of all histories of a partition.
type Position struct {
	Epoch  int32
	Offset int64
}

// Before reports whether a record was written before another one.
func (p Position) Before(o Position) bool {
	return cmp.Or(cmp.Compare(p.Epoch, o.Epoch), cmp.Compare(p.Offset, o.Offset)) < 0
}

// ErrTooManyKeys means that the lost keys do not fit in the memory budget.
var ErrTooManyKeys = errors.New("too many keys")

// lostKey has the latest lost record of a key, and the last one in the log.
type lostKey struct {
	lost, kept            Position
	isTombstone           bool
	isKept, isKeptDeleted bool
	// isSettled is set once no record that is still to be read can follow the kept one.
	isSettled bool
}

// KeyEffects returns the effect of the latest lost record of each key, by its position. It leaves out the keys that lack nothing,
// because the log has a later record, or has no value for a lost tombstone. Each holder has lost records at its offsets In. The error
// is a failed read, or ErrTooManyKeys.
func KeyEffects(log Content, holders []Witness) (map[Position]KeyEffect, error) {
	keys, lowest, err := lostKeys(holders)
	if err != nil {
		return nil, err
	}
	search := keySearch{log: log, keys: keys, unsettled: len(keys), outcomes: outcomes{content: log}, d: batch.NewDecompressor(maxBatchBytes)}
	if err := search.run(lowest); err != nil {
		return nil, err
	}
	if err := dateRetries(log, holders, keys); err != nil {
		return nil, err
	}
	effects := map[Position]KeyEffect{}
	for _, k := range keys {
		hasValue := k.isKept && !k.isKeptDeleted
		switch {
		case k.isKept && !k.kept.Before(k.lost):
		case k.isTombstone && hasValue:
			effects[k.lost] = DeletedKey
		case k.isTombstone:
		case hasValue:
			effects[k.lost] = OlderValue
		default:
			effects[k.lost] = NoValue
		}
	}
	return effects, nil
}

// lostKeys returns the keys of the committed lost records, and the lowest lost offset.
func lostKeys(holders []Witness) (keys map[uint64]*lostKey, lowest int64, err error) {
	keys = map[uint64]*lostKey{}
	lowest = math.MaxInt64
	all := outcomesOf(holders)
	for i, h := range holders {
		for e, err := range streamIn(h.Content, h.In) {
			switch {
			case err != nil:
				return nil, 0, err
			case len(keys) > budget.Scale(maxRevivedKeys):
				return nil, 0, ErrTooManyKeys
			case !e.hasKey || e.control || !isCommitted(e, &all[i], all):
				continue
			}
			lowest = min(lowest, e.offset)
			if at := (Position{e.Epoch, e.offset}); keys[e.key.Lo] == nil || keys[e.key.Lo].lost.Before(at) {
				keys[e.key.Lo] = &lostKey{lost: at, isTombstone: e.null}
			}
		}
	}
	return keys, lowest, errorOf(all)
}

// keySearch finds the last committed record of some keys in a log.
type keySearch struct {
	log       Content
	keys      map[uint64]*lostKey
	unsettled int
	start     int64      // of the log
	found     []*lostKey // the keys that had no record before the part that is being read
	outcomes  outcomes
	block     block.Block
	record    batch.Record
	d         *batch.Decompressor
}

// run reads from an offset on, and then ever larger parts before it, so that it stops early if the keys are written often.
func (s *keySearch) run(from int64) error {
	start, to := s.log.Bounds()
	s.start = start
	note := s.note
	for size := int64(nearOffsets); s.unsettled > 0 && to > start; size = min(2*size, math.MaxInt64/4) {
		from = max(min(from, to-1), start)
		s.found = s.found[:0]
		for b, err := range s.log.Blocks(from, to) {
			hasRecords := (b.Whole() || b.Summary) && !b.Control()
			if s.block = b; err == nil && hasRecords {
				err = readOr(eachRecord(s.log, &s.block, s.d, &s.record, note), nil)
			}
			if err != nil {
				return err
			}
		}
		for _, k := range s.found {
			k.isSettled = true
		}
		s.unsettled -= len(s.found)
		from, to = from-size, from
	}
	return s.outcomes.err
}

// note takes in the current record.
func (s *keySearch) note() bool {
	b, r := &s.block, &s.record
	k := s.keys[hashField(r.Key).Lo]
	if k == nil || k.isSettled || r.Offset < s.start {
		return true
	}
	if outcome := s.outcomes.of(b); outcome == counterpart.Aborted || outcome == counterpart.Open {
		return true
	}
	if !k.isKept {
		s.found = append(s.found, k)
	}
	k.isKept, k.isKeptDeleted, k.kept = true, r.Value == nil, Position{b.Epoch, r.Offset}
	return true
}

// dateRetries gives each kept record that is a retry the position of its original.
func dateRetries(log Content, holders []Witness, keys map[uint64]*lostKey) error {
	byOffset := map[int64]*lostKey{}
	for _, k := range keys {
		if k.isKept {
			byOffset[k.kept.Offset] = k
		}
	}
	for _, h := range holders {
		matches, err := Counterparts(log, h.Content)
		if err != nil {
			return err
		}
		for _, m := range matches {
			for original := m.From; original < m.To; original++ {
				if k := byOffset[original+m.Shift]; k != nil {
					k.kept = Position{h.Lineage().At(original), original}
				}
			}
		}
	}
	return nil
}
