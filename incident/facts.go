package incident

import "kafsck/incident/model"

// Facts is what the verdict needs to know about a partition beyond its results. See Partition.Facts.
type Facts = model.Facts

// Hanging is a transaction that only an operator can end.
type Hanging = model.Hanging

// Unproved is a transaction without a marker of its own, whose records must be exported because it may have been committed.
type Unproved = model.Unproved

// Branch is a range of offsets in one copy.
type Branch = model.Branch

// Branches returns the records that a leader change has left only in the other copies, and not in c.
func Branches(c *Copy, copies []*Copy) []Branch { return model.Branches(c, copies) }

// Period is a span of time.
type Period = model.Period

// BundledBroker is a broker whose input is a bundle.
type BundledBroker = model.BundledBroker

// IsRunning reports whether the cluster state shows a broker as registered and not fenced, and its disk does not
// contradict that.
func IsRunning(cl *Cluster, id int32) bool { return model.IsRunning(cl, id) }

// MayBeRunning is IsRunning, but also holds if a gap in the metadata may hide the broker's return.
func MayBeRunning(cl *Cluster, id int32) bool { return model.MayBeRunning(cl, id) }

// RecordRange is some records of one partition.
type RecordRange = model.RecordRange

// Takeover is an unclean election, with the brokers whose absence led to it.
type Takeover = model.Takeover

// Downtime says when a broker went offline.
type Downtime = model.Downtime
