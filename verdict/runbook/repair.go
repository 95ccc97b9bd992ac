package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// The files that steps write.
const (
	lostFile  = "lost.jsonl"
	planFile  = "plan.json"
	knownFile = "known.jsonl"
	patchDir  = "patches"
)

// namedActions is the largest number of actions that a command confirms by their ids rather than by their kinds.
const namedActions = 3

// repairPhase ends when the disks, as they are, need no change before a start.
var repairPhase = phase{(*runbook).correctTopicIDs, (*runbook).repair}

// Planned is a repair plan that has been made.
type Planned struct {
	Plan *plan.Plan
	// File is where the plan was written, or "" if it was only shown.
	File string
	// IsStatedApplied is set if --applied names it.
	IsStatedApplied bool
	// Flags are the command-line flags that selected what to plan.
	Flags []string
	// Needless is set if the plan only truncates what the followers truncate by themselves.
	Needless bool
	// Forks are the divergences that remain after the plan.
	Forks []verdict.Fork
	// Restored is set if kafsck-restore has run for the plan, and Reset if it has left no group to reset.
	Restored, Reset bool
	// Patches are the patches that have been written from the plan into PatchDir.
	Patches  []plan.Patch
	PatchDir string
}

func (p *Planned) hasWork() bool { return p != nil && len(p.Plan.Actions) > 0 && !p.Needless }

// repairRunning adds the steps that lead to the repair of one running broker. They come last, because the other steps
// need that broker, and they name only one so that the partitions keep their other replicas.
func (r *runbook) repairRunning() (ends bool) {
	brokers := r.damagedAndRunning()
	if len(brokers) == 0 {
		return false
	}
	if r.endOnFutileStops(brokers) {
		return true
	}
	brokers = r.worthRepairing(brokers)
	s := r.add(steps.Stop, "repair "+narrate.Brokers(brokers), brokers[:1], "A repair needs the files of a stopped broker. Stop %s%s.", narrate.Brokers(brokers[:1]),
		words.If(len(brokers) > 1, ", and leave "+narrate.Brokers(brokers[1:])+" for later", ""))
	r.offerStopped(s)
	return r.copyAndRunAgain(Progress{Down: ids(brokers[:1])}.Flags()...) // its files do not always show that it has stopped
}

// changedBy returns the brokers on which a plan has actions.
func changedBy(p *plan.Plan) []model.BrokerRef {
	return brokersOf(p, func(*plan.Action) bool { return true })
}

// brokersOf returns the brokers on which a plan has an action for which is returns true.
func brokersOf(p *plan.Plan, is func(*plan.Action) bool) (brokers []model.BrokerRef) {
	for i := range p.Actions {
		if id := p.Roots[p.Actions[i].Root].Broker; id != nil && is(&p.Actions[i]) {
			brokers = verdict.Union(brokers, verdict.BrokerRefs(*id)...)
		}
	}
	return brokers
}

// repair ends the list with the steps that plan and apply the changes to the files, if any are needed. Only the verdict
// on the result has a start.
func (r *runbook) repair() (ends bool) {
	x := &r.Case.Extension
	switch {
	case len(x.Running) > 0:
		return r.stopForExtension()
	case !r.needsPlan():
		return false
	case r.needsExtension() && r.waitsForEvidence():
		return true // a missing disk may have the longest logs
	case r.Planned != nil:
		r.applyPlanned()
	case x.LacksTails():
		return r.collectTails(nil)
	case r.takesOneCommand():
		r.repairByOneCommand()
	default:
		r.plan(nil)
	}
	return true
}

// stopForExtension ends the list with the steps that stop the running brokers, and says what that costs and gains.
func (r *runbook) stopForExtension() (ends bool) {
	x := &r.Case.Extension
	led := 0
	for _, b := range x.Running {
		led += r.restart.Leads[b.ID]
	}
	gain := "the records at risk"
	if x.Blocked.Partitions > 0 {
		gain = x.Blocked.Phrase()
	}
	s := r.add(steps.Stop, "stop "+narrate.Brokers(x.Running), x.Running, "Stop %s, so that a repair can keep %s in place.%s", narrate.Brokers(x.Running), gain,
		words.If(led > 0, " This takes up to "+words.Count(led, "partition", "partitions")+" offline.", ""))
	s.Instead = []steps.Alternative{{Text: "Or go on without that outage, and send those records again at new offsets:", Command: r.goOn("", "--no-outage"), Task: verdictTask("--no-outage")}}
	return r.copyAndRunAgain("--down", words.Join(ids(x.Running), ","))
}

