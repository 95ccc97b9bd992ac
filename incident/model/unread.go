package model

import "kafsck/logdir"

// UnreadDir lists the bytes of a directory that were not checked.
type UnreadDir struct {
	Broker BrokerRef
	Dir    *logdir.Partition
	// Unread is empty for a bundle, because collect has checked every byte on the node. The entry for a snapshot
	// has Segment -1.
	Unread []logdir.UnreadRange
}
