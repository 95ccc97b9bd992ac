package incident

import (
	"iter"

	"kafsck/incident/history"
	"kafsck/incident/inspect"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/incident/quorum"
	"kafsck/incident/reader"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/kraft"
	"kafsck/logdir"
)

// Options says what to read and judge. It is defined as [kafsck/incident/model.Options].
type Options = model.Options

// Partition is the result for one partition. It is defined as [kafsck/incident/model.Partition].
type Partition = model.Partition

// Copy is one broker's log of a partition. It is defined as [kafsck/incident/model.Copy].
type Copy = model.Copy

// Loss is a range of records that the leader lacks. It is defined as [kafsck/incident/model.Loss].
type Loss = model.Loss

type (
	AbsentReplica      = model.AbsentReplica
	Alternative        = model.Alternative
	AsOf               = topics.AsOf
	Backwards          = history.Backwards
	BrokenTransaction  = model.BrokenTransaction
	BrokerCatchup      = predict.BrokerCatchup
	BrokerElections    = predict.BrokerElections
	BrokerHistory      = history.BrokerHistory
	BrokerRef          = model.BrokerRef
	BrokerStart        = model.BrokerStart
	Candidacy          = model.Candidacy
	Candidate          = model.Candidate
	CatchupOptions     = model.CatchupOptions
	CatchupPlan        = predict.CatchupPlan
	CatchupUntold      = model.CatchupUntold
	Churn              = history.Churn
	Clock              = history.Clock
	Cluster            = model.Cluster
	Commit             = topics.Commit
	ContraryMarker     = txns.ContraryMarker
	CopyEpochs         = model.CopyEpochs
	CopyRef            = model.CopyRef
	CopyTransactions   = txns.CopyTransactions
	Cost               = predict.Cost
	Course             = predict.Course
	Crash              = model.Crash
	CutShort           = model.CutShort
	CutTotals          = model.CutTotals
	DirSpace           = predict.DirSpace
	Divergence         = model.Divergence
	ElectedPartition   = predict.ElectedPartition
	Election           = model.Election
	ElectionKind       = model.ElectionKind
	ElectionPlan       = predict.ElectionPlan
	EpochPair          = model.EpochPair
	EpochRange         = model.EpochRange
	Epochs             = model.Epochs
	Extent             = model.Extent
	FollowerCatchup    = model.FollowerCatchup
	FollowerFate       = model.FollowerFate
	FollowerState      = model.FollowerState
	Follows            = model.Follows
	GoneRecords        = model.GoneRecords
	GroupFilter        = topics.GroupFilter
	GroupLoss          = model.GroupLoss
	GroupMember        = topics.GroupMember
	GroupPosition      = topics.GroupPosition
	GroupState         = topics.GroupState
	GroupView          = topics.GroupView
	GroupViews         = topics.GroupViews
	Groups             = topics.Groups
	HangingBasis       = txns.HangingBasis
	History            = history.History
	HistoryOptions     = history.HistoryOptions
	HotCopy            = model.HotCopy
	InternalCopy       = topics.InternalCopy
	InternalPartition  = topics.InternalPartition
	InternalTopic      = topics.InternalTopic
	KeptRange          = model.KeptRange
	LeaderOptions      = model.LeaderOptions
	Leadership         = model.Leadership
	LogLine            = model.LogLine
	LoggedTransaction  = topics.LoggedTransaction
	Lost               = history.Lost
	Meeting            = topics.Meeting
	MeetingKind        = topics.MeetingKind
	Meets              = model.Meets
	MetadataCopy       = history.MetadataCopy
	MetadataEvent      = history.MetadataEvent
	MetadataRestore    = quorum.MetadataRestore
	MissingMarker      = txns.MissingMarker
	Need               = predict.Need
	OpenTransaction    = txns.OpenTransaction
	PartitionHistory   = history.PartitionHistory
	PartitionStart     = model.PartitionStart
	PlanConflict       = predict.PlanConflict
	Plans              = predict.Plans
	Rates              = predict.Rates
	Process            = model.Process
	RatesInForce       = predict.RatesInForce
	Reach              = history.Reach
	RecordRef          = topics.RecordRef
	Ref                = reader.Ref
	ReleaseHint        = model.ReleaseHint
	RemoteSegment      = topics.RemoteSegment
	RemoteSegments     = topics.RemoteSegments
	Ruling             = model.Ruling
	SalvageGap         = model.SalvageGap
	StartOptions       = predict.StartOptions
	Starts             = model.Starts
	StrandedGroup      = model.StrandedGroup
	SuspectEpoch       = model.SuspectEpoch
	ThrottleInForce    = predict.ThrottleInForce
	TimedCatchup       = predict.TimedCatchup
	Timeline           = history.Timeline
	TimelineEvent      = history.TimelineEvent
	TimelineOptions    = history.TimelineOptions
	TransactionJudge   = txns.TransactionJudge
	TransactionLog     = topics.TransactionLog
	TransactionOptions = txns.TransactionOptions
	Transactions       = txns.Transactions
	UncleanElection    = history.UncleanElection
	UncleanSetting     = model.UncleanSetting
	UncleanTopic       = predict.UncleanTopic
	Undecoded          = topics.Undecoded
	Undetermined       = model.Undetermined
)

