package runbook

import (
	"errors"
	"fmt"
	"slices"

	"kafsck/format/restorecall"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// This file says what kafsck repair does beyond the repair of files, once the running cluster has answered.

// Refetches returns the logs that this run may move aside. It treats the files of their log directories as refetchOwn does.
func (x *InPlace) Refetches() (list []repair.Refetched) {
	r := x.newRunbook()
	j := r.judgement()
	groups := byLogDir(j.Movable())
	for dir, logs := range groups.All {
		for _, log := range logs {
			list = append(list, repair.Refetched{LogDir: dir, Partition: log.Name, Why: r.whyMovable(log), StaysInPlace: log.StaysInPlace,
				MovesCleanerOffsets: log.IsCleaned && !log.StaysInPlace, EmptiesMarker: j.EmptiesMarker([]verdict.OwnLog{log})})
		}
	}
	// The repair of other files is verified by a predicted start, which needs the metadata.
	isOnlyWork := !slices.ContainsFunc(r.Planned.Plan.Actions, func(a plan.Action) bool {
		return !slices.ContainsFunc(list, func(log repair.Refetched) bool { return log.Partition == a.Partition })
	})
	if files := j.MovableMetadata(); len(files) > 0 && isOnlyWork {
		metadata := repair.Refetched{LogDir: r.Metadata.OneDisk.Voting.LogDir, Partition: logdir.MetadataDir, Files: files, Why: "the quorum has a leader without this node"}
		for _, o := range j.Obstacles.Of(decision.MetadataRefetch) {
			metadata.Codes = append(metadata.Codes, o.Finding.Code)
		}
		list = append(list, metadata)
	}
	return list
}

// whyMovable says who has the records of a log, and what its move risks.
func (r *facts) whyMovable(log verdict.OwnLog) string {
	state := r.Metadata.OneDisk.Survey.Partitions[log.Name]
	if log.StaysInPlace {
		return fmt.Sprintf("broker %d leads it, and the start fetches its end", state.Leader)
	}
	why := fmt.Sprintf("broker %d leads it, with %s to fetch; %s are free", state.Leader, words.Bytes(*state.Log.Bytes), words.Bytes(r.Metadata.OneDisk.Free[log.LogDir]))
	switch allows := uncleanSetting(state); {
	case allows == nil:
		return why + "; if its topic allows unclean elections, which could not be read, the empty log can lead"
	case *allows:
		return why + "; its topic allows unclean elections, so the empty log can lead until the steps turn that off"
	}
	return why
}

// KeepsEnds reports whether this run keeps the ends of the logs. It does if nothing but its own work stands before the start.
func (x *InPlace) KeepsEnds() bool { return x.newRunbook().judgement().IsLeftToRepair() }

// IsHealedByStart reports whether the cluster has shown that nothing is lost, and that no log needs more than the start.
func (x *InPlace) IsHealedByStart() bool {
	r := x.newRunbook()
	hasLoss := r.Case.Missing().Partitions+r.Case.Gone.Partitions > 0
	return r.hasAnswer() && !hasLoss && len(r.leftToMove()) == 0
}

// HasOnlyCopies reports whether some lost records are neither kept nor exported.
func (x *InPlace) HasOnlyCopies() bool { return x.newRunbook().hasOnlyCopies() }

// WhyNotMove returns the reason against the move of some logs that a newer answer shows, or nil.
func (x *InPlace) WhyNotMove(newer *restorecall.Survey, logs []string) error {
	partitions := lists.Without(logs, func(name string) bool { return name == logdir.MetadataDir })
	r := x.newRunbook()
	j := r.judgement().With(newer)
	if newer.IsUp(newer.Broker) {
		return fmt.Errorf("broker %d has been started meanwhile", newer.Broker)
	}
	if elected := j.Elected(partitions); len(elected) > 0 {
		return fmt.Errorf("the leader of %s has changed since the plan was made", words.Few(elected, examples))
	}
	if failed := j.Failed(j.StartConditions()); len(failed) > 0 {
		cause, _ := explain(j, failed[0])
		return errors.New(cause)
	}
	if len(partitions) < len(logs) && len(j.MovableMetadata()) == 0 {
		return errors.New("the cluster no longer shows its quorum")
	}
	if movable := starts.Names(j.Movable()); len(lists.Without(partitions, func(name string) bool { return slices.Contains(movable, name) })) > 0 {
		return fmt.Errorf("the cluster no longer shows the leader's log of %s", words.Few(partitions, examples))
	}
	return nil
}

// isPlannedRefetch reports whether the plan of this run moves a log aside.
func (r *facts) isPlannedRefetch(partition string) bool {
	return r.Planned != nil && slices.ContainsFunc(r.Planned.Plan.Actions, func(a plan.Action) bool { return a.Kind == plan.Refetch && a.Partition == partition })
}

// hasMoved reports whether this run has moved a log aside.
func (r *facts) hasMoved(partition string) bool {
	isMove := func(a plan.Action) bool { return a.Kind == plan.Refetch && a.Partition == partition && a.Carried() }
	return r.inPlace != nil && r.inPlace.Done != nil && slices.ContainsFunc(r.Planned.Plan.Actions, isMove)
}

// leftToMove returns the logs that have to be fetched again, and that this run has not dealt with.
func (r *facts) leftToMove() []verdict.OwnLog {
	return lists.Without(r.ownLogs(decision.Refetch), func(x verdict.OwnLog) bool { return r.hasMoved(x.Name) })
}
