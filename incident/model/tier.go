package model

import (
	"kafsck/incident/check"
)

// RemoteList is what the inputs say about a partition's segments in remote storage.
type RemoteList struct {
	// Held are the segments that the remote tier has. Deleted are those that it had, which still show their epochs.
	Held, Deleted []check.RemoteSegment
	// Listed is set if some input names a segment of the partition, even an unfinished one.
	Listed bool
	// Searched is set if some partition of __remote_log_metadata is among the inputs.
	Searched bool
	// MayLackOldest is set if records of __remote_log_metadata are gone or could not be read.
	MayLackOldest bool
}

// Tier describes a copy that counts as tiered. Its offsets [Start, LocalStart) may be only in remote storage.
type Tier struct {
	// Start is the start of the entire log. If no checkpoint has it, it may be too low, which costs no record.
	Start int64
	// LocalStart is the base offset of the first local segment.
	LocalStart int64
	Why        string // the evidence that the log is tiered, for people
}

// HasRemotePart reports whether the log may start below its first local segment. The receiver may be nil.
func (t *Tier) HasRemotePart() bool { return t != nil && t.Start < t.LocalStart }

// TierOf returns nil unless a copy counts as tiered, and its first local segment begins above 0. It shows Extent.Remote.
func (p *Partition) TierOf(c *Copy) *Tier {
	if !c.Readable() || LocalStart(c) == 0 {
		return nil
	}
	remote := c.Extent().Remote
	if !remote.IsPossible() {
		return nil
	}
	return &Tier{Start: remote.Offset, LocalStart: LocalStart(c), Why: remote.Why}
}

// MayBeTiered is false only if current cluster metadata show that the topic has no remote storage.
func (p *Partition) MayBeTiered() bool { return p.Metadata.Topic == nil || p.Stale || p.Tiered() }
