package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/sweep"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// TestLawsOfTheSteps crosses each recorded incident with everything that the operator can have stated or done.
func TestLawsOfTheSteps(t *testing.T) {
	t.Parallel()
	stages := smallStages[:2]
	if fixture.Exhaustive() {
		stages = slices.Concat(smallStages, largeStages)
	}
	for _, chosen := range sweep.Cases(stages, stages, 4) {
		stage, flags, _ := strings.Cut(chosen, " ")
		t.Run(stage, func(t *testing.T) {
			t.Parallel()
			c, err := logdir.Discover([]string{fixture.Unpack(t, stage)}, logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			for _, stated := range statementsOn(c, flags) {
				base, plan := judgedWith(t, c, stated)
				for _, p := range progressesFrom(stated, base.Case, plan) {
					state := base
					state.Progress = p
					judged := *base.Case
					if p.Folder != nil {
						judged.Closing = new(verdict.Closing)
					}
					state.Case = &judged
					if broken := brokenLaw(&state, runbook.Steps(state)); broken != "" {
						t.Fatalf("%s\nprogress: %+v\nfolder: %+v\n%s", broken, p, p.Folder, strings.Join(runbook.Steps(state).Lines(true), "\n"))
					}
				}
			}
		})
	}
}

// statementsOn returns what the operator can say about who runs. These change the verdict, and not only the steps.
func statementsOn(c *logdir.Case, flags string) (list []runbook.Progress) {
	var dead []int32
	if found := regexp.MustCompile(`--dead (\d+)`).FindStringSubmatch(flags); found != nil {
		id, _ := strconv.Atoi(found[1])
		dead = []int32{int32(id)}
	}
	list = []runbook.Progress{{Dead: dead}, {Dead: dead, Stopped: true}, {Dead: dead, NoOutage: true}}
	brokers := slices.DeleteFunc(slices.Clone(c.Brokers), func(b *logdir.Broker) bool { return !b.IDKnown || !b.HasPartitions() })
	for _, b := range sweep.Cases(lists.Head(brokers, 1), brokers, 1) {
		list = append(list, runbook.Progress{Dead: dead, Down: []int32{b.ID}}, runbook.Progress{Dead: dead, Running: []int32{b.ID}})
	}
	return list
}

// judgedWith returns the state of some inputs and their repair plan, which is nil if the planner refuses.
func judgedWith(t *testing.T, c *logdir.Case, stated runbook.Progress) (runbook.State, *plan.Plan) {
	inc := incident.Open(c, withVerdictChecks(c, incident.Options{Stopped: stated.Stopped, Down: stated.Down, Running: stated.Running, Dead: stated.Dead, NoOutage: stated.NoOutage}))
	v := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
	v.AddFindings(inc.Findings())
	for p := range inc.Partitions(t.Context()) {
		p.Facts = verdict.FactsOf(p)
		v.Add(p)
	}
	plan, _ := repair.Build(t.Context(), inc, repair.BuildOptions{})
	return runbook.StateOf(inc, v, runbook.Commands{Again: runbook.OnPaths("in"), Paths: []string{"in"}, NewFolder: "incident-1"}), plan
}

func savedOf(ranges []model.RecordRange) verdict.Saved {
	saved := verdict.Saved{}
	for _, x := range ranges {
		epochs := x.Epochs
		if len(epochs) == 0 {
			epochs = []int32{0}
		}
		for _, epoch := range epochs {
			saved.Of(x.Partition, x.TopicID).Add(epoch, x.From, x.To)
		}
	}
	return saved
}

// progressesFrom returns every combination of exports, plans, folders and freed space.
func progressesFrom(stated runbook.Progress, v *verdict.Case, plan *plan.Plan) (list []runbook.Progress) {
	list = []runbook.Progress{stated}
	cross := func(changes ...func(*runbook.Progress)) {
		for _, p := range slices.Clone(list) {
			for _, change := range changes {
				changed := p
				change(&changed)
				list = append(list, changed)
			}
		}
	}
	lost := v.Restart.ToSave
	export := func(records []model.RecordRange, restored bool) func(*runbook.Progress) {
		return func(p *runbook.Progress) {
			p.Exports = []verdict.Export{{File: "lost.jsonl", Records: savedOf(records), Restored: restored}}
		}
	}
	if len(lost) > 0 {
		cross(export(lost[:(len(lost)+1)/2], false), export(lost, false), export(lost, true))
	}
	if plan != nil && len(plan.Actions) > 0 {
		planned := runbook.Planned{Plan: plan, File: "plan.json"}
		cross(func(p *runbook.Progress) { p.Pending = &planned }, func(p *runbook.Progress) { p.Applied = []runbook.Planned{planned} })
	}
	folder := func(outside bool, kept verdict.Saved) func(*runbook.Progress) {
		return func(p *runbook.Progress) {
			p.Folder = &runbook.Folder{Path: "in", Evidence: "in/evidence-1", NextEvidence: "in/evidence-2", Outside: outside, Kept: kept, KeepLimit: -1}
		}
	}
	restored := func(p *runbook.Progress) {
		folder(false, nil)(p)
		p.Folder.Started = true
	}
	cross(restored, folder(false, nil), folder(true, nil), folder(true, savedOf(v.Restart.Unkept)))
	cross(func(p *runbook.Progress) { p.Freed = []int32{v.Seen.Brokers[0].ID} })
	return list
}

var flagOfProgress = regexp.MustCompile(`--(saved|applied|before) `)

// savesUnproved reports whether a step exports the records that a later step of its list can abort. No restore sends them.
func savesUnproved(s steps.Step) bool { return strings.Contains(s.Command, "--grade unproved") }

// phasesWithCommands returns the phases of the steps that are to be taken now. Kinds that occur in several are left out.
func phasesWithCommands(list steps.List) map[string]bool {
	phases := map[steps.Kind]string{
		steps.Keep: "keep", steps.Save: "keep", steps.Plan: "repair", steps.Repair: "repair",
		steps.Format: "start", steps.Start: "start", steps.Elect: "start",
		steps.Abort: "restore", steps.ResetGroups: "restore", steps.Restore: "restore", steps.Clients: "restore",
	}
	found := map[string]bool{}
	for _, s := range list {
		isGiven := !s.IsLater || s.Command != "" || len(s.Instead) > 0
		switch {
		case isGiven && savesUnproved(s):
			found["restore"] = true
		case isGiven && phases[s.Kind] != "":
			found[phases[s.Kind]] = true
		}
	}
	return found
}

// brokenLaw returns the first law that a list of steps breaks, or "".
func brokenLaw(s *runbook.State, list steps.List) string {
	exported := verdict.Saved{}
	for _, x := range s.Exports {
		exported.Merge(x.Records)
	}
	kept := verdict.Saved{}
	kept.Merge(exported)
	if s.Folder != nil {
		kept.Merge(s.Folder.Kept)
	}
	allKept := s.Folder != nil && !s.Folder.Outside || kept.Has(savedOf(s.Case.Restart.Unkept))
	userRecords := slices.DeleteFunc(slices.Clone(s.Case.Restart.ToSave), func(x model.RecordRange) bool { return x.Internal })
	allExported := exported.Has(savedOf(userRecords))

	isExport := func(x steps.Step) bool {
		titles := []string{"save the lost records", "export the kept records", "save the records whose commit marker is lost"}
		return strings.HasPrefix(x.Command, "kafsck export --lost") || (x.IsLater && slices.Contains(titles, x.Title))
	}
	isForRestore := func(x steps.Step) bool { return isExport(x) && !savesUnproved(x) }
	start := slices.IndexFunc(list, func(x steps.Step) bool { return x.Kind == steps.Start })
	before := list[:max(start, 0)]
	after := list[len(before):]
	unrestored := slices.ContainsFunc(s.Exports, func(x verdict.Export) bool { return !x.Restored }) || slices.ContainsFunc(list, isForRestore)
	inFolder := s.Folder != nil || before.Has(steps.Keep)
	needsNoExport := len(s.Applied) == 0 && len(s.Exports) > 0 && exported.Has(savedOf(s.Case.Restart.ToSave))
	next := list.Next()
	format := max(slices.IndexFunc(list, func(x steps.Step) bool { return x.Kind == steps.Format }), 0)
	switch {
	case len(phasesWithCommands(list)) > 1:
		return "more than one phase gives commands"
	case slices.ContainsFunc(list[:format].Brokers(steps.Start), func(id int32) bool { return slices.Contains(s.Dead, id) }):
		return "a dead broker starts before it gets its new disk"
	case before.Has(steps.Plan, steps.Repair):
		return "a start follows a repair that is still to be applied"
	case start >= 0 && !allKept && !before.Has(steps.Keep):
		return "a start precedes the keeping of records that some replica lacks"
	case start >= 0 && !allExported && !slices.ContainsFunc(list, isExport):
		return "a start is listed without the export of lost records"
	case s.Folder != nil && s.Folder.Started && list.Has(steps.Start, steps.Keep, steps.Plan):
		return "a step from before the start is repeated after the restore"
	case slices.ContainsFunc(list, func(x steps.Step) bool { return s.Folder != nil && flagOfProgress.MatchString(x.Command) }):
		return "the way with a folder is mixed with the way by flags"
	case start >= 0 && (after.Has(steps.Keep) || !inFolder && slices.ContainsFunc(after, isExport)):
		return "records are saved after a start"
	case unrestored && list.Has(steps.Close) && !list.Has(steps.Restore):
		return "the incident is closed without the restore of an export"
	case next < 0:
		return ""
	case list[next].Continues && list[next].Command == s.Again("", s.Flags()...):
		return "the first step repeats this command, although nothing has changed"
	case isForRestore(list[next]) && needsNoExport:
		return "the export is asked for again"
	}
	for _, id := range list[next : next+1].Brokers(steps.Stop) {
		if s.Stopped || slices.Contains(s.Down, id) && len(list[next].Brokers) == 1 {
			return fmt.Sprint("broker ", id, " is stopped again")
		}
	}
	return ""
}
