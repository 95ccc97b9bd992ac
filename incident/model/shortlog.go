package model

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/replica/copywindow"
)

// MayHaveCrashed returns the brokers that may have lost power together with a replica whose log ends below its own high
// watermark. If the controllers went down too, that log is the only sign of the crash, and Kafka can still elect it. The
// result is empty if the inputs or the operator show who was running.
func (p *Partition) MayHaveCrashed() (brokers []BrokerRef) {
	short := lists.Filter(p.ReadableLive(), p.isShortAndElectable)
	if len(short) == 0 || p.Ruling.Removed || p.PendingCrash() != nil {
		return nil
	}
	cl := p.Cluster
	for _, b := range cl.Brokers {
		w := cl.Disks[b].Window
		ref := cl.BrokerRefs[b]
		isRunning := w.State == copywindow.Running || w.Confirmed || copywindow.SeenRunning(b)
		isOnlyShort := len(short) == 1 && short[0].Broker == ref
		switch {
		case w.Confirmed && w.State == copywindow.Stopped:
			return nil // the operator has named the brokers that were down
		case isRunning && b.HasPartitions() && p.mayBeInSync(ref):
			return nil
		case isRunning || w.State == copywindow.Stopped:
		case b.HasPartitions() && ref.Known && !isOnlyShort:
			brokers = append(brokers, ref)
		}
	}
	return brokers
}

func (p *Partition) isShortAndElectable(c *Copy) bool {
	watermark := c.Log.HighWatermark
	isShort := watermark != nil && *watermark > c.Log.LogEndOffset
	return isShort && c.End == EndFinal && p.mayBeInSync(c.Broker)
}

// mayBeInSync reports whether a broker is in the ISR of a partition with a leader, or has a replica if the ISR is not known.
func (p *Partition) mayBeInSync(b BrokerRef) bool {
	if last := lists.LastOrNil(p.Changes); last != nil && !p.Stale {
		return last.Leader >= 0 && b.In(last.ISR)
	}
	return slices.ContainsFunc(p.Live(), func(c *Copy) bool { return c.Broker == b })
}
