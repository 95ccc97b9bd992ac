package visibility

import (
	"context"
	"math"

	"kafsck/replica/block"
	"kafsck/replica/transactions"
	"kafsck/replica/txnindex"
)

// damagedBatch is the outcome for a batch that fails its CRC. It is kept because each of its records is looked up.
type damagedBatch struct {
	base, producer int64
	state          TransactionState
}

// ofDamaged returns the state of a batch that fails its CRC. Such a batch begins no transaction when the log is read, so
// nothing has noticed whether the damage hides its marker too.
func (s *States) ofDamaged(ctx context.Context, b *block.Block) (TransactionState, error) {
	if last := s.damaged; last.state != "" && last.base == b.Base && last.producer == b.ProducerID {
		return last.state, nil
	}
	if s.log.FromBundle() {
		return Unknown, nil
	}
	state, err := s.byOwnMarker(ctx, b)
	if err == nil && state == Unknown {
		state, err = s.byTxnIndex(b)
	}
	if err != nil {
		return "", err
	}
	s.damaged = damagedBatch{b.Base, b.ProducerID, state}
	return state, nil
}

// byOwnMarker returns the outcome of the producer's next marker, if no earlier one can be hidden before it.
func (s *States) byOwnMarker(ctx context.Context, b *block.Block) (TransactionState, error) {
	next := b.Base
	for x, err := range s.log.Blocks(b.Base, math.MaxInt64) {
		if err != nil {
			return "", err
		}
		isBatchItself := x.Base == b.Base && x.Flaws == block.BadCRC
		followsGap := x.Base > next && !s.compacted
		switch {
		case isBatchItself:
		case !x.Whole() || followsGap || ctx.Err() != nil:
			return Unknown, ctx.Err()
		case x.Control() && x.ProducerID == b.ProducerID:
			return s.ofMarker(ctx, x.Base)
		}
		next = x.Next()
	}
	return Unknown, nil
}

// ofMarker returns the outcome that the control batch at an offset gives. It is Unknown if the cleaner has emptied it.
func (s *States) ofMarker(ctx context.Context, offset int64) (TransactionState, error) {
	for t, err := range s.log.TransactionsAt(ctx, offset) {
		switch {
		case err != nil:
			return "", err
		case t.Marker != offset:
			return Unknown, nil
		case t.State == transactions.Aborted:
			return Aborted, nil
		default:
			return Committed, nil
		}
	}
	return Unknown, nil
}

// byTxnIndex returns Aborted if a .txnindex lists the batch, and otherwise Unknown. The entry is in the segment of the
// marker, which may be a later one.
func (s *States) byTxnIndex(b *block.Block) (TransactionState, error) {
	var index txnindex.Cursor
	for i, segment := range s.log.Segments {
		if i+1 < len(s.log.Segments) && s.log.Segments[i+1].BaseOffset <= b.Base {
			continue
		}
		index.Open(segment.TxnIndex, segment.BaseOffset)
		for {
			found, err := index.Take()
			if err != nil {
				return "", err
			}
			e := &index.Entry
			if !found || e.Refused() || e.Version != 0 {
				break
			}
			if e.ProducerID == b.ProducerID && e.FirstOffset <= b.Base && b.Base < e.LastOffset {
				return Aborted, nil
			}
			if e.LastStableOffset > b.Base { // every transaction that has the batch had ended by then
				return Unknown, nil
			}
		}
	}
	return Unknown, nil
}
