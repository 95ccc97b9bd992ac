package model

import (
	"slices"

	"kafsck/epoch"
	"kafsck/format/restorecall"
	"kafsck/replica"
)

// Outcome is what the running cluster shows about one broker's replica. The values appear in JSON.
type Outcome string

// The outcomes of a replica that could not be compared.
const (
	AskedNotShown   Outcome = "not-shown"   // its topic was deleted, or the user may not see it
	AskedOtherTopic Outcome = "other-topic" // its topic was created again
	AskedUnanswered Outcome = "unanswered"  // its leader has not answered
	AskedUnrelated  Outcome = "unrelated"   // the epochs that are known do not show where it leaves the leader's log
	AskedUnled      Outcome = "no-leader"   // it has no leader, and waits for another broker
	// AskedFollowerDown means that it waits for this broker, and another replica has not said where it ends.
	AskedFollowerDown Outcome = "follower-down"
)

// The outcomes of a stopped replica.
const (
	AskedFollows        Outcome = "follows"         // the leader's log continues it
	AskedTruncates      Outcome = "truncates"       // its start truncates it
	AskedPassed         Outcome = "passed"          // the leader's log begins after its end, which neither proves nor excludes a fork
	AskedLongest        Outcome = "longest"         // it waits for this broker, and no other replica is longer
	AskedFollowerLonger Outcome = "follower-longer" // it waits for this broker, and another replica has more
)

// The outcomes of a running replica.
const (
	AskedSynced     Outcome = "in-sync"
	AskedCatchingUp Outcome = "catching-up"
	AskedOffline    Outcome = "offline"    // the broker has taken its log directory offline
	AskedUnassigned Outcome = "unassigned" // the partition has been moved to other brokers
)

// IsCompared reports whether the replica was compared with all that its start depends on.
func (o Outcome) IsCompared() bool {
	return slices.Contains([]Outcome{AskedFollows, AskedTruncates, AskedPassed, AskedLongest, AskedFollowerLonger, AskedSynced, AskedCatchingUp,
		AskedOffline, AskedUnassigned}, o)
}

// HasLeader reports whether the replica was compared with the log of a leader.
func (o Outcome) HasLeader() bool {
	return slices.Contains([]Outcome{AskedFollows, AskedTruncates, AskedPassed, AskedSynced, AskedCatchingUp}, o)
}

// Asked is the comparison of one broker's replica with what the running cluster says about its partition.
type Asked struct {
	Outcome Outcome
	// State is nil if the cluster does not show the topic, or has another one of its name and sets this log aside.
	State *restorecall.Partition
	// LogDir is the log directory that has the replica, as the inputs name it, and Bytes is its size.
	LogDir string
	Bytes  int64
	// End is the replica's log end offset. Its start truncates [From, End), which begins in the leader epoch Epoch.
	From, End int64
	Epoch     int32
	// MayForkEarlier is set if the leader no longer has the epoch before From.
	MayForkEarlier bool
	// RefusesFirstBatch is set if From lies inside the leader's first batch, which the replica then cannot append.
	RefusesFirstBatch bool
	// LeaderLacks are the offsets within the leader's log that it has no batches for, as far as this disk and the answer show.
	LeaderLacks []replica.Span
	// HoleFrom is the first gap of a compacted replica that is not the cleaner's work, by the keys of the leader's log. It is nil if
	// there is none. HasUnaskedGaps is set if the leader has sent nothing about gaps that this replica's cleaner has not made.
	HoleFrom       *int64
	HasUnaskedGaps bool
	// WasFetched is set if the replica was compared with all batches of its leader. Suspicion is nil unless that has left a doubt, or
	// was not possible.
	WasFetched bool
	Suspicion  *Suspicion
	// StandsForLeader is set if the replica is in sync and intact, so that it is Ruling.LeaderCopy.
	StandsForLeader bool
	// Shown are the offsets that the broker's files have, in any fork.
	Shown []epoch.Range
	// Unfinished is nil unless the newest receipt of --known has left something to do.
	Unfinished *UnfinishedRestore
	// HasObsoleteDamage is set if the replica is damaged, but only in records that the cluster has deleted.
	HasObsoleteDamage bool
	// AtRisk are the lost offsets that a start removes from this disk, because neither a kept end nor a backup has them.
	AtRisk []AtRisk
	// NeverSaved are the lost offsets that a receipt of --known lists as in no intact copy.
	NeverSaved []replica.Span
	// HadUncleanElection is set if the metadata show one, of whose loss this disk has no trace.
	HadUncleanElection bool
	// IsKept is set if a file of kafsck prestart has [From, End).
	IsKept bool
	// HasOldest is set if the leader's start or the retention explains where the replica begins.
	HasOldest bool
	// WasShortened is set if Kafka has deleted records here that the leader has, and that today's retention would keep.
	WasShortened bool
	// OnlyInBackup are the oldest offsets of a moved log, if the leader lacks them and retention does not explain that.
	OnlyInBackup replica.Span
	// Tail are the truncated records, if an ordinary failover explains them. They are exported like losses, but do not count.
	Tail []Loss
}

