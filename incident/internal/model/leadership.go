package model

import (
	"slices"

	"kafsck/broker"
	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/replica"
)

// Leadership is what would happen with each live replica of a partition as leader.
type Leadership struct {
	Version  broker.Version
	Repaired bool // predicted with regenerated epochs
	// Hint is the evidence for the release if the user named none; may be nil.
	Hint *ReleaseHint
	// EraMatters: nobody named the release, and followers of an older one of those that it may
	// be cut their logs elsewhere.
	EraMatters bool
	// Epoch is the newest leader epoch that anybody saw, -1 without epochs.
	Epoch int32
	// Candidates are the live replicas that could be read, best first.
	Candidates []Candidacy
	// Best counts the candidates that are equally good, from the first on; 0: none can
	// lead. The first of them is the recommended one.
	Best int
	// Known: the metadata are there and not stale. Then the rest is what they say:
	// Replicas in the order of the assignment, Leader -1 for none or for one that has crashed.
	Known        bool
	Replicas     []int32
	Leader       int32
	ISR, ELR     []int32
	LastKnownELR []int32
	// MayLead are the brokers that the controller may elect without an unclean election, if nobody
	// leads or the leader has crashed. A member of the ELR that crashed is not among them: it leaves
	// the ELR when it registers. Awaited must all have started before one of them is sure to lead.
	MayLead, Awaited []int32
	// Extend means that the replicas should be made equally long instead of choosing among them.
	Extend bool
	// Unclean is unclean.leader.election.enable for the partition, by the metadata.
	Unclean UncleanSetting
	// Absent are the replicas by the metadata, stale or not, that are not among the
	// candidates.
	Absent []AbsentReplica
	// OldFormat: the newest batches of some replica are of message format 0 or 1.
	OldFormat bool
}

// LeaderAbsent reports whether the leader is missing from the inputs, so that replacing it cannot be
// advised.
func (l *Leadership) LeaderAbsent() bool {
	return slices.ContainsFunc(l.Absent, func(a AbsentReplica) bool { return a.Leads })
}

// AbsentReplica is a replica by the metadata of which no live directory is among the
// inputs, or none that could be read.
type AbsentReplica struct {
	Broker   int32
	Leads    bool
	Eligible bool // in the ISR, else in the ELR
	Unread   bool // it is among the inputs, and could not be read
	HasDisk  bool // other directories of its broker are among the inputs
	// Holds: it led, or was in the ISR or ELR, when another was elected uncleanly, and has not
	// followed since. LastKnown: nobody leads, and it was the last leader known.
	Holds, LastKnown bool
	// Foreign: a broker of that id is among the inputs, of another cluster.
	Foreign bool
}

// Better reports whether the absent replica may hold committed records that no other has.
func (a *AbsentReplica) Better() bool { return a.Leads || a.Eligible || a.Holds || a.LastKnown }

// UncleanSetting is unclean.leader.election.enable as the controller applies it.
type UncleanSetting struct {
	Enabled bool
	// Source is where it is set: "topic config", "broker N config" or "cluster default", or
	// "--server-properties"; "": nowhere.
	Source string
	// Unknown: it is not in the metadata, and the controller's properties were not given.
	Unknown bool
}

// CutShort is a replica that ends below its own high watermark, and so has lost committed records.
type CutShort struct {
	Broker                BrokerRef
	LogEnd, HighWatermark int64 // the missing offsets, [LogEnd, HighWatermark)
	File                  string
}

// Candidacy is one live replica as leader.
type Candidacy struct {
	Copy *Copy
	// State is what the broker holds of it after its start; CannotLead says why it holds
	// nothing, "" if it does.
	State      broker.State
	CannotLead string
	// RepairFirst: only its leader-epoch-checkpoint keeps it from leading. The prediction uses regenerated
	// epochs.
	RepairFirst bool
	// Epoch is the one in which it leads; where it leads already, the present one.
	Epoch    int32
	Eligible bool // may be elected cleanly by the newest metadata
	Leads    bool // leads by the newest metadata
	// CutByStart is the range of offsets that its own start takes off its log's end.
	CutByStart replica.Span
	// Losses are the records that some copy holds and this one does not; Lost counts
	// their records by grade.
	Losses []Loss
	Lost   map[commitment.Grade]int64
	// CopiedLater are offsets above its end, in its own newest epoch, that only disks copied
	// later hold: if its broker ran on, it may have them by now. They are counted as lost,
	// but for who leads already.
	CopiedLater int64
	// Followers are the other live replicas that could be read, in their order.
	Followers []FollowerFate
	// Broken are the transactions that have an end in another copy and none here, by
	// first offset; at most maxBroken, BrokenCount counts all.
	Broken      []BrokenTransaction
	BrokenCount int
	Groups      []StrandedGroup
	// CutShort are replicas below whose high watermark records are missing that this one
	// does not have either. They are not counted in Lost.
	CutShort []CutShort
	// Holes counts the committed records that it lacks below its log end although it is in the ISR.
	// HoleKeys are the first of their keys, in a compacted topic.
	Holes    int64
	HoleKeys []string
}

