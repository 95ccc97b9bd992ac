package runbook

import (
	"slices"

	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/nodes"
)

const whoRunsTitle = "say which brokers were running"

func (r *runbook) mustAskWhoRuns() bool {
	return len(r.Unsure) > 0 && len(r.Down) == 0 && len(r.toStart)+len(r.restart.Dead) > 0
}

// leavesStartToVerdict reports whether records have to be kept before a start, and the incident's folder has to ask which brokers
// run. A repair in place opens no folder.
func (r *runbook) leavesStartToVerdict() bool {
	isStartNext := !r.waitsForEvidence() && !r.needsPlan()
	return r.isForRepair && isStartNext && r.mustAskWhoRuns() && len(r.unkept()) > 0
}

// referToVerdict then ends the list with the verdict, whose steps keep those records.
func (r *runbook) referToVerdict() (ends bool) {
	if !r.leavesStartToVerdict() {
		return false
	}
	r.list = append(r.list, ToVerdict(r.Commands)...)
	r.isLeftToVerdict = true
	return true
}

// askWhoRuns ends the list with a question if the steps depend on brokers that may be running or not. Without a folder,
// which keeps the answer, it asks only if a log shows that its broker has lost power.
func (r *runbook) askWhoRuns() (ends bool) {
	var unsure []model.BrokerRef
	if r.Folder.isOnDisk() && r.mustAskWhoRuns() {
		unsure = r.Unsure
	}
	why := "The files do not show it."
	if suspects := r.restart.MayHaveCrashed; len(suspects) > 0 && r.isIncident() {
		unsure = verdict.Union(unsure, suspects...)
		r.wait.MayBeDown = verdict.Union(r.wait.MayBeDown, suspects...)
		why = "A log ends below its own high watermark, as after a power cut. If all brokers went down, Kafka can elect that log, and the others then truncate theirs."
	}
	if len(unsure) == 0 {
		return false
	}
	r.addWhoRuns(unsure, why)
	return true
}

// askWhetherAllDown ends the list with that question if it decides between an all-clear and records at risk.
func (r *runbook) askWhetherAllDown() (ends bool) { return !r.savesDeleted() && r.addWhetherAllDown() }

// askAfterDeleted asks it only after a deleted topic is saved, because the brokers remove those files within a minute.
func (r *runbook) askAfterDeleted() {
	if r.savesDeleted() {
		r.addWhetherAllDown()
	}
}

func (r *runbook) addWhetherAllDown() (added bool) {
	names := r.restart.LoseIfAllDown
	unsure := lists.Without(r.Case.Seen.Brokers, r.Nodes.IsStopped)
	claimsHealth := slices.Contains([]string{"", "loss", "predict start"}, r.Verb) && r.Case.Class() <= verdict.Warning
	if !claimsHealth || len(names) == 0 || len(unsure) == 0 {
		return false
	}
	r.wait.MayBeDown = verdict.Union(r.wait.MayBeDown, unsure...)
	s := r.addWhoRuns(unsure, "Followers that lag leave the same files as a power cut of all nodes.")
	s.Doubt = "whether the brokers ran: if all were down, a start can truncate the last records of " + words.Few(names, examples)
	return true
}

func (r *runbook) addWhoRuns(unsure []model.BrokerRef, why string) *steps.Step {
	n := len(unsure)
	s := r.add(steps.AddInput, whoRunsTitle, unsure, "Say whether %s running when %s copied. %s",
		narrate.Brokers(unsure)+words.Plural(n, " was", " were"), words.Plural(n, "it was", "they were"), why)
	s.Question = true
	s.Instead = append([]steps.Alternative{r.alternative("If so:", task.Verdict, "--running", words.Join(ids(unsure), ","))}, r.ifDown(unsure)...)
	return s
}

// ifDown returns the commands with which the operator says that brokers of an unknown state were down.
func (r *facts) ifDown(unsure []model.BrokerRef) []steps.Alternative {
	some := steps.Alternative{Text: "If only some were down, give their ids, such as 1,2:", Command: r.Again("", "--down", "ID")}
	if len(unsure) == 1 {
		some = r.alternative("If it was down while another broker ran:", task.Verdict, "--down", unsure[0].Name)
	}
	return []steps.Alternative{r.alternative("If all brokers were down:", task.Verdict, "--stopped"), some}
}

// premise returns the assumption on which an all-clear rests, unless the inputs or the flags show who ran. If the controllers
// lose power with the brokers, the files look like those of a running cluster whose followers lag.
func (r *runbook) premise() (list steps.List) {
	isAllClear := r.Case.Class() <= verdict.Warning && !r.Case.NotCompared() && r.Case.Closing == nil
	claimsHealth := slices.Contains([]string{"", "loss", "groups"}, r.Verb) || r.inPlace != nil
	claimsHealth = claimsHealth && r.list.Doubt() == "" && !r.list.Has(steps.Keep) // a folder asks by itself
	isShown := r.Stopped || len(r.toStart) > 0 || slices.ContainsFunc(r.Case.Seen.Brokers, r.Nodes.IsProvedRunning)
	if !isAllClear || !claimsHealth || isShown || r.IsForReport {
		return nil
	}
	assumed := r.Nodes.Where(func(n nodes.Node) bool {
		isInferred := n.Source == activity.Files || n.Source == activity.NoFencing
		isBroker := n.HasReplicas && n.Broker.Known
		return isBroker && isInferred && !n.LooksStopped
	})
	if len(assumed) == 0 {
		return nil
	}
	s := addTo(&list, steps.Inspect, whoRunsTitle, assumed, "This assumes that the brokers ran.")
	s.Instead = []steps.Alternative{r.alternative("If all were down:", task.Verdict, "--stopped")}
	s.Task = new(task.Notice)
	s.Optional = true
	s.IsPremise = true
	return list
}
