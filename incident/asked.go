package incident

import "kafsck/incident/model"

// These types say what the running cluster shows about the replica of one broker; see Cluster.Survey.
type (
	Asked        = model.Asked
	AskedOutcome = model.Outcome
)

// The values of AskedOutcome.
const (
	AskedNotShown       = model.AskedNotShown
	AskedOtherTopic     = model.AskedOtherTopic
	AskedUnanswered     = model.AskedUnanswered
	AskedUnrelated      = model.AskedUnrelated
	AskedUnled          = model.AskedUnled
	AskedFollowerDown   = model.AskedFollowerDown
	AskedFollows        = model.AskedFollows
	AskedTruncates      = model.AskedTruncates
	AskedPassed         = model.AskedPassed
	AskedLongest        = model.AskedLongest
	AskedFollowerLonger = model.AskedFollowerLonger
	AskedSynced         = model.AskedSynced
	AskedCatchingUp     = model.AskedCatchingUp
	AskedOffline        = model.AskedOffline
	AskedUnassigned     = model.AskedUnassigned
)

// LeaderByCluster is the basis of a ruling that the running cluster has given.
const LeaderByCluster = model.LeaderByCluster