// FollowerFate is what a replica does when it meets the leader.
type FollowerFate struct {
	Copy  *Copy
	State broker.State // before
	// Offline says why the replica does not start, "" if it does; then nothing else is set.
	Offline string
	broker.Truncation
	// ThrownAway counts the records that it drops, and Again those that it then fetches again.
	ThrownAway, Again, ThrownAwayBytes int64
	BelowHighWatermark                 bool // it drops offsets below its own high watermark
	// Base is the first offset of the batch that To lies inside of, -1 if it lies inside of
	// none. A truncation drops that batch of its own log whole; after a rebuild it is the
	// leader's, and the new log begins with it, below its own log start.
	Base int64
	// Kept are the ranges in which it still differs from the leader.
	Kept []KeptRange
	// FetchBytes is what it fetches to reach the leader's end as it is now.
	FetchBytes int64
	// Otherwise is what it would do with the other epochs: regenerated ones or, with
	// LeaderOptions.Repaired, the files as they are. nil: the same.
	Otherwise *Alternative
}

// KeptRange is a range [From, To) in which follower and leader stay different.
type KeptRange struct {
	From, To int64
	Kind     diff.Kind
	// MendedBy are the brokers from which a repair takes what is damaged or missing there.
	MendedBy []BrokerRef
}

// Alternative is what a follower does with other epoch caches.
type Alternative struct {
	broker.Truncation
	Kept []KeptRange
	// Offline: with these epochs the follower or the leader does not start.
	Offline string
}

// BrokenTransaction is a transaction whose end the candidate does not have: it stays open there from First
// on, and read_committed consumers get nothing after it.
type BrokenTransaction struct {
	ProducerID    int64
	ProducerEpoch int16
	First, Marker int64 // offsets; the marker's in the copy that has it
	State         replica.TransactionState
	HeldBy        BrokerRef
}

// StrandedGroup is a consumer group whose committed position does not match the candidate's log.
type StrandedGroup struct {
	Group    string
	Position int64 // the next offset that it would read
	TimeMs   int64 // when it was committed, -1 unknown
	// Beyond: above the log end. Otherwise the group has read records below its position
	// that the candidate does not have.
	Beyond bool
	// Guess: when and in which epoch it read them is not known, so it may have read others.
	Guess bool
}

// LostAll counts the records that are lost or may be.
func (c *Candidacy) LostAll() int64 { return c.Lost[commitment.Yes] + c.Lost[commitment.Unknown] }

// FetchBytes is what all followers fetch together.
func (c *Candidacy) FetchBytes() int64 {
	var n int64
	for i := range c.Followers {
		n += c.Followers[i].FetchBytes
	}
	return n
}

// Forks counts the followers that stay different from the leader, or stuck.
func (c *Candidacy) Forks() int {
	n := 0
	for i := range c.Followers {
		if f := &c.Followers[i]; len(f.Kept) > 0 || f.Stuck {
			n++
		}
	}
	return n
}

// ElectionKind is how a replica comes to lead.
type ElectionKind string

// The kinds. The controller elects, not a tool: of the replicas that are alive the first one in
// the assignment that is in the ISR (with an empty ISR, in the ELR), then a sole last known
// leader, and only in an unclean election the first one that is alive
// (see package controller). So what decides is who is up.
const (
	NoElection ElectionKind = "none"      // it leads
	Automatic  ElectionKind = "automatic" // nobody leads, and it may be elected cleanly
	Preferred  ElectionKind = "preferred" // another leads, and it is in the ISR
	Unclean    ElectionKind = "unclean"   // it is not known to be in the ISR or ELR
)

// Election is how the recommended replica becomes leader; "" if an absent replica may be better.
func (l *Leadership) Election() ElectionKind {
	best := l.Recommended()
	switch {
	case best == nil, l.Open() && !best.Leads && !best.Eligible:
		return ""
	case best.Leads:
		return NoElection
	case len(l.Awaited) > 0 && slices.ContainsFunc(l.Candidates[l.Best:], func(c Candidacy) bool { return c.Eligible && c.LostAll() > best.LostAll() }):
		return Unclean // the order of the starts does not decide which of MayLead is elected
	case best.Eligible && l.Leader < 0:
		return Automatic
	case best.Eligible:
		return Preferred
	}
	return Unclean
}

// Electable are the brokers that may be elected without an unclean election.
func (l *Leadership) Electable() []int32 {
	switch {
	case l.MayLead != nil:
		return l.MayLead
	case len(l.ISR) > 0:
		return l.ISR
	}
	return l.ELR
}

// Ahead are the replicas before a broker in the assignment: an unclean election takes the
// first that is alive.
func (l *Leadership) Ahead(id int32) []int32 {
	if i := slices.Index(l.Replicas, id); i >= 0 {
		return l.Replicas[:i]
	}
	return l.Replicas
}

// Recommended is the best candidate, nil without one.
func (l *Leadership) Recommended() *Candidacy {
	if l.Best == 0 {
		return nil
	}
	return &l.Candidates[0]
}

// Safe reports whether the recommended candidate loses nothing that was committed or may
// have been, breaks no transaction, and no replica that may be elected cleanly is absent.
func (l *Leadership) Safe() bool {
	c := l.Recommended()
	return c != nil && c.Harmless() && !c.RepairFirst && !l.Open()
}

// Open reports whether an absent replica may be the better leader.
func (l *Leadership) Open() bool {
	return slices.ContainsFunc(l.Absent, func(a AbsentReplica) bool { return a.Better() })
}

// CanLead reports whether the replica comes up, if need be with regenerated epochs.
func (c *Candidacy) CanLead() bool { return c.CannotLead == "" || c.RepairFirst }

// Harmless reports whether under this leader nothing is lost that was committed or may have
// been, and no transaction breaks.
func (c *Candidacy) Harmless() bool {
	return c.LostAll() == 0 && c.BrokenCount == 0 && len(c.CutShort) == 0
}
