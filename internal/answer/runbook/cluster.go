package runbook

import (
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/receipt"
)

// The steps of this file take the place of the checks by eye, once the running cluster has answered.

// Online is the part of a run with --bootstrap-server. It is zero without that flag.
type Online struct {
	// Flags are those that reach the cluster, whether it has answered or not.
	Flags []string
	// Kept and MovesToOtherDisk are set by kafsck repair.
	Kept             starts.Kept
	MovesToOtherDisk bool
}

func (r *runbook) hasAnswer() bool { return r.Case.Asked.Survey != nil }

// OfferCluster returns the line that offers to test the conditions of some steps, or "".
func OfferCluster(list steps.List, c Commands) string {
	asksCluster := func(s steps.Step) bool { return s.Condition != nil && strings.Contains(s.Command, kafkacmd.Connection) }
	hasFolder := c.Folder != nil && c.Folder.isOnDisk()
	if len(c.Online.Flags)+len(c.Bundles) > 0 || hasFolder || !slices.ContainsFunc(list, asksCluster) {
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
		r.toStart = []incident.BrokerRef{a.Broker}
	}
	checksFiles := r.Verb != "export" && r.Verb != "loss"
	needsStart := isStopped || (a.IsLocked && r.isSick())
	if checksFiles && needsStart {
		return false
	}
	r.Wait = verdict.Wait{}
	r.isOnOneMachine = true
	switch {
	case needsStart:
		r.list = append(r.list, GoOn(r.goOn("")))
	case r.hasUnsaved():
		r.exportLost()
	case r.restores():
		r.restoreAndCheck()
	case a.RunsElsewhere():
		r.referToOwnDirectories()
	default:
		r.awaitSync()
	}
	return true
}

// hasOnlyCopies reports whether the start would delete lost records that neither an export nor a kept end has.
func (r *runbook) hasOnlyCopies() bool {
	if !r.hasAnswer() {
		return false
	}
	isKept := map[string]int64{}
	for _, x := range starts.Truncated(&r.Case.Asked) {
		if r.Online.Kept.Has(x) {
			isKept[x.Name] = x.From
		}
	}
	return slices.ContainsFunc(r.unsavedRanges(), func(x incident.RecordRange) bool {
		from, found := isKept[x.Partition]
		return !found || x.From < from
	})
}

func (r *runbook) exportLost() {
	holders, _ := r.unsaved()
	s := r.add(steps.Save, saveTitle, holders, "Save the records that only %s has.", narrate.Brokers(holders))
	s.Command = r.goOn("export", "--lost", "--out", r.Out(lostFile))
	s.Continues = true
}

// restoreAndCheck sends the exports. Their receipts then account for those records in the kept ends.
func (r *runbook) restoreAndCheck() {
	r.restore()
	s := r.add(steps.Inspect, "check the start", nil, "See whether anything is left to do.")
	s.Command = r.afterStartCommand()
}

// afterStartCommand returns the verdict on the running broker.
func (r *runbook) afterStartCommand() string {
	flags := append([]string{"--quick"}, r.Online.Flags...)
	for _, x := range r.exports() {
		flags = append(flags, "--known", receipt.Beside(x.File))
	}
	return OnPaths(r.ownDirs()...)("", flags...)
}

func (r *runbook) referToOwnDirectories() {
	s := r.add(steps.Inspect, "check the running broker", nil, "%s answers, but does not run on these directories. Start no second one, and run this on its own: LOGDIR stands for all of them.",
		words.Capital(r.Case.Asked.Broker.Label()))
	s.Command = OnPaths(anyLogDir)("", append([]string{"--quick"}, r.Online.Flags...)...)
}

// awaitSync adds what is left for a broker that runs.
func (r *runbook) awaitSync() {
	a := &r.Case.Asked
	r.adviseOnRest()
	switch {
	case len(a.With(incident.AskedCatchingUp)) > 0:
		r.list = append(r.list, Repeat("Wait, and run this again.", r.Again("")))
	case r.Unfiltered != "":
	case a.HasOtherDisks || len(a.NotOnDisk) > 0:
		r.add(steps.AddInput, "add the other log directories", nil, "Run this again on all log directories of %s.", a.Broker.Label())
	case len(a.Uncompared()) > 0:
		var names []string
		for _, x := range a.Uncompared() {
			names = append(names, x.Name)
		}
		r.addCheck("check the ISR", r.describeLogs(names), "As a user who may see all topics, check that this shows a Leader of %s, and %s in Isr.", words.Few(names, examples), a.Broker.Name)
	}
	if r.Case.Missing().Partitions > 0 {
		r.inspect("loss", "See the lost records. No file among these inputs has any that are still to be sent.")
	}
}

