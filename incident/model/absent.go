package model

import (
	"slices"

	"kafsck/internal/lists"
)

// AbsentReplicas are the brokers to which the metadata assign a partition, and of which no replica was read.
type AbsentReplicas struct {
	// NotGiven are those whose disks can still be added, and Dead those whose disks are gone for good.
	NotGiven, Dead []int32
	// Unread are among the inputs, but have no readable directory of the partition.
	Unread []int32
	// unnamed counts the replicas without a broker id, each of which may be one of those.
	unnamed int
}

// AbsentReplicas is the one answer to "is a replica absent?". It is empty without metadata.
func (p *Partition) AbsentReplicas() (a AbsentReplicas) {
	last := lists.LastOrNil(p.Changes)
	if last == nil {
		return a
	}
	read := p.ReadableLive()
	a.unnamed = len(lists.Without(read, func(c *Copy) bool { return c.Broker.Known }))
	for _, id := range last.Replicas {
		_, isRelabelled := p.Cluster.Relabelled[id]
		switch {
		case slices.ContainsFunc(read, func(c *Copy) bool { return c.Broker.Is(id) }):
		case slices.Contains(p.Cluster.Dead, id):
			a.Dead = append(a.Dead, id)
		case p.Cluster.Broker(id) == nil && !isRelabelled:
			a.NotGiven = append(a.NotGiven, id)
		default:
			a.Unread = append(a.Unread, id)
		}
	}
	return a
}

// Any reports whether some replica was not read, for whatever reason.
func (a AbsentReplicas) Any() bool { return len(a.NotGiven)+len(a.Dead)+len(a.Unread) > a.unnamed }

// AnyExists is like Any, but leaves out the dead disks.
func (a AbsentReplicas) AnyExists() bool { return len(a.NotGiven)+len(a.Unread) > a.unnamed }

// LacksDisk reports whether the inputs lack the disks of such a broker.
func (a AbsentReplicas) LacksDisk() bool { return len(a.NotGiven)+len(a.Dead) > 0 }
