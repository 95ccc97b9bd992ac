package model

import (
	"iter"
	"slices"

	"kafsck/commitment"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/replica"
)

// Loss is a range of records that the leader's log does not have.
type Loss struct {
	From, To     *int64 // [From, To); nil: not recorded
	Records      *int64
	Epochs       []int32
	Basis        string // "copy" or "trace"
	ToExact      bool
	Committed    commitment.Grade
	Acknowledged commitment.Acked
	Evidence     []commitment.Evidence
	HeldBy       []BrokerRef
	Copies       []CopyRef
	Cause        string
	// Files are the files with these records, for those of Copies that are set aside inside a directory.
	Files []CopyRef
	// MendedBy are the brokers from which a repair takes these records into the log that lacks them,
	// which is only damaged there; nil: none, or it is not known.
	MendedBy []BrokerRef
	// Election is the one that caused it, nil where none did or none is known.
	Election *Election
	// AskFor are brokers whose disks are not among the inputs and may hold the records: no
	// copy here does, and one of these led before, or was in the ISR or the ELR.
	AskFor []int32
	// Groups are the consumer groups that had read into the range.
	Groups []GroupLoss
	// GroupsUnknown says why there may be more of them, "" if there are no more.
	GroupsUnknown string
	// FirstMs and LastMs are the batches' max timestamps at both ends, -1 unknown.
	FirstMs, LastMs int64
	// DataRecords is Records without control records; nil where Records is. Where no copy
	// holds the range, control records cannot be recognised and it equals Records.
	DataRecords *int64
	// AbortedRecords are those of DataRecords that belong to aborted transactions.
	AbortedRecords int64
	// Unclassified is set for a trace in a partition with transactions, where an unknown part of
	// Records are markers and aborted records.
	Unclassified bool
	// Parts divide a fork of a compacted partition by who holds which records; nil otherwise.
	// HeldBy and Copies then name everyone who holds some part. See Pieces.
	Parts []Loss
}

// Counts reports whether the loss counts in headline and exit code.
func (l *Loss) Counts() bool { return l.Committed != commitment.No }

// The causes of a loss, as in the JSON contract.
const (
	CauseUnclean       = "unclean-election"
	CauseNotReplicated = "not-replicated"
	CauseLeaderBehind  = "leader-behind"
	CauseMissingRange  = "missing-range"
	CauseRecordLoss    = "record-loss"
	CauseDamage        = "damage"
	CauseCrash         = "crash"
	CauseUnknown       = "unknown"
)

// GroupLoss is a consumer group that had read records that are lost, and what it meets
// when it comes back.
type GroupLoss struct {
	Group string // raw
	// Read is the position up to which it had read on the lost line: [Loss.From, Read).
	Read int64
	// Position is the next offset that it reads.
	Position int64
	// CommitMs is when Position was committed, -1 unknown.
	CommitMs int64
	// LeaderEpoch of its last commit, -1 unknown.
	LeaderEpoch int32
	Meets       Meets
	// LogEnd is the leader's. GapFrom is the offset of the fork below Position, or -1.
	LogEnd, GapFrom int64
	// GapTo is the end of the new records that it skips, with MeetsGap; 0 means Position.
	GapTo int64
	Why   string // MeetsUnknown: why; MeetsNothing: a doubt, if any
}

// Meets says what a group that had read lost records meets when it comes back.
type Meets string

const (
	// MeetsReset: its position lies beyond the end of the leader's log, or it has none any more. The fetch is
	// answered with OFFSET_OUT_OF_RANGE and auto.offset.reset decides: latest leaves out what is written until
	// then, earliest reads everything again.
	MeetsReset Meets = "reset"
	// MeetsTruncation: its commit has a leader epoch, so the consumer notices the truncation (KIP-320, clients
	// since 2.3). It resumes at the fork, or throws LogTruncationException with auto.offset.reset=none.
	MeetsTruncation Meets = "truncation-detected"
	// MeetsGap: new records lie below its position, and it never reads them.
	MeetsGap Meets = "gap"
	// MeetsAgain: its position is not above the fork, so it reads the replacements of records that it had
	// read.
	MeetsAgain Meets = "duplicates"
	// MeetsNothing: it has come back already and reads on in the leader's log.
	MeetsNothing Meets = "nothing"
	MeetsUnknown Meets = "unknown"
)

// Candidate is what would be lost if a live replica led; only where there is no leader.
type Candidate struct {
	Leader   BrokerRef
	Eligible bool
	Losses   []Loss
}

// Pieces yields the losses with each one that has Parts replaced by them. Every copy that a piece
// names holds all of that piece.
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

// Mended reports whether all losses that count can be had from other replicas by a repair.
func Mended(losses []Loss) bool {
	n := 0
	for i := range losses {
		if l := &losses[i]; l.Counts() {
			if len(l.MendedBy) == 0 {
				return false
			}
			n++
		}
	}
	return n > 0
}

// Pending reports whether nothing of a loss is gone yet: the leader's own directory holds the records
// in files that its next start deletes, in favour of the .swap files beside them. See also AwaitsStart.
func (p *Partition) Pending(l *Loss) bool {
	leader := p.Ruling.LeaderCopy
	if leader == nil || !leader.Readable() {
		return false
	}
	swap := slices.ContainsFunc(leader.Log.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Swap })
	return swap && slices.ContainsFunc(l.Copies, func(c CopyRef) bool {
		return c.Broker == leader.Broker && (c.State == replica.Replaced || c.State == replica.Deleted)
	})
}

// AbsentHolders are the brokers that are not among the inputs and may hold what an election discarded: who
// led before, and who was in the ISR or the ELR, unless the metadata say that it has followed since and so
// has cut its log.
func AbsentHolders(p *Partition, elected *kraft.Change) []int32 {
	var out []int32
	i := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.Offset == elected.Offset })
	if i < 0 {
		return nil
	}
	ask := func(id int32) {
		here := p.Cluster.Broker(id) != nil
		followed := slices.ContainsFunc(p.Changes[i:], func(c kraft.Change) bool { return slices.Contains(c.ISR, id) })
		if id >= 0 && !here && !followed && !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	ask(elected.PrevLeader)
	if i > 0 {
		for _, id := range slices.Concat(p.Changes[i-1].ISR, p.Changes[i-1].ELR) {
			ask(id)
		}
	}
	return out
}