// skipWarning is for the step that repairs an index beside intact segments. Afterwards, nothing shows who has skipped records.
func (r *facts) skipWarning() string {
	hint := &r.restart.Plan
	return words.When(hint.Skips && !hint.Logs, "No repair brings back a consumer that has skipped records at the damaged index, so run kafsck groups first.")
}

// plan adds the steps that make a plan and apply it. The plan itself prints the command that applies it.
func (r *runbook) plan(flags []string) {
	hint, brokers, file := &r.restart.Plan, r.repaired(), r.Out(planFile)
	if hint.Records && !slices.Contains(flags, "--level") {
		flags = append(flags, "--level", "records")
	}
	text := "Plan the repair. This changes nothing yet."
	if r.needsExtension() {
		text, brokers = "Plan the repair that extends every replica to the longest copy. This changes nothing yet.", r.toStart
	}
	mayBeEmpty := r.needsExtension() && !r.Case.Extension.Possible && !hint.Planned
	if mayBeEmpty {
		text = "No replica can be extended. Let a plan check whether the start needs another repair, an abort or a reset. This changes nothing yet."
	}
	planned := brokers
	if forks := r.Planned.forksToChoose(); len(forks) > 0 {
		text, planned = historyChoice(forks)
	}
	s := r.add(steps.Plan, "plan the repair", planned, "%s", text)
	s.Command, s.Continues = r.goOn("repair", slices.Concat([]string{"plan"}, flags, []string{"--out", file})...), true
	s.Task = &task.Run{Verb: task.Plan, Flags: slices.Concat(flags, []string{"--out", file})}
	s.GoOn(r.skipWarning())
	if hint.Salvage && r.Planned == nil {
		s.Instead = []steps.Alternative{{Text: "Or combine several damaged replicas into one log:", Command: r.Again("salvage")}}
	}
	r.add(steps.Repair, "apply the plan"+words.If(mayBeEmpty, " only if it says so", ""), brokers, "Apply the plan with the command that it prints%s.", words.If(mayBeEmpty, ", if any", ""))
	r.add(steps.Inspect, checkTitle, nil, "Check the result with the command that follows the repair. It prints the remaining steps.")
}

func (r *runbook) applyPlanned() {
	switch p := r.Planned; {
	case len(p.forksToChoose()) > 0 && slices.Contains(p.Flags, "--truncate"):
		r.add(steps.Manual, "truncate the followers", nil, "This plan cannot truncate the diverged followers. Do what it says about them above.")
	case slices.ContainsFunc(p.forksToChoose(), isGuessed):
		r.askForLeader()
	case len(p.forksToChoose()) > 0:
		var flags []string
		for _, f := range p.Forks {
			flags = append(flags, "--truncate", fmt.Sprintf("%d:%s@%d", f.Follower, f.Partition, f.Offset))
		}
		r.plan(flags)
	case r.copiesFromLocked(p.Plan):
		const why = "The repair needs batches of a running broker, whose files keep changing. "
		unplanned := r.progress()
		unplanned.Applied = r.Applied
		r.list = append(r.list, verdictOnNewInputs(why, unplanned.Continuation(), false)...)
	case p.File == "":
		r.plan(p.Flags)
	case len(p.Patches) > 0:
		r.list = append(r.list, slices.Concat(patchSteps(p.PatchDir, p.Patches), afterRepair(&plan.Done{Plan: p.Plan}, true))...)
	case onlyUndoDeletions(slices.Collect(lists.Pointers(p.Plan.Actions))):
		r.chooseDeletionInPlan()
	case r.endOnRepeatedPlan():
	default:
		r.list = append(r.list, r.applyStep())
		r.list = append(r.list, CheckAfter(p.Plan)...)
	}
}

// forksToChoose returns the followers that Kafka would leave diverged, if nothing else is left to repair. A plan never
// chooses between two histories by itself.
func (p *Planned) forksToChoose() []verdict.Fork {
	if p == nil || p.hasWork() {
		return nil
	}
	return p.Forks
}

func isGuessed(f verdict.Fork) bool { return f.Guess }

// askForLeader adds the choice between two histories, because a guessed leader is no reason to truncate the other replica.
func (r *runbook) askForLeader() {
	f, _ := lists.Find(r.Planned.Forks, isGuessed)
	var choices []steps.Alternative
	for _, leader := range []string{f.Leader, fmt.Sprint(f.Follower)} {
		choices = append(choices, r.alternative("If broker "+leader+" leads "+f.Partition+":", task.Verdict, "--leader", f.Partition+"="+leader))
	}
	if at := slices.IndexFunc(r.list, asksForFiles); at >= 0 && r.Case.Seen.WithoutMetadata { // the metadata would name it
		r.list[at].Text += " Without that, name the leader, which kafka-topics.sh --describe shows."
		r.list[at].Instead = append(r.list[at].Instead, choices...)
		r.add(steps.Plan, "plan the repair", r.toStart, "Plan the repair again.")
		return
	}
	s := r.add(steps.AddInput, "name the leader", nil, "The replicas of %s have diverged, and the files do not show which one leads. "+
		"kafka-topics.sh --describe does. The other one is then saved and truncated.", f.Partition)
	s.Question = true
	s.Instead = choices
}