// Suspicion says why the keys of a compacted replica may differ from those of its leader.
type Suspicion struct {
	// IsOfAbsence is set if the replica was away for longer than tombstones are kept. Otherwise the leader has keys in its gaps.
	IsOfAbsence bool
	Result      SuspicionResult
	// Failure says why the leader's log is LeaderUnread.
	Failure string
	// Values are the offsets of the ValuesDisputed.
	Values []replica.Span
}

// SuspicionResult says how far the comparison with the leader's log has come. The values appear in JSON.
type SuspicionResult string

// The results.
const (
	LeaderDenied   SuspicionResult = "denied"   // this user may not read the topic
	LeaderUnread   SuspicionResult = "unread"   // it could not be fetched whole, or not be compared
	ValuesDisputed SuspicionResult = "disputed" // the replica has missed the tombstones of some values, or the leader has lost those
	KeysDiffer     SuspicionResult = "differs"  // the latest values differ, and a refetch may be the wrong cure
)

// UnfinishedRestore is what the restore of an export has left in a partition.
type UnfinishedRestore struct {
	Export string
	// Unproved counts the lost records that wait for a choice, because no file proves the outcome of their transaction.
	Unproved int64
	// Groups still have to be reset.
	Groups []string
}

// AtRisk is a range of lost offsets. IsLive is set if the log itself has them, and not only files that it has set aside.
type AtRisk struct {
	replica.Span
	IsLive bool
}

// Behind returns how many offsets a replica that is catching up still has to fetch.
func (a *Asked) Behind() int64 {
	if a.Outcome != AskedCatchingUp {
		return 0
	}
	return max(a.State.Log.End-max(a.End, a.State.Log.Start), 0)
}

// SurveyOf returns what the running cluster says about a partition, or nil.
func SurveyOf(p *Partition) *restorecall.Partition {
	if p.Cluster.Survey == nil {
		return nil
	}
	return p.Cluster.Survey.Partitions[p.Name]
}

// IsOtherTopic reports whether the running cluster has another topic id for a partition.
func IsOtherTopic(p *Partition, state *restorecall.Partition) bool {
	return state.TopicID != "" && p.TopicID != "" && state.TopicID != p.TopicID
}

// IsSynced reports whether the replica runs, and has reached its leader. It is false for nil.
func (a *Asked) IsSynced() bool { return a != nil && a.Outcome == AskedSynced }

// IsReplaced reports whether the topic was created again, and the start renames this log to -stray. It is false for nil.
func (a *Asked) IsReplaced() bool { return a != nil && a.Outcome == AskedOtherTopic && a.State == nil }

// HoleOf returns Asked.HoleFrom if a copy is the replica that was compared, and otherwise nil.
func (p *Partition) HoleOf(c *Copy) *int64 {
	if p.Asked == nil || c.State != replica.Live || c.IsOutline {
		return nil
	}
	return p.Asked.HoleFrom
}

// QuestionOnBatches returns the question about some offsets of a partition that has a leader.
func QuestionOnBatches(p *Partition, ranges []replica.Span) restorecall.BatchQuestion {
	state := p.Asked.State
	q := restorecall.BatchQuestion{Topic: p.Topic, Partition: p.Number, TopicID: state.TopicID, Leader: state.Leader, LeaderEpoch: state.LeaderEpoch}
	q.IsTiered = state.Settings != nil && state.Settings.IsTiered
	for _, s := range ranges {
		q.Ranges = append(q.Ranges, restorecall.Range{From: s.From, To: s.To})
	}
	return q
}

// EndOfOthers returns the highest log end offset of the other replicas. It is known if the partition has no leader, and all of
// them run.
func (p *Partition) EndOfOthers() (end int64, isKnown bool) {
	if p.Asked == nil || (p.Asked.Outcome != AskedLongest && p.Asked.Outcome != AskedFollowerLonger) {
		return 0, false
	}
	s := p.Asked.State
	for _, theirs := range s.Ends {
		end = max(end, theirs)
	}
	return end, len(s.Ends) > 0 && len(s.Ends) >= len(s.Replicas)-1
}
