package logstart

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
)

// askedLeaderBeside returns what the running cluster says about the log of the leader, or nil if that may be the copy itself.
func (p partition) askedLeaderBeside(c *model.Copy) *restorecall.Log {
	state := model.SurveyOf(p.Partition)
	if state == nil || model.IsOtherTopic(p.Partition, state) || c.Broker.Is(state.Leader) {
		return nil
	}
	return state.Log
}

// isDeletedOnLeader reports whether the running leader starts at or above an offset.
func (p partition) isDeletedOnLeader(c *model.Copy, start int64) bool {
	leader := p.askedLeaderBeside(c)
	return leader != nil && leader.Start >= start
}

// isServedByLeader reports whether the running leader serves the record below an offset, which has some epoch.
func (p partition) isServedByLeader(c *model.Copy, start int64, leaderEpoch int32) bool {
	leader := p.askedLeaderBeside(c)
	return leader != nil && leader.Start < start && leader.Has(leaderEpoch, start-1)
}

// isRefutedByLeader reports whether the running leader serves that record, and no crash can have undone its deletion there.
func (p partition) isRefutedByLeader(c *model.Copy, start int64, leaderEpoch int32) bool {
	return p.isServedByLeader(c, start, leaderEpoch) && !p.mayHaveForgottenDeletion(leaderEpoch)
}

// mayHaveForgottenDeletion reports whether the running leader can lack a deletion from some epoch or a later one. That takes
// a crash or an unclean election, and each ends an epoch.
func (p partition) mayHaveForgottenDeletion(since int32) bool {
	state := model.SurveyOf(p.Partition)
	if state.LeaderEpoch <= since {
		return false
	}
	last := p.Metadata.Last()
	if last == nil || last.LeaderEpoch < state.LeaderEpoch || p.LacksElectionAfter(since) {
		return true
	}
	isUnclean := slices.ContainsFunc(kraft.ChangesAfter(p.Changes, since), func(x kraft.Change) bool { return x.Unclean })
	return isUnclean || p.mayHaveCrashed(state.Leader)
}

// mayHaveCrashed is false only if the metadata show the runs of a broker, and each restart among them was clean.
func (p partition) mayHaveCrashed(broker int32) bool {
	runs := p.Cluster.Runs[broker]
	return len(runs) == 0 || slices.ContainsFunc(runs, processes.MayHaveRestartedUncleanly)
}
