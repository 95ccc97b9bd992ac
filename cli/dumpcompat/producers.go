package dumpcompat

import (
	"fmt"

	"kafsck/batch"
	"kafsck/segment"
)

// snapshot prints the producers of a .snapshot. For an invalid one Kafka prints only the reason.
func (d *dumper) snapshot() {
	f, size, err := d.open(d.path)
	if err != nil {
		d.reportUnread(err)
		return
	}
	defer f.Close()
	s, err := segment.ReadSnapshot(f, size)
	if err != nil {
		d.reportUnread(err)
		return
	}
	if p := s.Problem; p != nil {
		short := int64(s.Count) > int64(len(s.Producers)) // Kafka reads the producers before it checks the CRC
		switch {
		case p.Kind == "short", p.Kind != "version" && !p.Limit() && short:
			d.stderr("Snapshot failed schema validation: null")
		case p.Kind == "version":
			d.stderr("Snapshot contained an unknown file version " + number(s.Version))
		case p.Kind == "crc":
			d.stderr(fmt.Sprintf("Snapshot is corrupt (CRC is no longer valid). Stored crc: %d. Computed crc: %d", s.StoredCRC, s.ComputedCRC))
		default:
			d.reportIncomplete("%s", p)
		}
		return
	}
	for i := range s.Producers {
		e := &s.Producers[i]
		open := "OptionalLong.empty"
		if e.CurrentTxnFirstOffset >= 0 {
			open = "OptionalLong[" + number(e.CurrentTxnFirstOffset) + "]"
		}
		last := ""
		if e.HasBatch() {
			last = " firstSequence: " + number(batch.DecrementSequence(e.LastSequence, e.OffsetDelta)) + " lastSequence: " + number(e.LastSequence) +
				" lastOffset: " + number(e.LastOffset) + " offsetDelta: " + number(e.OffsetDelta) + " timestamp: " + number(e.Timestamp)
		}
		d.Line("producerId: ", number(e.ProducerID), " producerEpoch: ", number(e.ProducerEpoch), " coordinatorEpoch: ", number(e.CoordinatorEpoch),
			" currentTxnFirstOffset: ", open, " lastTimestamp: ", number(e.Timestamp), last)
	}
}

// txnIndex prints the aborted transactions of a .txnindex. Kafka reads them all before it prints
// the first, and throws for one whose version it does not know.
func (d *dumper) txnIndex() {
	f, size, err := d.open(d.path)
	if err != nil {
		d.reportUnread(err)
		return
	}
	defer f.Close()
	print := func(yield func(*segment.AbortedTxn)) {
		for e, err := range segment.ScanTxnIndex(f, size) {
			if err != nil {
				d.reportUnread(err)
				return
			}
			yield(&e)
		}
	}
	print(func(e *segment.AbortedTxn) {
		if d.k.Release.RefusesTxnEntry(e) {
			d.reportException("entry %d has version %d", e.Number, e.Version)
		}
	})
	print(func(e *segment.AbortedTxn) {
		// AbortedTxn.version reads the first byte of the two.
		d.Line("version: ", number(int8(e.Version>>8)), " producerId: ", number(e.ProducerID), " firstOffset: ", number(e.FirstOffset),
			" lastOffset: ", number(e.LastOffset), " lastStableOffset: ", number(e.LastStableOffset))
	})
}
