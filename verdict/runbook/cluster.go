package runbook

import (
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// The steps of this file take the place of the checks by eye, once the running cluster has answered.

// Online is the part of a run with --bootstrap-server. It is zero without that flag.
type Online struct {
	// Address is the value of that flag, whether the cluster has answered or not.
	Address string
	// Kept and MovesToOtherDisk are set by kafsck repair.
	Kept             starts.Kept
	MovesToOtherDisk bool
}

func (r *facts) hasAnswer() bool { return r.Case.Asked.Survey != nil }

// isOnlyReplica reports whether the cluster assigns a partition to no other broker.
func (r *facts) isOnlyReplica(partition string) bool {
	s := r.Case.Asked.Survey
	return s != nil && s.Partitions[partition] != nil && slices.Equal(s.Partitions[partition].Replicas, []int32{s.Broker})
}

// OfferCluster returns the line that offers to test the conditions of some steps, or "".
func OfferCluster(list steps.List, c Commands) string {
	asksCluster := func(s steps.Step) bool {
		isOfOneBroker := s.Condition != nil && s.Condition.Except != decision.OnlyOnDead
		return isOfOneBroker && strings.Contains(s.Command, kafkacmd.Connection)
	}
	hasFolder := c.Folder != nil && c.Folder.isOnDisk()
	if len(c.Bundles) > 0 || hasFolder || !slices.ContainsFunc(list, asksCluster) {
		return ""
	}
	return "To have kafsck ask the cluster instead of the checks below, add " + strings.TrimSpace(kafkacmd.Connection)
}

// followCluster ends the list for a broker that runs and needs no stop, and for the verbs that check no file.
func (r *runbook) followCluster() (ends bool) {
	a := &r.Case.Asked
	if !r.hasAnswer() {
		return false
	}
	isStopped := !a.IsLocked && !a.RunsElsewhere()
	r.toStart = nil
	if isStopped {
		r.toStart = []model.BrokerRef{a.Broker}
	}
	checksFiles := r.Verb != "export" && r.Verb != "loss"
	needsStart := isStopped || (a.IsLocked && r.isSick())
	if checksFiles && needsStart {
		return false
	}
	r.wait = verdict.Wait{}
	r.isOnOneMachine = true
	switch {
	case needsStart:
		r.list = append(r.list, GoOn(r.goOn("")))
	case r.finishRestores():
	case r.exportsNow():
		r.exportLost()
	case r.restores() && len(a.With(model.AskedUnled)) == 0:
		r.abortSavedCommits()
		r.restoreAndCheck()
	case a.RunsElsewhere():
		r.referToOwnDirectories()
	default:
		r.awaitSync()
	}
	return true
}

// hasOnlyCopies reports whether the start would delete lost records that no export, kept end or backup has.
func (r *facts) hasOnlyCopies() bool {
	if !r.hasAnswer() {
		return false
	}
	replicas := map[string]verdict.AskedReplica{}
	for _, x := range r.Case.Asked.Replicas {
		replicas[x.Name] = x
	}
	return slices.ContainsFunc(r.unsavedRanges(), func(unsaved model.RecordRange) bool {
		x, found := replicas[unsaved.Partition]
		if !found || !x.Outcome.HasLeader() {
			return true
		}
		keptFrom, isKept := r.Online.Kept.From[x.Name]
		for _, risk := range x.AtRisk {
			isKeptNow := risk.IsLive && isKept && keptFrom <= risk.From
			if !isKeptNow && risk.From < unsaved.To && unsaved.From < risk.To {
				return true
			}
		}
		return false
	})
}

// quickVerdictOn returns a later verdict on the same broker, with the flags that still hold then.
func (r *facts) quickVerdictOn(dirs []string, known ...string) string {
	return r.verdictOn(dirs, true, known...)
}

func (r *facts) verdictOn(dirs []string, isQuick bool, known ...string) string {
	return OnPaths(dirs...)("", r.laterFlags(isQuick, known...)...)
}

func (r *facts) laterFlags(isQuick bool, known ...string) []string {
	flags := lists.Without(r.Lasting, func(word string) bool { return word == "--quick" })
	if isQuick {
		flags = append([]string{"--quick"}, flags...)
	}
	give := func(flag, value string) {
		for i := 1; i < len(flags); i++ {
			if flags[i-1] == flag && flags[i] == value {
				return
			}
		}
		if value != "" {
			flags = append(flags, flag, value)
		}
	}
	give("--bootstrap-server", r.Online.Address)
	give("--command-config", r.CommandConfig)
	for _, file := range known {
		give("--known", file)
	}
	return flags
}

func (r *runbook) referToOwnDirectories() {
	s := r.add(steps.Inspect, "check the running broker", nil, "Broker %d answers, but does not run on these directories. Start no second one, and run this on its own: LOGDIR stands for all of them.",
		r.judgement().Survey().Broker)
	s.Command = r.quickVerdictOn([]string{anyLogDir})
}

// awaitSync adds what is left for a broker that runs.
func (r *runbook) awaitSync() {
	a := &r.Case.Asked
	r.adviseOnRest()
	switch {
	case r.findStall():
	case len(a.With(model.AskedCatchingUp)) > 0:
		r.list = append(r.list, Repeat("Wait, and run this again.", r.goOn("")))
		lists.LastOrNil(r.list).Awaits = steps.CatchUp
	case r.Unfiltered != "":
	case a.HasOtherDisks || len(a.NotOnDisk) > 0:
		r.add(steps.AddInput, "add the other log directories", nil, "Run this again on all log directories of %s.", a.Broker.Label())
	case len(a.Uncompared()) > 0:
		names := replicaNames(a.Uncompared())
		r.addCheck("check the ISR", r.describeLogs(names), "As a user who may see all topics, check that this shows a Leader of %s, and %s in Isr.", partitionsToTest(names), a.Broker.Name).
			Condition = &decision.Condition{Kind: decision.BackInSync, Partitions: names}
	}
	if holed := a.WithHoleInLeader(); len(holed) > 0 && len(a.Stuck()) == 0 {
		r.checkLeader(holed[0], "The leader of "+holed[0].Name+" lacks offsets, so do not fetch that log again.").Optional = r.Case.Missing().Partitions == 0
	}
	if !isCatchingUp(a) {
		r.settleSuspicions()
	}
	if a.IsInSync() {
		r.unblockConsumers()
		r.askWhetherHanging()
		r.removeThrottles()
	}
	if r.Case.Missing().Partitions > 0 && !r.hasUnsaved() && len(a.SafetyCopies) == 0 {
		r.inspect("loss", "See the lost records. No file among these inputs has any that are still to be sent.")
	}
}

// checkLeader adds the verdict on the machine of a replica's leader.
func (r *runbook) checkLeader(x verdict.AskedReplica, why string) *steps.Step {
	leader := verdict.BrokerRefs(x.State.Leader)
	s := r.add(steps.Inspect, "check the leader", leader, "%s On %s, check its log.", why, leader[0].Label())
	s.GoOn("LEADER_DIR is all its log directories.")
	paths := []string{"LEADER_DIR"}
	if x.Moved != "" {
		s.GoOn("BACKUP is a copy of " + x.Moved + " from this machine, in a folder named " + x.Name + ".")
		if strings.HasSuffix(x.Moved, "%2F*") { // the backup on a mount point has no folders
			s.GoOn("Take the part up to %2F out of each file's name.")
		}
		paths = append(paths, "BACKUP")
	}
	s.Command = OnPaths(paths...)("", "--partition", x.Name)
	s.OnBroker = true
	return s
}

// holdForCluster ends the list with the step for an obstacle that the running cluster has shown, and reports whether there is one.
func (r *runbook) holdForCluster() (ends bool) {
	switch {
	case r.obstacles().Has(decision.LastCopy):
		r.exportLost()
	case r.obstacles().Has(decision.RunsElsewhere):
		r.toStart = nil
		r.referToOwnDirectories()
	case r.obstacles().Has(decision.NoIntactLeader) && r.inPlace != nil:
		r.repairLeadersFirst()
	case r.obstacles().Has(decision.Unmet):
		r.awaitCondition(r.judgement().Failed(r.judgement().StartConditions())[0])
	default:
		return false
	}
	return true
}

// holdStop ends the list if the cluster cannot do without a broker that has to stop.
func (r *runbook) holdStop() (ends bool) {
	failed := r.judgement().Failed(r.judgement().StopConditions())
	if len(failed) == 0 {
		return false
	}
	r.toStart = nil
	r.awaitCondition(failed[0])
	return true
}

// repairsWithCluster reports whether kafsck repair takes the next steps, and asks the cluster for that.
func (r *facts) repairsWithCluster(b model.BrokerRef) bool {
	if !r.hasAnswer() || r.Planned != nil || len(r.Bundles) > 0 {
		return false
	}
	j := r.judgement()
	movable := j.Movable()
	hasMove := len(entriesOf(movable))+len(j.MovableMetadata()) > 0
	hasMarker := r.Metadata.OneDisk.RegistersAsClean && j.EmptiesMarker(movable)
	needsWork := hasMove || hasMarker || r.obstacles().Has(decision.Repair)
	return r.Nodes.Runs(b) || needsWork
}

func (r *runbook) repairWithCluster(b model.BrokerRef) {
	s := r.add(steps.Plan, "plan the repair", []model.BrokerRef{b}, "Prepare the start.")
	s.GoOn("It shows one plan, and asks before it repairs a file or moves a log aside.").GoOn(r.skipWarning())
	s.Command = r.goOn("repair")
	// The stop moves the checkpoints, so another quick run would read other parts, and could miss this damage.
	if r.Case.Quick.Used && r.Nodes.Runs(b) && r.obstacles().Has(decision.Refetch) {
		s.Command = OnPaths(r.Paths...)("repair", append(r.laterFlags(false), r.progressFlags()...)...)
	}
	s.Continues = true
}

// untested returns the conditions that the operator still has to check.
func (r *facts) untested(conditions []decision.Condition) []decision.Condition {
	return lists.Without(conditions, func(c decision.Condition) bool { return r.judgement().Test(c).Result == starts.Holds })
}
