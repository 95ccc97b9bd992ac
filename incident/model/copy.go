package model

import (
	"fmt"
	"iter"
	"slices"

	"kafsck/diff"
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
)

// BrokerRef identifies a broker in results. It also works for a broker whose id is unknown.
type BrokerRef struct {
	ID    int32 // valid only if Known is set
	Known bool
	Name  string // the id as text, or the folder's name
}

// RemoteTier stands for tiered storage in a list of brokers that hold some records.
var RemoteTier = BrokerRef{ID: -900, Name: "remote tier"}

// IsRemoteTier reports whether b is remote storage rather than a broker.
func (b BrokerRef) IsRemoteTier() bool { return b == RemoteTier }

// Label names the broker in a sentence: "broker 1", or the quoted name of its folder or file if it has no id.
func (b BrokerRef) Label() string {
	switch {
	case b.Known:
		return "broker " + b.Name
	case b.IsRemoteTier():
		return "the " + b.Name
	}
	return `"` + b.Name + `"`
}

// Is reports whether the broker is known to have this id.
func (b BrokerRef) Is(id int32) bool { return b.Known && b.ID == id }

// In reports whether the broker is known to have one of the ids.
func (b BrokerRef) In(ids []int32) bool { return b.Known && slices.Contains(ids, b.ID) }

// RemoteState is the state of a copy in the remote tier.
const RemoteState replica.State = "remote"

func NodeRef(id int32) BrokerRef { return BrokerRef{ID: id, Known: true, Name: fmt.Sprint(id)} }

// Copy is one set of a partition's files. It is either a live replica, or files that a broker has set aside, such
// as .deleted segments or a -stray directory.
type Copy struct {
	Index  int
	Broker BrokerRef
	State  replica.State
	Dir    string // path of the partition directory, as printed
	Log    *replica.Log
	// Err is set if a read failed. Nothing is concluded from such a copy.
	Err error
	// Extra is set if the broker has two live directories of this partition and this is the one with the older
	// epoch or the shorter log. A broker refuses to start with both.
	Extra bool
	// IsEarlier is set if the copy is in a directory that its broker no longer uses, or in a backup.
	IsEarlier bool
	// HasEarlier is set if the inputs also have an earlier copy of its broker.
	HasEarlier bool `cbor:",omitempty"`
	// Requested is set for the log of a directory with logdir.Partition.Requested.
	Requested bool
	// HasMissed is set if the copy never got a tombstone or a transaction marker; see Partition.Missed.
	HasMissed bool
	// AtStart says what a plain start does to a live replica.
	AtStart AtStart
	// IsEndCutOff is set if its end is short or damaged, and that start leaves it intact up to a lower end.
	IsEndCutOff bool
	// DropsRecords is set if it is the only replica, and that start fails on it or removes intact batches.
	DropsRecords bool
	// Fragments counts the segments, batches and bytes that could still be read from a log that had a read
	// error. It is zero if the log was read without an error.
	Fragments Extent

	// Unrelated has the Index of each copy that is only assumed to be of the same partition, and has no batch in common
	// with this one.
	Unrelated []int

	Disk *Disk
	// WasHot has the result of Hot in a shard, which stores no Disk.
	WasHot bool `cbor:",omitempty"`
	End    LogEnd
	// Override, if not nil, supplies the batches and records instead of Log.
	Override diff.Content
	// Shared caches the results of comparisons between the copies of the partition. It may be nil.
	Shared *diff.Shared
	// Clipped is set if this copy does not exist on disk. It then represents the log as it will be after the
	// broker has started and truncated it.
	Clipped bool
	// IsOutline is set for Ruling.Outline, which is Clipped too. Its Log has the leader's start, end and epochs, and its Content the
	// batches that the replica among the inputs shares with the leader.
	IsOutline bool

	extent extent.Extent
}

// Extent says where the log starts, and what Kafka has removed from it. It is zero for a copy that could not be read.
func (c *Copy) Extent() extent.Extent {
	if !c.Readable() {
		return extent.Extent{}
	}
	return c.extent
}

// SetExtent stores the answer of the rules on log starts.
func (c *Copy) SetExtent(x extent.Extent) { c.extent = x }

// Extent counts how much of a log was read.
type Extent struct {
	Segments int
	Batches  int64
	// Bytes is the size of the .log files. BytesVerified is the size of the batches whose CRC was checked.
	Bytes, BytesVerified int64
}

// Content returns the batches and records of the copy, in the form that package diff compares.
func (c *Copy) Content() diff.Content {
	if c.Override != nil {
		return c.Override
	}
	if c.Shared != nil {
		return c.Shared.Content(c.Log)
	}
	return diff.LogContent{Log: c.Log}
}

// Blocks yields the batches of Content that have offsets in [from, to).
func (c *Copy) Blocks(from, to int64) iter.Seq2[block.Block, error] {
	return c.Content().Blocks(from, to)
}

