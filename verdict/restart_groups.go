package verdict

import (
	"kafsck/broker"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
)

// This file has the parts of Restart.

// NodesToStart says which nodes are down, and which are gone.
type NodesToStart struct {
	// Stopped are the brokers that have to be started. Dead are those whose disks are gone for good.
	Stopped []model.BrokerRef
	Dead    []int32
	// NewDisks are those of Dead whose new directories are among the inputs. RestoredVoters are those that can vote.
	NewDisks, RestoredVoters []int32
	// Leads counts the partitions that each broker leads.
	Leads map[int32]int
}

// RecordsInDanger has the records that a start can delete.
type RecordsInDanger struct {
	// Unsaved are the brokers that hold lost records which no repair restores. Those records have to be exported.
	Unsaved []model.BrokerRef
	// ToSave are those records. Unkept are the records that some replica lacks, whatever is lost.
	ToSave, Unkept []model.RecordRange
	// Exportable are those of ToSave that need no keeping: a bundle has them, or they stay in a log that is at hand.
	Exportable []model.RecordRange
	// Uncopied are the lost records in earlier segments than those among the inputs.
	Uncopied []model.RecordRange
	// BeginsAgain is set if every replica of some partition has lost all of its records with its disk.
	BeginsAgain bool
	// Trusted are the leaders with records that need no keeping only because they run.
	Trusted []model.BrokerRef
}

// FileFaults says what is wrong with the files, and what a plan can do about it.
type FileFaults struct {
	// Damaged are the brokers whose files a repair plan changes, apart from extensions. Forked are those of them that
	// have other records than their leader.
	Damaged, Forked []model.BrokerRef
	Plan            PlanHint
	// OwnLogs are the replicas that are damaged, or have no in-sync peer. Unexamined is set if a shard of an earlier release
	// lacks them, and FailedReads counts the errors of the partitions.
	OwnLogs     []OwnLog
	Unexamined  bool
	FailedReads int
	// NodeFaults are the findings outside those logs that need more than a start, apart from Blocking.
	NodeFaults []finding.Finding
	// NeedsMoreThanStart is set if a stopped replica follows no running leader, or replicas differ by more than a lost end.
	NeedsMoreThanStart bool
	// DamagedLeaders are the replicas that lead or may be elected, and have damaged bytes inside their logs.
	DamagedLeaders []DamagedLeader
	// Unrepaired lists the findings that no plan repairs, keeping only the first for each code. UnrepairedCount counts
	// all of them.
	Unrepaired      []finding.Finding
	UnrepairedCount int
	// Refetches has the replicas that have missed a tombstone or a marker.
	Refetches Refetches
	// Blocking are the findings that make a start unsafe and that no plan repairs.
	Blocking []finding.Finding
	// Failed are the starts that failed according to the server logs. They block nothing, since only a start ends them.
	Failed []finding.Finding
	// FailedPartitions are the findings about the replicas that Kafka has given up.
	FailedPartitions []finding.Finding
	// LacksKeys is set if a replica lacks the latest value of a key, which a start does not bring back.
	LacksKeys bool
	// OtherCluster has the logs that need an adoption.
	OtherCluster OtherCluster
}

// TransactionFaults has the transactions that need a step.
type TransactionFaults struct {
	// Hanging are the transactions that have to be aborted after the start.
	Hanging []Hanging
	// Unproved has the last record of each transaction whose outcome no file proves. HidesUnproved is set if an abort
	// has ended one of them already.
	Unproved      []model.RecordRange
	HidesUnproved bool
	// MayHang are the partitions with a transaction that may hang. Only the running cluster can show that.
	MayHang []predict.ElectedPartition
	// Blocked are the transactional ids whose markers the partitions reject, and Coordinators the brokers that have
	// their partitions of __transaction_state.
	Blocked      []string
	Coordinators []model.BrokerRef
	// CannotExpire is set if a plan cannot append to all replicas of those partitions.
	CannotExpire bool
	// IsPartlyVisible is set if a crash has left a committed transaction visible only in part.
	IsPartlyVisible bool
}

// OpenQuestions says what the inputs do not show about a start.
type OpenQuestions struct {
	// Unchecked are the brokers whose missing disks are needed to check the start.
	Unchecked []int32
	// MayHaveCrashed are the brokers that may have gone down with one whose log ends below its high watermark.
	MayHaveCrashed []model.BrokerRef
	// Unmended are the partitions whose damaged records only a replica that is not among the inputs may have.
	Unmended []string
	// AbsentReplicas has the brokers that have a replica of each partition, and are neither among the inputs nor dead.
	AbsentReplicas map[string][]int32
	// AwaitsTruncation is set if a running member of the ISR was copied before it had truncated to its new leader.
	AwaitsTruncation bool
	// Guessed is set if the leader of a partition that needs attention is only a guess.
	Guessed bool
	// Stale is set if the cluster metadata are older than some log.
	Stale bool
	// Unverified is set if a partition comes from a shard of an earlier release, which lacks the facts needed to check
	// a start.
	Unverified bool
}

// Leadership says who can be elected once the brokers start.
type Leadership struct {
	// Elections are the partitions that may stay without a leader unless an unclean election is forced.
	Elections []predict.ElectedPartition
	// NeedsUnclean is set if one of them is certain to.
	NeedsUnclean bool
	// NoDirectory are the replicas that Kafka may elect although they would start empty.
	NoDirectory []Replica
	// StartsEmpty is set if a broker has lost a disk, and the metadata are from before that.
	StartsEmpty bool
	contested   []contest
	// leaderless has an entry for each partition that needs an election.
	leaderless []contest
	shortISRs  [][]int32
}

// Applications says whom a loss concerns.
type Applications struct {
	readers []string // with repeats; see Readers
	// Exposure says whether a loss can concern applications, whatever their commits show.
	Exposure Exposure
}

// ClusterFacts describes the cluster, for the commands of Kafka's tools.
type ClusterFacts struct {
	Release   broker.Version
	ClusterID string
	ZooKeeper bool
	Voters    []int32
	// Observers are those of Voters that cannot vote, because they have a new directory.id.
	Observers     []int32
	DynamicQuorum bool
}

// Readers returns the consumer groups that had read lost records, in ascending order. After a known loss, only those
// count that will skip records.
func (a *Applications) Readers() []string { return lists.Distinct(a.readers) }