const (
	Automatic             = model.Automatic
	BelowStart            = topics.BelowStart
	BeyondEnd             = topics.BeyondEnd
	BrokerClock           = history.BrokerClock
	BrokerDirsChanged     = history.BrokerDirsChanged
	BrokerFenced          = history.BrokerFenced
	BrokerRegistered      = history.BrokerRegistered
	BrokerShutdownBegins  = history.BrokerShutdownBegins
	BrokerUnfenced        = history.BrokerUnfenced
	BrokerUnregistered    = history.BrokerUnregistered
	ByClocks              = txns.ByClocks
	ByCoordinator         = txns.ByCoordinator
	ByEpoch               = txns.ByEpoch
	ByFault               = txns.ByFault
	ByFileTimes           = txns.ByFileTimes
	CauseCrash            = model.CauseCrash
	SettledByAcks         = model.SettledByAcks
	SettledByCleanStart   = model.SettledByCleanStart
	SettledByTruncation   = model.SettledByTruncation
	CauseDamage           = model.CauseDamage
	CauseLeaderBehind     = model.CauseLeaderBehind
	CauseMissingRange     = model.CauseMissingRange
	CauseNotReplicated    = model.CauseNotReplicated
	CauseRecordLoss       = model.CauseRecordLoss
	CauseUnclean          = model.CauseUnclean
	CauseUnknown          = model.CauseUnknown
	ClientClock           = history.ClientClock
	ConfigSet             = history.ConfigSet
	ControllerClock       = history.ControllerClock
	ControllerElected     = history.ControllerElected
	FeatureSet            = history.FeatureSet
	FileClock             = history.FileClock
	FollowerAbsent        = model.FollowerAbsent
	FollowerEmpty         = model.FollowerEmpty
	FollowerFuture        = model.FollowerFuture
	FollowerLive          = model.FollowerLive
	HangingTransaction    = txns.HangingTransaction
	InLog                 = topics.InLog
	LaterStart            = model.LaterStart
	LeaderUnknown         = model.LeaderUnknown
	LostMaybe             = history.LostMaybe
	LostNothing           = history.LostNothing
	LostUnknown           = history.LostUnknown
	LostYes               = history.LostYes
	MaxTransactionTimeout = txns.MaxTransactionTimeout
	MeetingUnknown        = topics.MeetingUnknown
	MeetsAgain            = model.MeetsAgain
	MeetsGap              = model.MeetsGap
	MeetsNothing          = model.MeetsNothing
	MeetsReset            = model.MeetsReset
	MeetsTruncation       = model.MeetsTruncation
	MeetsUnknown          = model.MeetsUnknown
	MetadataGap           = history.MetadataGap
	NoClock               = history.NoClock
	NoElection            = model.NoElection
	OtherTopic            = topics.OtherTopic
	Preferred             = model.Preferred
	RemoteState           = model.RemoteState
	Replaced              = topics.Replaced
	SiblingFile           = model.SiblingFile
	TimeCheckpoint        = history.TimeCheckpoint
	TimeFile              = history.TimeFile
	TimeFirstWrite        = history.TimeFirstWrite
	TimeGap               = history.TimeGap
	TimeLastWrite         = history.TimeLastWrite
	TimeLeadership        = history.TimeLeadership
	TimeServerLog         = history.TimeServerLog
	TimeSetAside          = history.TimeSetAside
	TimeTrace             = history.TimeTrace
	TimeUnclean           = history.TimeUnclean
	TopicCreated          = history.TopicCreated
	TopicDeleted          = history.TopicDeleted
	Unclean               = model.Unclean
)

func AbortCommand(p *Partition, x *OpenTransaction) []string { return txns.AbortCommand(p, x) }

func AbortCommandBefore30(p *Partition, x *OpenTransaction) []string {
	return txns.AbortCommandBefore30(p, x)
}

func CoresToSpare() bool { return reader.CoresToSpare() }

func Happened(prev, c *kraft.Change, u *UncleanElection) string { return history.Happened(prev, c, u) }

func Mended(losses []Loss) bool { return model.Mended(losses) }

func OneTopic(a, b *logdir.Partition) (bool, error) { return inspect.OneTopic(a, b) }

func Pieces(losses []Loss) iter.Seq[*Loss] { return model.Pieces(losses) }

func PlanCatchups(list []FollowerCatchup, untold []CatchupUntold, r Rates) *CatchupPlan {
	return predict.PlanCatchups(list, untold, r)
}
