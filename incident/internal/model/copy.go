package model

import (
	"fmt"
	"slices"

	"kafsck/check"
	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/replica"
)

// BrokerRef identifies a broker to people and programs.
type BrokerRef struct {
	ID    int32 // meaningful when Known
	Known bool
	Name  string // the id as text, or the folder's name
}

// RemoteTier represents remote storage among the holders of records.
var RemoteTier = BrokerRef{ID: -900, Name: "remote tier"}

// IsRemoteTier reports whether b is remote storage rather than a broker.
func (b BrokerRef) IsRemoteTier() bool { return b == RemoteTier }

// RemoteState is the state of a copy in the remote tier.
const RemoteState replica.State = "remote"

func NodeRef(id int32) BrokerRef { return BrokerRef{ID: id, Known: true, Name: fmt.Sprint(id)} }

// Copy is one set of files of a partition: a live replica or something set
// aside.
type Copy struct {
	Index  int
	Broker BrokerRef
	State  replica.State
	Dir    string // shown path of the partition directory
	Log    *replica.Log
	Err    error // a failed read: nothing is concluded from this copy
	// Extra marks a second live directory of the same broker: the one of the older epoch, or the
	// shorter one. The broker does not start with both.
	Extra bool
	// Fragments counts what was read of a log that could not be read whole, all zero otherwise.
	Fragments Extent

	Disk *Disk
	End  LogEnd
	// Override replaces Log as the source of batches and records; nil for a log on disk.
	Override diff.Content
	// Shared holds the results of comparisons among the copies of the partition; may be nil.
	Shared *diff.Shared
	// Clipped marks the predicted state of a log whose start truncates it.
	Clipped bool
}

// Extent is how much of a log was read.
type Extent struct {
	Segments             int
	Batches              int64
	Bytes, BytesVerified int64 // of .log files; those of batches whose CRC was checked
}

// Content returns the copy for comparison.
func (c *Copy) Content() diff.Content {
	if c.Override != nil {
		return c.Override
	}
	if c.Shared != nil {
		return c.Shared.Content(c.Log)
	}
	return diff.LogContent{Log: c.Log}
}

func (c *Copy) Readable() bool { return c.Err == nil && c.Log != nil }

// Logs returns the logs of copies, in their order.
func Logs(copies []*Copy) []*replica.Log {
	out := make([]*replica.Log, len(copies))
	for i, c := range copies {
		out[i] = c.Log
	}
	return out
}

// file names the copy in lists: the directory, or the first file when files of
// it were set aside.
func (c *Copy) file() string {
	switch c.State {
	case replica.Deleted, replica.Swap, replica.Replaced, replica.Cleaned:
		if len(c.Log.Segments) > 0 {
			return c.Log.Segments[0].Log.Path
		}
	}
	return c.Dir
}

func (c *Copy) Ref() CopyRef { return CopyRef{Broker: c.Broker, State: c.State, File: c.file()} }

// CopyRef names a copy that holds lost records.
type CopyRef struct {
	Broker BrokerRef
	State  replica.State
	File   string
}

// EpochAt returns the leader epoch of an offset, or -1. The checkpoint answers for offsets that
// compaction has emptied.
func (c *Copy) EpochAt(offset int64) int32 {
	if at := c.Log.Lineage.At(offset); at >= 0 || offset >= c.Log.LogEndOffset {
		return at
	}
	return c.Log.Loaded.EpochFor(offset)
}

func StartAtOrAfter(c *Copy, e int32) (int64, bool) {
	return epoch.StartAtOrAfter(c.Log.Lineage, c.Log.Checkpoint, e)
}

// UnreadableKinds are the anomalies of batches, or of what may have been some, that nobody can read.
var UnreadableKinds = []replica.AnomalyKind{replica.BadChecksum, check.UnknownMagic, replica.JunkBytes, replica.ZeroHole}

// DamagedAt reports whether one stretch of a copy that nobody can read has all the offsets [from, to).
func DamagedAt(c *Copy, from, to int64) bool {
	if !slices.ContainsFunc(UnreadableKinds, func(k replica.AnomalyKind) bool { return c.Log.Anomalies.Counts[k] > 0 }) {
		return false
	}
	anomalies, _ := c.Log.AnomaliesIn(from, to) // after a failed read the loss only gets a less exact cause
	return slices.ContainsFunc(anomalies, func(a replica.Anomaly) bool {
		return slices.Contains(UnreadableKinds, a.Kind) && a.From >= 0 && a.From <= from && to <= a.To
	})
}
