package model

import (
	"math"
	"slices"
	"time"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/activity"
	"kafsck/replica/copywindow"
)

// HotCopy describes a broker whose files were copied while it ran, so that each file shows a different moment.
type HotCopy struct {
	Broker BrokerRef
	// FromMs and ToMs bound the time in which the files were copied.
	FromMs, ToMs int64
	// Why is the evidence that the broker was running.
	Why string
	// Proved is false if the broker may have been down after all: a power failure, or an outage of the controllers,
	// would leave the same files.
	Proved bool
}

// Undetermined is a range of offsets that may or may not be lost. Either a hot copy lacks the records and they may
// have been written after the copy, or a bundle has too little detail to compare them.
type Undetermined struct {
	Broker   BrokerRef
	From, To int64 // [From, To)
	Why      string
	// Unreadable is set if the cause is a failed read, rather than a hot copy or a bundle.
	Unreadable bool
	// Uncopied is set if the cause is that some segments may not have been copied. Those are the later ones of a loose log,
	// unless IsOldest is set.
	Uncopied bool
	IsOldest bool `cbor:",omitempty"`
	// MayLackKeys is set if the replica lacks values there, unless its cleaner ran during the copy.
	MayLackKeys bool `cbor:",omitempty"`
	// Replace is the part of the Collect command that writes a new bundle. It is the same for all partitions of
	// that bundle.
	Replace string
	// Whole is set if the new bundle must have the hashes of all records of this partition.
	Whole bool
	// Collect is the command that fetches the detail that a bundle lacks. Detail is "batches" or "hashes" if a
	// supplementary bundle is enough.
	Collect, Detail string
	// ForAcks is set if the detail is needed only to look up acknowledged records.
	ForAcks bool
}

// CopySlack is how far apart the metadata logs of two disks may end even though they were copied at the same
// moment. A follower of that log lags a little, and the log grows every half second.
const CopySlack = 2 * time.Second

// These margins apply to a consumer group's commit that has no leader epoch. We find its epoch by comparing its
// time with the times of the elections. Near an unclean election that is ambiguous, for two reasons. A commit can
// be written up to CommitLag (the default max.poll.interval.ms) after its records were fetched. And the clocks of
// the group coordinator and the controller can differ by ClockMargin.
const (
	CommitLag   = 5 * time.Minute
	ClockMargin = 5 * time.Second
)

// Disk holds the evidence of when a broker's directories were copied.
type Disk struct {
	Metadata *kraft.Log // the node's own copy of the metadata log, or nil
	Newest   time.Time  // the latest plausible modification time of the node's files, or zero
	Window   copywindow.Window
	Activity activity.Value
	// AwaitsQuorum is set if the node has crashed and was started again, and no controller could record either.
	AwaitsQuorum bool
	// End is a function because it has to read the metadata of an earlier copy.
	End func() copywindow.End `cbor:"-" json:"-"`
}

// SettledBeforeMs returns a time before the first file of any running broker was copied. All copies should contain
// everything written before that time. hot is false if no broker was running.
func SettledBeforeMs(cl *Cluster) (ms int64, hot bool) {
	ms = math.MaxInt64
	for _, d := range cl.Disks {
		if d.Window.Hot() {
			ms, hot = min(ms, d.Window.SettledBeforeMs()), true
		}
	}
	return ms, hot
}

// Hot reports whether the files of the copy may have been read at different moments.
func (c *Copy) Hot() bool { return c.WasHot || (c.Disk != nil && c.Disk.Window.Hot()) }

// SeemsHot is Hot, and also covers a partition's folder that was copied without the other files of its broker. The only
// sign of running brokers is then that the replicas have one history, and end at different offsets.
func (p *Partition) SeemsHot(c *Copy) bool {
	if c.Hot() || !c.Log.Partition.IsLoose() || c.Activity().IsStatedDown() {
		return c.Hot()
	}
	live := p.ReadableLive()
	endsElsewhere := func(other *Copy) bool { return other.Log.LogEndOffset != c.Log.LogEndOffset }
	diverges := func(other *Copy) bool { return other.Log.DivergesFrom(c.Log) }
	return slices.ContainsFunc(live, endsElsewhere) && !slices.ContainsFunc(live, diverges)
}

// LogEnd says why a copied log ends below offsets that other files mention.
type LogEnd uint8

const (
	EndFinal     LogEnd = iota // the broker's log really ended there, so the offsets are missing
	EndUncertain               // the offsets were either written after the copy was made, or are lost
	EndGrowing                 // the offsets were written after the copy was made
)

// ExcuseEpochSkew marks as legitimate those differences between leader-epoch-checkpoint and the log that arise
// because a running broker updates the two files at different moments.
func ExcuseEpochSkew(c *Copy, differences []epoch.Difference) {
	l := c.Log
	for i := range differences {
		d := &differences[i]
		switch {
		case d.Legitimate || len(l.Checkpoint) == 0:
		case c.Hot() && c.End != EndFinal && (d.Kind == epoch.BeyondEnd ||
			d.Kind == epoch.EpochMissing && d.Epoch > epoch.Cache(l.Checkpoint).Latest() && l.EpochStarted[d.Epoch] >= c.Disk.Window.SettledBeforeMs()):
			d.Legitimate, d.Reason = true, "the file and the log were copied at different moments"
		}
	}
}