// Readable reports whether the copy exists and its log could be read.
func (c *Copy) Readable() bool {
	return c != nil && c.Err == nil && c.Log != nil
}

// IsMissing reports whether the copy stands for a directory that is gone, and that its broker would create anew.
func (c *Copy) IsMissing() bool {
	return c.Log != nil && c.Log.Partition != nil && c.Log.Partition.IsMissing
}

// WasMovedAside reports whether a repair has moved the replica's earlier log away, so that it has fetched this one from a leader.
func (c *Copy) WasMovedAside() bool {
	return slices.ContainsFunc(c.Log.Partition.Prestart, func(end *logdir.Partition) bool { return end.Origin.IsMoved })
}

// Logs returns the logs of copies, in their order.
func Logs(copies []*Copy) []*replica.Log {
	out := make([]*replica.Log, len(copies))
	for i, c := range copies {
		out[i] = c.Log
	}
	return out
}

// file returns the path that identifies the copy. That is its directory, or its first file if the copy consists of
// files set aside inside a directory.
func (c *Copy) file() string {
	if c.State.IsSetAside() && len(c.Log.Segments) > 0 {
		return c.Log.Segments[0].Log.Path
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

// EpochAt returns the leader epoch of an offset, or -1 if it is unknown. If compaction has removed the batch, the
// answer comes from leader-epoch-checkpoint.
func (c *Copy) EpochAt(offset int64) int32 {
	if at := c.Log.Epochs().At(offset); at >= 0 || offset >= c.Log.LogEndOffset {
		return at
	}
	return c.Log.CredibleLoaded().EpochFor(offset)
}

func StartAtOrAfter(c *Copy, e int32) (int64, bool) {
	return c.Log.Epochs().Known.AtOrAfter(e)
}

// StartOrLogEnd is StartAtOrAfter, or the log end offset if the copy has no such epoch.
func StartOrLogEnd(c *Copy, e int32) int64 {
	if start, ok := StartAtOrAfter(c, e); ok {
		return start
	}
	return c.Log.LogEndOffset
}

// SegmentBase returns the base offset of the last segment that begins at or below an offset, or 0.
func SegmentBase(l *replica.Log, offset int64) (base int64) {
	for _, s := range l.Segments {
		if s.BaseOffset <= offset {
			base = s.BaseOffset
		}
	}
	return base
}

// UnreadableKinds are the anomalies that make bytes of a log unreadable, so that any records in them are lost.
var UnreadableKinds = []anomaly.Kind{anomaly.BadChecksum, check.UnknownMagic, anomaly.JunkBytes, anomaly.ZeroHole}

// HasUnreadableBytes reports whether the copy has an anomaly of one of the UnreadableKinds.
func HasUnreadableBytes(c *Copy) bool {
	return slices.ContainsFunc(UnreadableKinds, func(k anomaly.Kind) bool { return c.Log.Anomalies.Counts[k] > 0 })
}

// DamagedAt reports whether a single damaged part of the copy covers all offsets in [from, to).
func DamagedAt(c *Copy, from, to int64) bool {
	if !HasUnreadableBytes(c) {
		return false
	}
	// An error here only makes the cause of the loss less exact, so it is ignored.
	anomalies, _ := c.Log.AnomaliesIn(from, to)
	return slices.ContainsFunc(anomalies, func(a anomaly.Anomaly) bool {
		return slices.Contains(UnreadableKinds, a.Kind) && a.From >= 0 && a.From <= from && to <= a.To
	})
}

// EarlierCopy returns the earlier copy of a broker that a reference names, or nil if it names another copy.
func EarlierCopy(p *Partition, ref CopyRef) *Copy {
	c, _ := lists.Find(p.Copies, func(c *Copy) bool { return c.IsEarlier && c.Ref() == ref })
	return c
}

// Moment returns "before" or "after" if the inputs have the copy's broker from two moments, and otherwise "".
func (c *Copy) Moment() string {
	return words.If(c.IsEarlier, "before", words.When(c.HasEarlier, "after"))
}

// IsKnownNotToLead reports whether the metadata name another leader than a readable copy's broker, or none. Metadata that are
// older than the log cannot say who leads it now.
func (p *Partition) IsKnownNotToLead(c *Copy) bool {
	last := p.Metadata.Last()
	return last != nil && last.Leader != c.Broker.ID && last.LeaderEpoch >= c.Log.LatestEpoch()
}

// EarlierLogs returns the readable logs that the broker of a replica had before.
func (p *Partition) EarlierLogs(after *Copy) []*Copy {
	return lists.Filter(p.Copies, func(c *Copy) bool {
		return c.IsEarlier && c.State == replica.Live && c.Broker == after.Broker && c.Readable()
	})
}

// Label names a copy in a sentence, by its broker and its moment.
func (c *Copy) Label() string { return c.Broker.Label() + words.Prefixed(" ", c.Moment()) }
