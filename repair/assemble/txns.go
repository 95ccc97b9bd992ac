package assemble

import (
	"encoding/binary"
	"fmt"
	"slices"

	"kafsck/batch"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/replica/transactions"
)

// ChangedTxn compares a transaction of the input with the result. It returns nil if the outcome is the same.
func ChangedTxn(t *transactions.Transaction, after *TxnOutcomes, markers []damagedMarker) *plan.PlanTxn {
	x := &plan.PlanTxn{ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, From: t.First, To: t.Last + 1, Was: string(t.State)}
	lost := slices.IndexFunc(markers, func(m damagedMarker) bool {
		return m.producer == t.ProducerID && m.offset >= t.First && (t.Marker < 0 || m.offset <= t.Marker)
	})
	switch {
	case t.State == transactions.Aborted && t.FromIndex:
		x.Proof = fmt.Sprintf("according to the .txnindex, with its marker at offset %d", t.Marker)
		x.Marker = &t.Marker
	case lost >= 0:
		m := markers[lost]
		x.Was, x.Marker, x.To = m.state, &m.offset, min(x.To, m.offset)
		x.Proof = fmt.Sprintf("according to the damaged marker at offset %d, which fails its CRC", m.offset)
	case t.Doubtful():
		x.Was, x.To = plan.TxnUnknown, min(x.To, t.DoubtTo)
		x.Proof = "its marker may have been in the unreadable bytes"
	case t.State == transactions.Open && t.Damaged:
		x.Was, x.Proof = plan.TxnUnknown, "its marker may have been in the unreadable bytes"
	case t.State == transactions.Open:
		return nil // it stays open in the result
	default:
		x.Proof, x.Marker = fmt.Sprintf("according to its marker at offset %d", t.Marker), &t.Marker
	}
	if x.Now = after.Outcome(t.ProducerID, x.From, x.To); x.Now == x.Was || x.From >= x.To {
		return nil
	}
	return x
}

// MayAbort reports whether a planned log has an ABORT marker, or bytes that may have been one.
func MayAbort(r *logread.Reader, log PlannedLog) bool {
	for f := range log.Frames(r) {
		if f.Damage != nil || f.Batch.Attributes.Control() && markerType(f.Raw) != plan.TxnCommitted {
			return true
		}
	}
	return false
}

// damagedMarker holds the fields that can still be read from a control batch with a wrong CRC.
type damagedMarker struct {
	producer, offset int64
	state            string
}

// DamagedMarkers returns the markers that fail their CRC but can still be parsed.
//
//	0         21            43         57       61        ≈66       70
//	| base …  | attributes  | producer | count  | record: | key: version, type | …
func DamagedMarkers(r *logread.Reader, log *replica.Log) (out []damagedMarker) {
	const maxBytes = 256
	if !log.HasFlaws() {
		return nil
	}
	for b := range r.Blocks(log, 0, log.LogEndOffset) {
		if b.Flaws&(block.BadCRC|block.Unreadable) == block.BadCRC && b.Control() && b.ProducerID >= 0 && b.Length <= maxBytes {
			if raw, err := log.ReadRaw(b.Segment, b.Position, b.Length, nil); r.Check(err) && markerType(raw) != "" {
				out = append(out, damagedMarker{b.ProducerID, b.Base, markerType(raw)})
			}
		}
	}
	log.Release()
	return out
}

// markerType returns the outcome in the key of a control batch's first record, or "".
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
	return outcomeOf(batch.ControlType(binary.BigEndian.Uint16(rest[2:])))
}
