package assemble

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"kafsck/batch"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
	"kafsck/segment"
)

// ChangedTxn holds a transaction of the input against the result, nil where it ends as it did.
func ChangedTxn(t *replica.Transaction, after *TxnOutcomes, markers []damagedMarker) *plan.PlanTxn {
	x := &plan.PlanTxn{ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, From: t.First, To: t.Last + 1, Was: string(t.State)}
	lost := slices.IndexFunc(markers, func(m damagedMarker) bool {
		return m.producer == t.ProducerID && m.offset >= t.First && (t.Marker < 0 || m.offset <= t.Marker)
	})
	switch {
	case t.State == replica.TransactionAborted && t.FromIndex:
		x.Proof = fmt.Sprintf("the .txnindex says so, and that its marker was at offset %d", t.Marker)
		x.Marker = &t.Marker
	case lost >= 0:
		m := markers[lost]
		x.Was, x.Marker, x.To = m.state, &m.offset, min(x.To, m.offset)
		x.Proof = fmt.Sprintf("the damaged marker at offset %d still says so, which no checksum bears out", m.offset)
	case t.Doubtful():
		x.Was, x.To = plan.TxnUnknown, min(x.To, t.DoubtTo)
		x.Proof = "its marker may have stood in the bytes that cannot be read"
	case t.State == replica.TransactionOpen && t.Damaged:
		x.Was, x.Proof = plan.TxnUnknown, "its marker may have stood in the bytes that cannot be read"
	case t.State == replica.TransactionOpen:
		return nil // and nothing here ends it
	default:
		x.Proof, x.Marker = fmt.Sprintf("by its marker at offset %d", t.Marker), &t.Marker
	}
	if x.Now = after.Outcome(t.ProducerID, x.From, x.To); x.Now == x.Was || x.From >= x.To {
		return nil
	}
	return x
}

// TxnOutcomes is how transactions end in the promised log.
type TxnOutcomes struct {
	ctx     context.Context
	logs    map[string][]FileRange
	aborted map[int64][]segment.AbortedTxn // by producer
	open    map[int64]int64                // first offset, by producer
	end     int64
}

// FollowTxns follows the producers through a promised log, nil where bytes stay in it that are no batch.
func FollowTxns(ctx context.Context, logs map[string][]FileRange, end int64) (*TxnOutcomes, error) {
	e := &TxnOutcomes{ctx: ctx, logs: logs, aborted: map[int64][]segment.AbortedTxn{}, open: map[int64]int64{}, end: end}
	state, err := replica.NewRebuild(nil, 0)
	if err != nil {
		return nil, err
	}
	state.To = e.end
	var entries bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(e.logs)) {
		j, err := openRanges(e.logs[name])
		if err == nil {
			err = state.Read(ctx, j, j.size, &entries)
			j.close()
		}
		if _, ok := errors.AsType[*segment.Unsound](err); ok {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	for t, err := range segment.ScanTxnIndex(bytes.NewReader(entries.Bytes()), int64(entries.Len())) {
		if err != nil {
			return nil, err
		}
		e.aborted[t.ProducerID] = append(e.aborted[t.ProducerID], t)
	}
	b := state.Snapshot()
	snap, err := segment.ReadSnapshot(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		return nil, err
	}
	for _, p := range snap.Producers {
		if p.CurrentTxnFirstOffset >= 0 {
			e.open[p.ProducerID] = p.CurrentTxnFirstOffset
		}
	}
	return e, nil
}

// Outcome is what becomes of a producer's transactional records at offsets [from, to).
func (e *TxnOutcomes) Outcome(producer, from, to int64) string {
	if first, ok := e.open[producer]; ok && first < to {
		return plan.TxnOpen
	}
	for _, t := range e.aborted[producer] {
		if t.FirstOffset < to && t.LastOffset >= from {
			return plan.TxnAborted
		}
	}
	return plan.TxnCommitted
}

// CountRecords counts the records of a transaction that are in the promised log.
func (e *TxnOutcomes) CountRecords(x *plan.PlanTxn) (n int64, err error) {
	err = e.EachDataBatch(func(h *batch.Header) bool {
		if h.BaseOffset < x.To && h.ProducerID == x.ProducerID && h.BaseOffset >= x.From {
			n += int64(max(h.RecordCount, 0))
		}
		return h.BaseOffset < x.To
	})
	return n, err
}

// EachDataBatch calls each with the transactional batches of the promised log, markers left out, until it wants no more.
func (e *TxnOutcomes) EachDataBatch(each func(h *batch.Header) bool) error {
	for _, name := range slices.Sorted(maps.Keys(e.logs)) {
		j, err := openRanges(e.logs[name])
		if err != nil {
			return err
		}
		for f, err := range segment.Walk(j, j.size, segment.ScanOptions{}) {
			if err == nil {
				err = e.ctx.Err()
			}
			if err != nil {
				j.close()
				return err
			}
			if f.Kind != segment.Batch || f.Damage != nil {
				continue
			}
			h := &f.Batch.Header
			if h.BaseOffset >= e.end || h.Attributes.Transactional() && !h.Attributes.Control() && !each(h) {
				break
			}
		}
		j.close()
	}
	return nil
}

// damagedMarker is what a control batch with a wrong CRC still says.
type damagedMarker struct {
	producer, offset int64
	state            string
}

// DamagedMarkers are those of the log as it lies there whose header and record can still be made out.
//
//	0         21            43         57       61        ≈66       70
//	| base …  | attributes  | producer | count  | record: | key: version, type | …
func DamagedMarkers(log *replica.Log) ([]damagedMarker, error) {
	const most = 256
	var out []damagedMarker
	for b, err := range log.Blocks(0, log.LogEndOffset) {
		switch {
		case err != nil:
			return nil, err
		case b.Flaws&replica.BadCRC == 0 || b.Flaws&replica.Unreadable != 0 || !b.Control() || b.ProducerID < 0 || b.Length > most || b.Legacy:
			continue
		}
		raw := make([]byte, b.Length)
		h, err := log.Segments[b.Segment].Log.Open()
		if err != nil {
			return nil, err
		}
		_, err = h.ReadAt(raw, b.Position)
		h.Close()
		if err != nil && err != io.EOF {
			return nil, err
		}
		if state := markerType(raw); state != "" {
			out = append(out, damagedMarker{b.ProducerID, b.Base, state})
		}
	}
	return out, nil
}

// markerType reads the type of the first record's key of a control batch, "" where it is none.
func markerType(raw []byte) string {
	const records = 61
	if len(raw) < records {
		return ""
	}
	rest := raw[records:]
	for i := range 5 { // length, attributes, timestamp delta, offset delta, key length
		if i == 1 {
			if len(rest) == 0 {
				return ""
			}
			rest = rest[1:]
			continue
		}
		v, n := binary.Varint(rest)
		if n <= 0 || i == 4 && v != 4 {
			return ""
		}
		rest = rest[n:]
	}
	if len(rest) < 4 || binary.BigEndian.Uint16(rest) != 0 {
		return ""
	}
	switch batch.ControlType(binary.BigEndian.Uint16(rest[2:])) {
	case batch.ControlAbort:
		return plan.TxnAborted
	case batch.ControlCommit:
		return plan.TxnCommitted
	}
	return ""
}
