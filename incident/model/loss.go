package model

import (
	"iter"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// Loss is a range of records that the leader's log does not have.
type Loss struct {
	From, To *int64 // offsets [From, To); nil if unknown
	Records  *int64
	// Epochs identify the history that the records belong to. Without a copy, they may be only its last epoch. Show WrittenIn.
	Epochs []int32
	// PossibleEpochs and AreEpochsShown are the answer of WrittenIn for a loss without a copy.
	PossibleEpochs []int32 `cbor:",omitempty"`
	AreEpochsShown bool    `cbor:",omitempty"`
	// Basis is "copy" if some copy still holds the records, and "trace" if only indirect evidence shows that they
	// existed.
	Basis        string
	ToExact      bool
	Committed    commitment.Grade
	Acknowledged commitment.Acked
	Evidence     []commitment.Evidence
	HeldBy       []BrokerRef
	Copies       []CopyRef
	Cause        string
	// Files names the individual files that hold the records. It covers only those Copies that consist of
	// renamed files inside a partition directory, such as .deleted segments.
	Files []CopyRef
	// MendedBy lists the brokers from which a repair can copy the records back, if the leader's log lacks them only
	// because it is damaged. It is nil if no such broker is known.
	MendedBy []BrokerRef
	// Election is the election that caused the loss, or nil if none is known.
	Election *Election
	// AskFor lists brokers that may still hold the records but whose disks are not among the inputs. They were the
	// leader, or in the ISR or ELR, before the election. It is set only if no given copy holds the records.
	AskFor []int32
	// MayHaveMore lists the brokers whose replica is not among the inputs, and may hold lost records that no given
	// copy has. The range itself is exact, but a total that includes it is a lower bound.
	MayHaveMore []int32
	// Uncounted says which further records the same fault may have taken, although no input shows them. UncountedAfter
	// says that of the records after To, and Uncounted repeats it if there are no others. Read both through More.
	Uncounted, UncountedAfter string
	// IsUncountedOnlyAfter is set if Uncounted is that repetition.
	IsUncountedOnlyAfter bool `cbor:",omitempty"`
	// UncountedFrom is set if those records lie directly below From. It is their first offset, usually the fork.
	UncountedFrom *int64
	// Uncopied is set if the records are in earlier segments than those among the inputs.
	Uncopied bool
	// RestsOnGuess is set if the leader is a guess, and another replica that may lead instead has the records, or was not read.
	RestsOnGuess bool `cbor:",omitempty"`
	// DroppedBy is set if the leader's log is not among the inputs. It had the records in its earlier copy, and lacks them now.
	DroppedBy *BrokerRef `cbor:",omitempty"`
	// Groups lists the consumer groups that had already read some of the lost records.
	Groups []GroupLoss
	// GroupsUnknown says why Groups may be incomplete. It is empty if the list is complete.
	GroupsUnknown string
	// FirstMs and LastMs are the timestamps of the oldest and the newest lost record, or -1 if unknown. Where records
	// could not be read, FirstMs is an earlier bound.
	FirstMs, LastMs int64
	// FirstBatchMs is the newest timestamp in the first lost batch. The lower offsets had been written by then.
	FirstBatchMs int64
	// DataRecords is Records without the control records, and is nil if Records is nil. If no copy holds the range,
	// control records cannot be recognised and the two are equal.
	DataRecords *int64
	// AbortedRecords counts those of the DataRecords that belong to aborted transactions.
	AbortedRecords int64
	// Unclassified is set if no copy holds the records and the partition uses transactions. An unknown share of
	// Records is then transaction markers and aborted records.
	Unclassified bool
	// Estimated is set if a bundle lacks batch headers or record hashes, so that the range comes from leader epochs and
	// log ends. The counts may then include markers, and aborted, compacted or retried records. FirstMs and LastMs may
	// be those of the nearest batches outside the range.
	Estimated bool
	// Keys counts those whose latest record is among the lost ones. It is set only for a compacted topic, if a copy has the records and
	// no repair brings them back.
	Keys *KeyCounts `cbor:",omitempty"`
	// Parts splits the loss by which replicas hold which records. It is set only for a divergence in a compacted
	// partition. HeldBy and Copies then list every replica that holds any part. See Pieces.
	Parts []Loss
}

// WrittenIn returns the leader epochs in which the records can have been written. They are certain only if batches or a
// credible checkpoint show them.
func (l *Loss) WrittenIn() (epochs []int32, areCertain bool) {
	if len(l.PossibleEpochs) > 0 {
		return l.PossibleEpochs, l.AreEpochsShown
	}
	return l.Epochs, l.Basis == "copy" && len(l.Epochs) > 0
}

// Counts reports whether the loss counts towards the verdict and the exit code. It does if the records may
// have been committed, or were acknowledged all the same.
func (l *Loss) Counts() bool { return MayBeCommitted(*l) || IsOnlyAcknowledged(l) }

// MayBeCommitted reports whether consumers can have seen the records of a loss.
func MayBeCommitted(l Loss) bool { return l.Committed != commitment.No }

// IsOnlyAcknowledged reports whether the records were never committed, although their producer saw them acknowledged.
func IsOnlyAcknowledged(l *Loss) bool {
	return l.Committed == commitment.No && (l.Acknowledged == commitment.AckedLeader || l.Acknowledged == commitment.AckedUnstated)
}

// AsHeld returns the loss as a prediction counts it. A start or an election affects only records that still exist.
func (l Loss) AsHeld() Loss {
	l.Uncounted = ""
	l.UncountedAfter = ""
	l.IsUncountedOnlyAfter = false
	l.UncountedFrom = nil
	return l
}

// AnyCounts reports whether one of the losses counts.
func AnyCounts(losses []Loss) bool {
	return slices.ContainsFunc(losses, func(l Loss) bool { return l.Counts() })
}

// Overlaps reports whether the loss has offsets in [from, to). A loss without a known start has none.
func (l *Loss) Overlaps(from, to int64) bool {
	return l.From != nil && *l.From < to && (l.To == nil || from < *l.To)
}

// The values of Loss.Cause. They appear in JSON output.
const (
	CauseUnclean       = "unclean-election"
	CauseNotReplicated = "not-replicated"
	CauseLeaderBehind  = "leader-behind"
	CauseMissingRange  = "missing-range"
	CauseRecordLoss    = "record-loss"
	CauseDamage        = "damage"
	CauseCrash         = "crash"
	CauseLostDisks     = "lost-disks"
	CauseUnknown       = "unknown"
)

// GroupLoss describes a consumer group that had read lost records, and what happens when it resumes.
type GroupLoss struct {
	Group string // not escaped
	// Read is the offset up to which the group had read the lost records. It has seen the offsets [Loss.From,
	// Read).
	Read int64
	// Position is the group's committed offset, which is the next one that it reads.
	Position int64
	// CommitMs is when Position was committed, or -1 if unknown.
	CommitMs int64
	// LeaderEpoch is the leader epoch in the group's last commit, or -1 if unknown.
	LeaderEpoch int32
	Meets       Meets
	// WillSkip is set if only a reset keeps the group from skipping new records.
	WillSkip bool
	// LogEnd is the leader's log end offset. GapFrom is the offset below Position at which the logs diverge, or -1.
	LogEnd, GapFrom int64
	// GapTo is the end of the new records that the group skips, if Meets is MeetsGap. 0 means that they end at
	// Position.
	GapTo int64
	// Why gives the reason for MeetsUnknown. With MeetsNothing it may name a remaining doubt.
	Why string
}

// Meets says what happens when a group that had read lost records resumes.
type Meets string

const (
	// MeetsReset means that the group's offset is beyond the leader's log end, or has been deleted.
	// auto.offset.reset then decides: "latest" skips all records written until then, and "earliest" reads
	// everything again.
	MeetsReset Meets = "reset"
	// MeetsTruncation means that the commit has a leader epoch, so a client of Kafka 2.3 or later notices the
	// truncation (KIP-320). It resumes where the logs diverge, or throws LogTruncationException if
	// auto.offset.reset is "none".
	MeetsTruncation Meets = "truncation-detected"
	// MeetsGap means that new records were written below the group's offset, so it never reads them.
	MeetsGap Meets = "gap"
	// MeetsAgain means that the group's offset is at or below the divergence. It reads new records at offsets that
	// it had already read.
	MeetsAgain Meets = "duplicates"
	// MeetsNothing means that the group has already resumed and is reading the leader's log.
	MeetsNothing Meets = "nothing"
	MeetsUnknown Meets = "unknown"
)

// Candidate lists what would be lost if a particular replica became the leader. It is used only for partitions
// without a leader.
type Candidate struct {
	Leader   BrokerRef
	Eligible bool
	Losses   []Loss
}

// Pieces yields the losses, but replaces each loss that has Parts by those parts. As a result, every copy that a
// yielded loss lists has all records of that loss.
func Pieces(losses []Loss) iter.Seq[*Loss] {
	return func(yield func(*Loss) bool) {
		for i := range losses {
			pieces := losses[i].Parts
			if len(pieces) == 0 {
				pieces = losses[i : i+1]
			}
			for k := range pieces {
				if !yield(&pieces[k]) {
					return
				}
			}
		}
	}
}

// Mended reports whether a repair can copy all lost records that may have been committed back from other
// replicas. It is false if there are no such records.
func Mended(losses []Loss) bool {
	n := 0
	for l := range lists.Pointers(losses) {
		if l.Counts() {
			if len(l.MendedBy) == 0 {
				return false
			}
			n++
		}
	}
	return n > 0
}

// Pending reports whether the records of a loss are still in the leader's own directory, in segments that its next
// start will replace with .swap files. See also AwaitsStart.
func (p *Partition) Pending(l *Loss) bool {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() {
		return false
	}
	isSetAside := slices.ContainsFunc(l.Copies, func(c CopyRef) bool {
		return c.Broker == leader.Broker && (c.State == replica.Replaced || c.State == replica.Deleted)
	})
	return isSetAside && slices.ContainsFunc(leader.Log.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Swap })
}

