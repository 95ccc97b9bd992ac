package model

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/logdir"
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
		v := cl.Disks[b].Activity
		ref := cl.BrokerRefs[b]
		isOnlyShort := len(short) == 1 && short[0].Broker == ref
		switch {
		case v.IsStatedDown():
			return nil // the operator has named the brokers that were down
		case v.Runs() && b.HasPartitions() && p.mayBeInSync(ref):
			return nil
		case !v.IsAssumed():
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

// LosesIfAllDown reports whether the files also fit a power cut of all nodes, after which Kafka can elect a replica that lacks
// the last records of another one. A running cluster whose followers lag leaves the same files.
func (p *Partition) LosesIfAllDown() bool {
	last := lists.LastOrNil(p.Changes)
	isLed := last != nil && last.Leader >= 0 && !p.Stale
	if !isLed || p.PendingCrash() != nil || p.Cluster.showsWhoRan() {
		return false
	}
	// Another replica that is longer than all of these has a loss already.
	inSync := lists.Filter(p.ReadableLive(), func(c *Copy) bool { return c.Broker.In(last.ISR) })
	isFlushed := func(c *Copy) bool { return c.Log.Partition.LogDir.CleanShutdown }
	isShort := func(c *Copy) bool {
		return slices.ContainsFunc(inSync, func(other *Copy) bool { return Continues(other, c) && !other.Disk.outlasts(c.Disk) })
	}
	return !slices.ContainsFunc(inSync, isFlushed) && slices.ContainsFunc(inSync, isShort)
}

// outlasts reports whether a node still received metadata when another one was copied, or had gone down. Its later records
// then were not acknowledged by that one.
func (d *Disk) outlasts(other *Disk) bool {
	return d.Metadata != nil && other.Metadata != nil && d.Metadata.EndTimeMs-other.Metadata.EndTimeMs > CopySlack.Milliseconds()
}

// showsWhoRan reports whether a broker is proved to have been running, or the operator has stated who was.
func (cl *Cluster) showsWhoRan() bool {
	return cl.Survey != nil || slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool {
		v := cl.Disks[b].Activity
		return b.HasPartitions() && (v.Runs() || v.IsStatedDown())
	})
}
