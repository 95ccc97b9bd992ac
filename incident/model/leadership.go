package model

import (
	"slices"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// Leadership predicts what would happen if each live replica of a partition became its leader.
type Leadership struct {
	Version  broker.Version
	Repaired bool // the prediction uses regenerated leader epochs
	// Hint is the evidence from which Version was chosen, if the user named no release. It may be nil.
	Hint *ReleaseHint
	// EraMatters is set if the Kafka release is uncertain and the result depends on it. The cluster may run an
	// older release, whose followers would truncate at other offsets.
	EraMatters bool
	// Epoch is the newest leader epoch in any input, or -1 if there is none.
	Epoch int32
	// Candidates are the live replicas that could be read, best first.
	Candidates []Candidacy
	// Best is the number of candidates at the front of the list that are equally good. It is 0 if no candidate can
	// lead. The first candidate is the recommended one.
	Best int
	// Known is set if the cluster state is available and up to date. The following fields then come from it.
	// Replicas is in the order of the assignment. Leader is -1 if there is no leader or it has crashed.
	Known        bool
	Replicas     []int32
	Leader       int32
	ISR, ELR     []int32
	LastKnownELR []int32
	// MayLead lists the brokers that the controller may elect cleanly if there is no leader or it has crashed. It
	// excludes crashed members of the ELR, because they leave the ELR when they register again. An election is
	// certain only after all brokers in Awaited have started.
	MayLead, Awaited []int32
	// WaitsForDead is set if the controller may wait for a dead broker, and would elect it with its empty disk.
	WaitsForDead bool
	// Extend is set if the shorter replicas should be extended to the longest one, instead of choosing a leader
	// among them.
	Extend bool
	// Unclean is the unclean.leader.election.enable that applies to the partition.
	Unclean UncleanSetting
	// Absent lists the assigned replicas that are not among the Candidates. It is filled in even if the cluster
	// state is out of date.
	Absent []AbsentReplica
	// OldFormat is set if the newest batches of some replica have message format 0 or 1.
	OldFormat bool
	// ZooKeeper is set if the cluster state comes from ZooKeeper, which has no ELR. ZooKeeperOlder is set if that
	// state is older than a replica's log, so that the controller would elect by an outdated ISR.
	ZooKeeper, ZooKeeperOlder bool
}

// LeaderAbsent reports whether the current leader is missing from the inputs. kafsck then cannot advise replacing
// it.
func (l *Leadership) LeaderAbsent() bool {
	return slices.ContainsFunc(l.Absent, func(a AbsentReplica) bool { return a.Leads })
}

// AbsentReplica is an assigned replica for which the inputs have no readable live directory.
type AbsentReplica struct {
	Broker   int32
	Leads    bool
	Eligible bool // the replica is in the ISR, or in the ELR if the ISR is empty
	Unread   bool // its directory is among the inputs but could not be read
	HasDisk  bool // other directories of its broker are among the inputs
	// Holds is set if the replica may still have records that an unclean election discarded: it was the leader, or in
	// the ISR or ELR, and has not followed a leader since. LastKnown is set if the partition has no leader and this
	// replica was its last leader.
	Holds, LastKnown bool
	// Foreign is set if the inputs contain a broker with this id that belongs to another cluster.
	Foreign bool
}

// Better reports whether the absent replica may hold committed records that no other has.
func (a *AbsentReplica) Better() bool { return a.Leads || a.Eligible || a.Holds || a.LastKnown }

// UncleanSetting is unclean.leader.election.enable as the controller applies it.
type UncleanSetting struct {
	Enabled bool
	// Source says where the value is set: "topic config", "broker N config", "cluster default" or
	// "--server-properties". It is empty if the value is set nowhere.
	Source string
	// Unknown is set if the cluster state has no value and the controller's server.properties was not given.
	Unknown bool
}

// CutShort is a replica that ends below its own high watermark, and so has lost committed records.
type CutShort struct {
	Broker                BrokerRef
	LogEnd, HighWatermark int64 // the missing offsets, [LogEnd, HighWatermark)
	File                  string
}

// Candidacy predicts what happens if one live replica becomes the leader.
type Candidacy struct {
	Copy *Copy
	// State is the replica's state after its broker has started. CannotLead, if not empty, says why the broker
	// cannot load the replica, or that the replica is Unassigned.
	State      broker.State
	CannotLead string
	// Unassigned is set if a reassignment has removed the replica while its broker was down.
	Unassigned bool
	// RepairFirst is set if only a damaged leader-epoch-checkpoint prevents the replica from leading. The
	// prediction then uses regenerated epochs.
	RepairFirst bool
	// Epoch is the leader epoch in which the replica would lead. If it is the leader already, that is the current
	// epoch.
	Epoch    int32
	Eligible bool // the cluster state allows a clean election of this replica
	Leads    bool // the cluster state names this replica as the leader
	// CutByStart is the range of offsets that the broker truncates from the end of this log when it starts.
	CutByStart replica.Span
	// Losses lists the records that another copy has and this replica lacks. Lost counts them by whether they were
	// committed.
	Losses []Loss
	Lost   map[commitment.Grade]int64
	// CopiedLater counts the offsets beyond this replica's end, in its newest epoch, that exist only on disks
	// copied later. If its broker kept running, it may have them by now. They count as lost unless the replica is
	// the leader already.
	CopiedLater int64
	// Followers predicts what each of the other readable live replicas does under this leader.
	Followers []FollowerFate
	// Broken lists the transactions whose end marker is in another copy but not in this one, sorted by first
	// offset. The list may be shortened; BrokenCount is the full number.
	Broken      []BrokenTransaction
	BrokenCount int
	Groups      []StrandedGroup
	// CutShort lists the replicas that end below their own high watermark, if this candidate lacks those records
	// too. Lost does not count them.
	CutShort []CutShort
	// Holes counts the committed records that this replica lacks below its log end, although it is in the ISR. For
	// a compacted topic, HoleKeys has the first few of their keys.
	Holes    int64
	HoleKeys []string
}

// FollowerFate predicts what a replica does when it starts to follow a candidate leader.
type FollowerFate struct {
	Copy  *Copy
	State broker.State // the follower's state before it truncates
	// Offline, if not empty, says why the broker cannot load the replica. The fields below are then not set.
	Offline string
	broker.Truncation
	// ThrownAway counts the records that the follower truncates. Again counts how many of those records it then
	// fetches again from the leader.
	ThrownAway, Again, ThrownAwayBytes int64
	BelowHighWatermark                 bool // it truncates below its own high watermark
	// Base is the base offset of the batch that contains the truncation offset To, or -1 if To is at a batch
	// boundary. A truncation removes that entire batch. After a rebuild, Base refers to the leader's batch, with
	// which the new log begins.
	Base int64
	// Kept lists the ranges in which the follower still differs from the leader afterwards.
	Kept []KeptRange
	// FetchBytes is how much the follower must fetch to reach the leader's current log end.
	FetchBytes int64
	// Otherwise is the result that the other set of leader epochs would give. The other set is
	// normally the regenerated epochs. With LeaderOptions.Repaired, it is the epochs on disk.
	// Otherwise is nil if both sets give the same result.
	Otherwise *Alternative
}

// KeptRange is a range of offsets [From, To) in which the follower still differs from the leader
// after it has truncated its log.
type KeptRange struct {
	From, To int64
	Kind     diff.Kind
	// MendedBy lists the brokers from which a repair can copy the damaged or missing records of the range.
	MendedBy []BrokerRef
}

// Alternative is what a follower would do with the other set of leader epochs. See FollowerFate.Otherwise.
type Alternative struct {
	broker.Truncation
	Kept []KeptRange
	// Offline, if not empty, says why the follower or the leader cannot be loaded with these epochs.
	Offline string
}

// BrokenTransaction is a transaction whose end marker the candidate lacks. It stays open on that replica, so
// read_committed consumers receive nothing from offset First on.
type BrokenTransaction struct {
	ProducerID    int64
	ProducerEpoch int16
	First, Marker int64 // the offsets of the transaction's first record and of its marker in the copy that has the marker
	State         transactions.State
	HeldBy        BrokerRef
}

// StrandedGroup is a consumer group whose committed position does not match the candidate's log.
type StrandedGroup struct {
	Group    string
	Position int64 // the next offset that it would read
	TimeMs   int64 // when the offset was committed, or -1 if unknown
	// Beyond is set if Position is above the candidate's log end offset. Otherwise the group has read records below
	// Position that the candidate lacks.
	Beyond bool
	// Guess is set if the commit has neither a leader epoch nor a usable time, so it is uncertain which
	// replica's records the group read at those offsets.
	Guess bool
}

// LostAll counts the lost records that were committed or may have been.
func (c *Candidacy) LostAll() int64 { return c.Lost[commitment.Yes] + c.Lost[commitment.Unknown] }

// FetchBytes returns how much all followers must fetch in total.
func (c *Candidacy) FetchBytes() int64 {
	var n int64
	for i := range c.Followers {
		n += c.Followers[i].FetchBytes
	}
	return n
}

// Forks counts the followers that would keep diverging from the leader, or could not fetch from it.
func (c *Candidacy) Forks() int {
	n := 0
	for i := range c.Followers {
		if f := &c.Followers[i]; len(f.Kept) > 0 || f.Stuck {
			n++
		}
	}
	return n
}

// ElectionKind says which kind of election makes a replica the leader.
type ElectionKind string

// The kinds of election. An operator cannot name a leader directly; the controller chooses among the running brokers.
// It elects the first assigned replica that is in the ISR or, if the ISR is empty, in the ELR. Failing that, it elects
// the last known leader. Only an unclean election can choose any running replica. So an operator controls the result by
// choosing which brokers run. See package controller.
const (
	NoElection ElectionKind = "none"      // the replica is the leader already
	Automatic  ElectionKind = "automatic" // there is no leader, and the replica may be elected cleanly
	Preferred  ElectionKind = "preferred" // another broker leads, and the replica is in the ISR
	Unclean    ElectionKind = "unclean"   // the replica is not known to be in the ISR or ELR
)

// Election returns the kind of election that makes the recommended replica the leader. It returns "" if there is no
// recommendation, or if a replica that is not among the inputs may be better.
func (l *Leadership) Election() ElectionKind {
	best := l.Recommended()
	switch {
	case best == nil, l.Open() && !best.Leads && !best.Eligible:
		return ""
	case best.Leads:
		return NoElection
	case l.WaitsForDead:
		return Unclean
	case len(l.Awaited) > 0 && slices.ContainsFunc(l.Candidates[l.Best:], func(c Candidacy) bool { return c.Eligible && c.LostAll() > best.LostAll() }):
		// Starting the brokers in a certain order cannot keep the controller from electing a worse replica.
		return Unclean
	case best.Eligible && l.Leader < 0:
		return Automatic
	case best.Eligible:
		return Preferred
	}
	return Unclean
}

// Electable returns the brokers that may become the leader without an unclean election.
func (l *Leadership) Electable() []int32 {
	if l.MayLead != nil {
		return l.MayLead
	}
	return Eligible(l.ISR, l.ELR, l.Replicas)
}

// Ahead returns the replicas that come before a broker in the assignment. An unclean election chooses the first one
// that is running.
func (l *Leadership) Ahead(id int32) []int32 {
	if i := slices.Index(l.Replicas, id); i >= 0 {
		return l.Replicas[:i]
	}
	return l.Replicas
}

// Recommended returns the best candidate, or nil if none can lead.
func (l *Leadership) Recommended() *Candidacy {
	if l.Best == 0 {
		return nil
	}
	return &l.Candidates[0]
}

// Safe reports whether electing the recommended candidate is harmless, needs no repair first, and cannot be worse
// than electing a replica that is not among the inputs.
func (l *Leadership) Safe() bool {
	c := l.Recommended()
	return c != nil && c.Harmless() && !c.RepairFirst && !l.Open()
}

// Open reports whether a replica that is not among the inputs may be a better leader.
func (l *Leadership) Open() bool {
	return slices.ContainsFunc(l.Absent, func(a AbsentReplica) bool { return a.Better() })
}

// CanLead reports whether the broker can load the replica, if necessary after its leader epochs are regenerated.
func (c *Candidacy) CanLead() bool { return c.CannotLead == "" || c.RepairFirst }

// Harmless reports whether electing this replica loses no record that may have been committed, and leaves no
// transaction without its marker.
func (c *Candidacy) Harmless() bool {
	return c.LostAll() == 0 && c.BrokenCount == 0 && len(c.CutShort) == 0
}

// StartsEmpty reports whether the broker's disk is among the inputs, and lacks the replica.
func (a AbsentReplica) StartsEmpty() bool { return a.HasDisk && !a.Unread }

// Eligible returns the ISR, or else those members of the ELR that are still replicas.
func Eligible(isr, elr, replicas []int32) []int32 {
	if len(isr) > 0 {
		return slices.Clone(isr)
	}
	return StillAssigned(elr, replicas)
}

// StillAssigned leaves out the brokers that a reassignment has removed. Kafka keeps them in the ELR, but cannot elect them.
func StillAssigned(brokers, replicas []int32) []int32 {
	return lists.Filter(brokers, func(id int32) bool { return slices.Contains(replicas, id) })
}
