package model

import (
	"slices"

	"kafsck/broker"
	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/internal/base/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// Starts are the next starts of all brokers among the inputs.
type Starts struct {
	Brokers []*BrokerStart

	ByDir map[*logdir.Partition]StartedDir
}

// StartedDir is a partition directory with the start that it is part of.
type StartedDir struct {
	Start     *BrokerStart
	Dir       *broker.StartedDir
	Partition *broker.StartedPartition
}

// BrokerStart is the next start of one broker.
type BrokerStart struct {
	Broker  BrokerRef
	Cluster *Cluster
	*broker.Started
	// Asked: the metadata say which directories belong on the broker. Otherwise strays cannot be predicted.
	Asked bool
	// MetadataLoss says that this voter has lost metadata which the quorum cannot replace; "" mostly.
	MetadataLoss string
	// MetadataAbsent: no metadata log is among the inputs of this KRaft node's cluster. The prediction
	// assumes that it was only left out of the copy.
	MetadataAbsent bool
	// Refetches is set if the node is among Cluster.Refetching. QuorumUnknown adds that its metadata log is
	// known to be incomplete, and that the inputs do not show a quorum from which it could fetch.
	Refetches, QuorumUnknown bool
	// Doubt says why DoubtFile may make the start fail, where the model cannot decide; "" mostly.
	Doubt, DoubtFile string
	// Blocked: too few voters are fit to start, and this node depends on them.
	Blocked bool
	// Advice says how to remove the cause of a failure or of Doubt, where no repair does; "" mostly.
	Advice string
	// OldestRelease is set if the start fails because the release is older than this one.
	OldestRelease broker.Version
	// Settings is nil unless server.properties files were given.
	Settings *SettingsCheck
}

// SettingsCheck says how far a node's server.properties was compared with its directories.
type SettingsCheck struct {
	File     string   // "" if none of the files is this node's
	Compared []string // keys
	// NotCompared has a phrase for each setting that the prediction needed and could not use.
	NotCompared []string
}

// PartitionStart is what the next start does to one partition directory.
type PartitionStart struct {
	*broker.StartedPartition
	Start *BrokerStart
	Dir   *broker.StartedDir
	// Gone are the records that the start removes and that no leader's log holds: the losses of the partition
	// where it is known the leader, else what no other live copy among the inputs holds.
	Gone []GoneRecords
	// StrayRecords counts all records of a directory that the start deletes as a stray.
	StrayRecords int64
	// Cut is what the start takes off the log itself.
	Cut CutTotals
	// BelowWatermark are the offsets from the new log end up to the directory's high watermark where
	// the start cuts the log: they had been committed. Empty mostly. WatermarkHeldBy are the brokers
	// whose live logs reach over all of them.
	BelowWatermark  replica.Span
	WatermarkHeldBy []BrokerRef
	// WatermarkCutBy are those whose log reaches over them, but is damaged there, or is cut by the
	// start of that broker as well.
	WatermarkCutBy []BrokerRef
	// Hidden are offsets from the new log end on of whole batches that stay in the files, where the
	// start cuts nothing: nobody reads them, and new records take their offsets. Empty mostly.
	Hidden replica.Span
	// Compacted: the cleanup policy of the topic includes compact.
	Compacted bool
	// RemovedAt is the metadata offset at which the topic was deleted, -1 if it was not.
	RemovedAt int64
	// Follows is what the broker does next as a follower; nil where it leads, or nothing is known.
	Follows *Follows
	// LeaderAway is the leader by the metadata whose log is not among the inputs: what this broker cuts
	// as its follower is not known.
	LeaderAway *BrokerRef
	// Unled: nobody leads, and who is elected decides how many records are lost.
	Unled bool
	// CopiedRunning: the directory is sound and was copied from a running broker, so Cut describes
	// the copy only.
	CopiedRunning bool
}

// GoneRecords are records that a broker removes: a start with one file, a follower off its log.
type GoneRecords struct {
	File      string // shown path of the .log; "" of a follower
	State     replica.State
	Action    broker.Action
	From, To  int64 // offsets [From, To)
	Records   int64
	Committed commitment.Grade // Unknown where there is no leader
	// Lost: the leader's log lacks the records. False: there is no leader, or this is the leader's log itself,
	// and no other live copy among the inputs holds them.
	Lost   bool
	HeldBy []BrokerRef // brokers whose live logs hold them too
	// Of is the loss that the records are part of; nil unless Lost.
	Of *Loss
}

// Counts reports whether the records may have been committed.
func (g *GoneRecords) Counts() bool { return g.Committed != commitment.No }

// CutTotals adds up what a start takes off a log: the whole records, and the bytes that are part of
// none.
type CutTotals struct {
	Logs    int   // .log files that are cut or deleted
	Bytes   int64 // in total
	Records int64 // in whole batches
	Zeros   int64 // bytes of zeros at the end of a file, as preallocation and a power cut leave them
	Torn    int64 // bytes of a batch that was never written to its end
	Damaged int64 // offsets of damaged bytes: how many records stood there is not known
	// Replaced are bytes of files whose place a finished compaction takes; they are in none of the others.
	Replaced int64
}

// Harmless reports whether only zeros are removed.
func (t *CutTotals) Harmless() bool { return t.Records == 0 && t.Bytes > 0 && t.Bytes == t.Zeros }

// Follows is what a broker does to its log after its start, when it meets the leader.
type Follows struct {
	Leader BrokerRef
	Guess  bool // the leader is one
	broker.Truncation
	// Lost are the records that it discards and that the leader lacks.
	Lost []GoneRecords
}

// Count adds up the lost records of one grade.
func (f *Follows) Count(grade commitment.Grade) int64 { return countGone(f.Lost, grade) }

func countGone(list []GoneRecords, grade commitment.Grade) int64 {
	var n int64
	for i := range list {
		if list[i].Committed == grade {
			n += list[i].Records
		}
	}
	return n
}

// LossesWith is those of some losses that a copy holds in ranges.
func LossesWith(losses []Loss, c *Copy, ranges []replica.Span) ([]GoneRecords, error) {
	me := c.Ref()
	var out []GoneRecords
	for l := range Pieces(losses) {
		if l.From == nil || l.To == nil || !slices.Contains(l.Copies, me) {
			continue
		}
		for _, s := range spans.Clip(ranges, *l.From, *l.To) {
			n, err := CountRecords(c, s)
			if err != nil {
				return nil, err
			}
			g := GoneRecords{From: s.From, To: s.To, Records: n, Committed: l.Committed, Lost: true, Of: l}
			for _, x := range l.Copies {
				if x.State == replica.Live && x != me && !slices.Contains(g.HeldBy, x.Broker) {
					g.HeldBy = append(g.HeldBy, x.Broker)
				}
			}
			if n > 0 || l.DataRecords != nil && *l.DataRecords == 0 { // a range of markers alone counts too
				out = append(out, g)
			}
		}
	}
	if !slices.ContainsFunc(out, func(g GoneRecords) bool { return g.Records > 0 }) {
		return nil, nil
	}
	return out, nil
}

// CountRecords counts the records of a copy in a span.
func CountRecords(c *Copy, s replica.Span) (int64, error) {
	var n int64
	for b, err := range c.Content().Blocks(s.From, s.To) {
		if err != nil {
			return 0, err
		}
		if !b.Whole() || b.Control() {
			continue
		}
		k, err := diff.CountRecords(c.Content(), &b, max(b.Base, s.From), min(b.Next(), s.To))
		if err != nil {
			return 0, err
		}
		n += k
	}
	return n, nil
}

// DroppedOffsets is the offsets that a follower drops: from the batch that the cut lies inside of to its
// log end, or, in a rebuild, everything.
func DroppedOffsets(c *Copy, mine broker.State, t broker.Truncation) ([]replica.Span, error) {
	from := t.To
	switch {
	case t.Rebuild:
		from = c.Log.LogStartOffset
	case t.To >= mine.LogEnd:
		return nil, nil
	default:
		for b, err := range c.Content().Blocks(t.To, t.To+1) {
			if err != nil {
				return nil, err
			}
			from = min(from, b.Base)
		}
	}
	if from >= mine.LogEnd {
		return nil, nil
	}
	return []replica.Span{{From: from, To: mine.LogEnd}}, nil
}