// holdForCluster ends the list with the step for an obstacle that the running cluster has shown, and reports whether there is one.
func (r *runbook) holdForCluster() (ends bool) {
	switch {
	case r.obstacles().Has(decision.LastCopy):
		r.exportLost()
	case r.obstacles().Has(decision.RunsElsewhere):
		r.toStart = nil
		r.referToOwnDirectories()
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

// awaitCondition names a condition that does not hold, and its remedy.
func (r *runbook) awaitCondition(t starts.Test) {
	again := r.goOn("")
	if r.inPlace != nil {
		again = r.inPlace.Repeat()
	}
	cause, remedy := r.explain(t)
	s := Repeat(words.Capital(cause)+". "+remedy, again)
	s.Condition = &t.Condition
	r.list = append(r.list, s)
}

// explain says why a condition does not hold, and what to do about it.
func (r *runbook) explain(t starts.Test) (cause, remedy string) {
	survey := r.Metadata.OneDisk.Survey
	who := r.Case.Asked.Broker.Label()
	partitions := words.Few(t.Against, examples)
	isOfPartitions := t.Kind == decision.PartitionsLed || t.Kind == decision.AnotherLeads
	switch {
	case isOfPartitions && slices.Contains(survey.Brokers, survey.Broker):
		return "the cluster has not noticed yet that " + who + " is down", "Run this again once its session has ended. If that does not happen, the controllers have no quorum; then run kafsck recover."
	case t.Kind == decision.PartitionsLed:
		return "no broker leads " + partitions + ", so more than this one is down",
			"Run this again once there are leaders. If other brokers have crashed too, start none, and run kafsck recover, or give kafsck the disks of all nodes."
	case t.Kind == decision.AnotherLeads:
		return "the log of " + partitions + " has to be fetched again, but no other broker leads it, or " + who + " can still be elected",
			"Run this again once the other replicas are in sync. If none can be, give kafsck their disks."
	case t.Kind == decision.SpaceFree:
		return "the leader has " + words.Bytes(t.Needed) + " of " + partitions + " to fetch, and only " + words.Bytes(t.Free) + " are free",
			"Make room, or give kafsck repair a folder on another disk with --aside. Then run this again."
	case t.Kind == decision.OthersInSync:
		return who + " has to stop, but no other replica of " + partitions + " is in sync", "Leave it running, and run this again once one is."
	case t.Kind == decision.BrokersRun:
		return "no quorum exists without " + who + ", and " + narrate.Brokers(verdict.BrokerRefs(t.Missing...)) + words.Plural(len(t.Missing), " does", " do") + " not answer either",
			"Run this again once the other brokers run. If they have crashed too, start none, and run kafsck recover."
	case t.Kind == decision.QuorumStands:
		return who + " has to stop, but " + voters(t.Missing) + " not following the quorum, which would then end", "Leave it running, bring the other voters back, and run this again."
	}
	return "this node may have lost a vote or metadata, and " + voters(t.Missing) + " not following the quorum", "Bring the other voters back, and run this again."
}

// repairsWithCluster reports whether kafsck repair takes the next steps, and asks the cluster for that.
func (r *runbook) repairsWithCluster(b incident.BrokerRef) bool {
	if !r.hasAnswer() || r.Planned != nil || len(r.Bundles) > 0 {
		return false
	}
	moves := len(entriesOf(r.judgement().Movable())) + len(r.judgement().MovableMetadata())
	return r.isRunning(b) || r.obstacles().Has(decision.Repair) || moves > 0
}

func (r *runbook) repairWithCluster(b incident.BrokerRef) {
	s := r.add(steps.Plan, "plan the repair", []incident.BrokerRef{b}, "Prepare the start.")
	s.GoOn("It shows one plan, and asks before it repairs a file or moves a log aside.")
	s.Command = r.goOn("repair")
	s.Continues = true
}

// untested returns the conditions that the operator still has to check.
func (r *runbook) untested(conditions []decision.Condition) []decision.Condition {
	return lists.Without(conditions, func(c decision.Condition) bool { return r.judgement().Test(c).Result == starts.Holds })
}
