package epochfile

import (
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// damageKinds are the anomalies that hide a batch's epoch.
var damageKinds = []anomaly.Kind{anomaly.BadChecksum, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.TornTail, anomaly.EmbeddedBatch}

func (d *draft) addUnknown(format string, args ...any) {
	d.unknowns = append(d.unknowns, fmt.Sprintf(format, args...))
}

// listUnknowns lists what the inputs cannot determine about the new file.
func (d *draft) listUnknowns(p *model.Partition) {
	switch {
	case d.log.Batches == 0 && d.end > 0 && len(d.entries) == 0:
		d.addUnknown("this log has no batches, so the epochs before its end, offset %d, cannot be determined", d.end)
	case d.log.Batches == 0 && (d.end > d.start || len(d.entries) > 0):
		d.addUnknown("this log has no batches, so the entries from other sources cannot be checked against it")
	}
	if slices.ContainsFunc(d.entries, func(e EpochEntry) bool { return e.Source == Sibling }) {
		d.addUnknown("some start offsets were taken from other replicas. If this replica caught up from a compacted log, its original file may have had later start offsets; Kafka works with either")
	}
	d.unknownStarts()
	d.unknowns = append(d.unknowns, d.unconfirmed...)
	n := 0
	for _, k := range damageKinds {
		n += d.log.Anomalies.Counts[k]
	}
	if n > 0 {
		d.addUnknown("this log is unreadable in %d place(s); if all batches of an epoch were in those places, that epoch has no entry", n)
	}
	c := NewestLeadership(p)
	if c != nil && !p.Stale && d.copy.Broker.Known && c.Leader == d.copy.Broker.ID && c.LeaderEpoch > d.latest() && d.entryOf(c.LeaderEpoch) == nil {
		d.addUnknown("according to the metadata (offset %d), this broker is the leader in epoch %d, but it wrote no batch in that epoch. "+
			"The new file omits the epoch, as Kafka would at the next start (--keep-empty-tail includes it)", c.Offset, c.LeaderEpoch)
	}
}

// unknownStarts reports each epoch whose first batch follows a gap. The epoch may have begun inside the gap, and other
// epochs may have had records there.
func (d *draft) unknownStarts() {
	for i, e := range d.entries {
		if e.Source != Headers || e.StartOffset <= d.provedBelow {
			continue
		}
		stretch := d.gapAt(e.StartOffset - 1)
		if stretch.to != e.StartOffset || stretch.above <= stretch.below {
			continue
		}
		from := max(stretch.from, d.cut)
		if d.cut < 0 && len(d.log.Segments) > 0 {
			from = max(from, d.log.Segments[0].BaseOffset)
		}
		if from >= e.StartOffset {
			continue
		}
		below := stretch.below
		if i > 0 {
			below = d.entries[i-1].Epoch
			from = max(from, d.entries[i-1].StartOffset)
		}
		why := "compacted, expired or moved to remote storage"
		if d.damaged(from, e.StartOffset) {
			why = "damaged"
		}
		text := fmt.Sprintf("the batches at offsets %d–%d are %s, so epoch %d may have begun there", from, e.StartOffset-1, why, e.Epoch)
		switch between := e.Epoch - 1 - below; {
		case between == 1:
			text += fmt.Sprintf(", and epoch %d may have had records there", e.Epoch-1)
		case between > 1:
			text += fmt.Sprintf(", and epochs %d–%d may have had records there", below+1, e.Epoch-1)
		}
		d.addUnknown("%s", text)
		d.undetermined = append(d.undetermined, replica.Span{From: from, To: e.StartOffset})
	}
}

// damaged reports whether something unreadable lies in the offsets [from, to).
func (d *draft) damaged(from, to int64) bool {
	return d.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return slices.Contains(damageKinds, a.Kind) && a.From < to && a.To > from
	})
}

// NewestLeadership returns the partition's latest change in the metadata, or nil.
func NewestLeadership(p *model.Partition) *kraft.Change {
	if p.Ruling.Removed || len(p.Changes) == 0 {
		return nil
	}
	return lists.LastOrNil(p.Changes)
}

// IsDamaged reports whether a log has unreadable bytes.
func IsDamaged(l *replica.Log) bool {
	return slices.ContainsFunc(damageKinds, func(k anomaly.Kind) bool { return l.Anomalies.Counts[k] > 0 })
}
