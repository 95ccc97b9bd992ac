package runbook

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/throttle"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/restorecall"
	"kafsck/repair"
)

// This file says what kafsck repair does beyond the repair of files, once the running cluster has answered.

// Refetches returns the logs that this run may move aside. It treats the files of their log directories as refetchOwn does.
func (x *InPlace) Refetches() (list []repair.Refetched) {
	r := x.newRunbook()
	j := r.judgement()
	groups := byLogDir(j.Movable())
	for dir, logs := range groups.All {
		for i, log := range logs {
			state := r.Metadata.OneDisk.Survey.Partitions[log.Name]
			why := fmt.Sprintf("broker %d leads it, with %s to fetch; %s are free", state.Leader, words.Bytes(*state.Log.Bytes), words.Bytes(r.Metadata.OneDisk.Free[dir]))
			list = append(list, repair.Refetched{LogDir: dir, Partition: log.Name, Why: why,
				MovesCleanerOffsets: i == 0 && slices.Contains(entriesOf(logs), cleanerOffsets), EmptiesMarker: i == 0 && j.EmptiesMarker(logs)})
		}
	}
	// The repair of other files is verified by a predicted start, which needs the metadata.
	isOnlyWork := !slices.ContainsFunc(r.Planned.Plan.Actions, func(a repair.Action) bool {
		return !slices.ContainsFunc(list, func(log repair.Refetched) bool { return log.Partition == a.Partition })
	})
	if files := j.MovableMetadata(); len(files) > 0 && isOnlyWork {
		metadata := repair.Refetched{LogDir: r.Metadata.OneDisk.Voting.LogDir, Partition: repair.MetadataDir, Files: files, Why: "the quorum has a leader without this node"}
		for _, o := range j.Obstacles.Of(decision.MetadataRefetch) {
			metadata.Codes = append(metadata.Codes, o.Finding.Code)
		}
		list = append(list, metadata)
	}
	return list
}

// KeepsEnds reports whether this run keeps the ends of the logs. It does if nothing but its own work stands before the start.
func (x *InPlace) KeepsEnds() bool { return x.newRunbook().judgement().IsLeftToRepair() }

// HasOnlyCopies reports whether some lost records are neither kept nor exported.
func (x *InPlace) HasOnlyCopies() bool { return x.newRunbook().hasOnlyCopies() }

// WhyNotMove returns the reason against the move of some logs that a newer answer shows, or nil.
func (x *InPlace) WhyNotMove(newer *restorecall.Survey, logs []string) error {
	partitions := lists.Without(logs, func(name string) bool { return name == repair.MetadataDir })
	r := x.newRunbook()
	j := r.judgement().With(newer)
	r.Metadata.OneDisk.Survey = newer
	if newer.IsUp(newer.Broker) {
		return fmt.Errorf("broker %d has been started meanwhile", newer.Broker)
	}
	if elected := j.Elected(partitions); len(elected) > 0 {
		return fmt.Errorf("the leader of %s has changed since the plan was made", words.Few(elected, examples))
	}
	if failed := j.Failed(j.StartConditions()); len(failed) > 0 {
		cause, _ := r.explain(failed[0])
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
func (r *runbook) isPlannedRefetch(partition string) bool {
	return r.Planned != nil && slices.ContainsFunc(r.Planned.Plan.Actions, func(a repair.Action) bool { return a.Kind == repair.Refetch && a.Partition == partition })
}

// hasMoved reports whether this run has moved a log aside.
func (r *runbook) hasMoved(partition string) bool {
	isMove := func(a repair.Action) bool { return a.Kind == repair.Refetch && a.Partition == partition && a.Carried() }
	return r.inPlace != nil && r.inPlace.Done != nil && slices.ContainsFunc(r.Planned.Plan.Actions, isMove)
}

// leftToMove returns the logs that have to be fetched again, and that this run has not dealt with.
func (r *runbook) leftToMove() []verdict.OwnLog {
	return lists.Without(r.ownLogs(decision.Refetch), func(x verdict.OwnLog) bool { return r.hasMoved(x.Name) })
}

// throttleRate is a rate that most networks and disks can spare.
const throttleRate = 50 << 20

// throttleCommands returns the commands for the throttle of a large refetch, and the size of that refetch.
func (r *runbook) throttleCommands(b incident.BrokerRef) (commands []throttle.Command, bytes int64) {
	if !r.hasAnswer() {
		return nil, 0
	}
	survey := r.Metadata.OneDisk.Survey
	plan := &incident.CatchupPlan{Rates: incident.Rates{Throttle: throttleRate, LeaderThrottle: throttleRate}}
	for _, log := range r.ownLogs(decision.Refetch) {
		if size := survey.LeadersBytes(log.Name); size != nil {
			var f incident.TimedCatchup
			f.Topic = log.Topic
			f.Number = log.Number
			f.Follower = b
			f.Leader = verdict.BrokerRefs(survey.Partitions[log.Name].Leader)[0]
			f.FetchBytes = *size
			plan.Followers = append(plan.Followers, f)
			bytes += *size
		}
	}
	if bytes < largeRefetch {
		return nil, bytes
	}
	return throttle.Commands(plan, r.restart.Release), bytes
}

// startThrottled adds a start, and around it the throttle of a large refetch.
func (r *runbook) startThrottled(b incident.BrokerRef, start func()) {
	commands, bytes := r.throttleCommands(b)
	add := func(kind steps.Kind, title, text string, is func(throttle.Command) bool) {
		var lines []string
		for _, c := range lists.Filter(commands, is) {
			lines = append(lines, visible.Command(c.Words...))
		}
		if len(lines) > 0 {
			s := r.add(kind, title, nil, "%s", text)
			s.Command = strings.Join(lines, " && ")
			s.Optional = true
		}
	}
	// A broker that is down cannot accept a setting of its own.
	needsBroker := func(c throttle.Command) bool {
		return c.Layer == "broker" && c.Entity == b.Name && kafkacmd.ConfigsViaBroker.In(r.restart.Release)
	}
	add(steps.Setting, "throttle the refetch", "To spare the clients, throttle the refetch of "+words.Bytes(bytes)+". The rate has to exceed that of the writes, and this replaces any existing list of replicas.",
		func(c throttle.Command) bool { return c.Purpose == "set" && !needsBroker(c) })
	start()
	add(steps.Setting, "throttle the refetch", "As soon as the broker is up, set its own rate.", func(c throttle.Command) bool { return c.Purpose == "set" && needsBroker(c) })
	add(steps.UndoSetting, "remove the throttle", "Once it is in sync, remove the throttle, or it slows down the next recovery.", func(c throttle.Command) bool { return c.Purpose == "remove" })
}