// historyChoice words the step that plans the truncation of diverged followers, and returns those followers.
func historyChoice(forks []verdict.Fork) (text string, followers []model.BrokerRef) {
	for _, f := range forks {
		followers = verdict.Union(followers, verdict.BrokerRefs(f.Follower)...)
	}
	return fmt.Sprintf("The replicas have diverged. To keep the records of the leader, broker %s in %s%s, plan the truncation of %s.",
		forks[0].Leader, forks[0].Partition, words.If(len(forks) > 1, " for example", ""), narrate.Brokers(followers)), followers
}

// applyStep returns the step that applies the plan's file. It confirms no action on a spared broker.
func (r *runbook) applyStep() steps.Step {
	p := r.Planned.Plan
	file := r.Planned.File
	spared := r.spared()
	saved := len(r.exports()) > 0 || r.exportsLater
	isSpared := func(a *plan.Action) bool {
		id := p.Roots[a.Root].Broker
		return id != nil && slices.Contains(ids(spared), *id)
	}
	// If only some actions need confirmation, the command confirms two kinds: extensions, because Kafka could elect a
	// replica that was left short, and truncations whose records are saved.
	confirmed := p.Unconfirmed()
	unconfirmed := len(confirmed)
	if unconfirmed < len(p.Actions) {
		confirmed = slices.DeleteFunc(confirmed, func(a *plan.Action) bool { return a.Kind != plan.Extend && (a.Kind != plan.Truncate || !saved) })
	}
	confirmed = slices.DeleteFunc(confirmed, func(a *plan.Action) bool { return isSpared(a) || a.UndoesDeletion() })
	skipped := unconfirmed - len(confirmed)
	var confirm []string
	for _, a := range confirmed {
		byKind := len(confirmed) > namedActions || p.Inseparable() != nil
		if len(spared) > 0 && slices.ContainsFunc(p.Actions, func(o plan.Action) bool { return o.Kind == a.Kind && isSpared(&o) }) {
			byKind = false
		}
		if name := words.If(byKind, string(a.Kind), a.ID); !slices.Contains(confirm, name) {
			confirm = append(confirm, "--confirm", name)
		}
	}
	command := func(target ...string) string {
		return visible.Command(slices.Concat([]string{"kafsck", "repair", "apply", file}, target, confirm)...)
	}
	// A broker that plans from its own disks and the other brokers' bundles applies the repair in place.
	canChangeInputs := RepairsInPlace && !p.FromBundles()
	patches := p.AfterCrash == nil || len(p.AfterCrash.OtherBrokers) == 0 || !canChangeInputs
	text := words.If(patches, "Review the plan, and write a patch for each broker.", "Review the plan, and apply it.")
	if skipped > 0 {
		text += " This skips the " + words.Count(skipped, "action that needs", "actions that need") + " confirmation, unless you add --confirm with an id or a kind."
	}
	changed := brokersOf(p, func(a *plan.Action) bool { return !isSpared(a) })
	s := steps.Step{Kind: steps.Repair, Brokers: ids(changed), Title: "apply the plan", Text: text, Command: command("--in-place"), Continues: true}
	if patches {
		s.Command = command("--patches", r.Out(patchDir))
		write := &task.WritePatches{Plan: file, Dir: r.Out(patchDir)}
		for _, a := range p.Unconfirmed() {
			if slices.Contains(confirmed, a) {
				write.Confirm = append(write.Confirm, a.ID)
			} else if !isSpared(a) {
				write.Optional = append(write.Optional, a.ID)
			}
		}
		s.Task = write
	}
	mayBeOriginals := canChangeInputs && r.Folder.Outside // a repair in place must not change the evidence
	if patches && mayBeOriginals && !slices.ContainsFunc(p.Roots, func(r plan.Root) bool { return r.New }) {
		s.Instead = []steps.Alternative{{Text: "Or, if these are the brokers' own directories and not copies:", Command: command("--in-place")}}
	}
	return s
}

// LeftRunning returns the brokers among the inputs that the steps of a plan neither stop nor keep stopped.
func LeftRunning(s State) []int32 {
	r := newRunbook(s)
	down := r.downOrRepaired()
	return ids(lists.Without(r.Case.Seen.Brokers, func(b model.BrokerRef) bool { return slices.Contains(down, b) }))
}