// AbsentHolders returns the brokers that may still hold the records that an election discarded, but are not among
// the inputs. Candidates are the previous leader and the members of the previous ISR and ELR. A broker that has
// rejoined the ISR since is left out, because it has truncated those records.
func AbsentHolders(p *Partition, elected *kraft.Change) (out []int32) {
	later := kraft.ChangesSince(p.Changes, elected.Offset)
	if len(later) == 0 || later[0].Offset != elected.Offset {
		return nil
	}
	i := len(p.Changes) - len(later)
	ask := func(id int32) {
		isInSync := func(c kraft.Change) bool { return slices.Contains(c.ISR, id) }
		if id >= 0 && p.Cluster.IsAbsent(id) && !slices.ContainsFunc(later, isInSync) {
			out = lists.AppendNew(out, id)
		}
	}
	ask(elected.PrevLeader)
	if i > 0 {
		for _, id := range slices.Concat(p.Changes[i-1].ISR, p.Changes[i-1].ELR) {
			ask(id)
		}
	}
	// The missing disks matter because a replica that stayed in sync longer than the new leader may hold the only
	// copy of some records, and its start would truncate them.
	for k := i - 1; len(out) > 0 && k >= 0 && !slices.Contains(p.Changes[k].ISR, elected.Leader); k-- {
		for _, id := range p.Changes[k].ISR {
			ask(id)
		}
	}
	return out
}
