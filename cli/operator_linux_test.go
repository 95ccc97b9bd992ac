package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident/fakecluster"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
)

// operator does exactly what the steps say. root has the brokers' own directories, and work is the desk.
type operator struct {
	*testing.T
	random     *rand.Rand
	root, work string
	// flags are those of the first command.
	flags                    string
	usesBundles, endsAtStart bool
	// clockOffset is how far the clock of the desk is ahead of that of the nodes.
	clockOffset time.Duration
	// checksEachStart makes the operator get the steps from new evidence after a start.
	checksEachStart bool
	// recorded are the replicas before they were damaged, and first are those of the first evidence.
	recorded, first []rawReplica

	cluster *fakecluster.Cluster
	locks   []*os.File
	// hasStarted is set after the first start. Until then, only kafsck and the operator's answers say who runs.
	hasStarted bool
	// unaskedAt is the number of the step before which a service manager starts some nodes, or 0.
	unaskedAt int
	// hasOldBundles is set if brokers have started or stopped since the newest bundles.
	hasOldBundles bool
	// formatted are the nodes that have got a new disk since the newest bundles.
	formatted []int32

	todo              steps.List
	resume, lastError string
	lastCode          int
	isClosed          bool
	// followsVerdict is set if the steps come from a verdict, and none of them has changed a file yet.
	followsVerdict bool
	// gaveUp is set once a loss was accepted. An export of only such records needs no restore.
	gaveUp bool
	// patches are those that have been applied.
	patches []string
	// lists counts how often a command has printed the same steps since the last start or new patch.
	lists map[string]int
	// stops counts the stops that the steps have asked of the same brokers.
	stops   map[string]int
	history []string
	// taken are the kinds of the steps so far, each once.
	taken []steps.Kind
}

func (o *operator) note(format string, args ...any) {
	o.history = append(o.history, fmt.Sprintf(format, args...))
}

// takeAll takes the steps that a command leads to. Sometimes the operator loses the terminal, and resumes.
func (o *operator) takeAll(command string) ending {
	// Each interruption can repeat a whole list, so the steps can have a limit only if the interruptions have one.
	const maxInterruptions = 3
	// With bundles, most steps are taken once for each broker.
	maxSteps := 50 * max(len(o.cluster.Brokers()), 2)
	interruptions := 0
	end := o.continueWith(command)
	for n := 1; end == goesOn; n++ {
		isNoticed := n == o.unaskedAt && o.startUnasked() && o.random.IntN(2) == 0
		hasFolder := strings.HasSuffix(o.resume, " incident-1")
		switch {
		case o.isClosed:
			return ending{kind: closed}
		case n > maxSteps:
			return failure("the steps do not end")
		case len(o.todo) == 0 && (hasFolder || o.lastCode&exit.Incomplete != 0):
			return failure("no step is left, but the incident is not closed")
		case len(o.todo) == 0:
			return ending{closed, "without a folder"}
		case hasFolder && isNoticed:
			o.gather()
			end = o.continueWith(o.resume)
		case hasFolder && o.random.IntN(12) == 0 && interruptions < maxInterruptions:
			interruptions++
			o.note("lose the terminal")
			clear(o.lists)
			end = o.continueWith(o.resume)
		default:
			s := o.todo[0]
			o.todo = o.todo[1:]
			end = o.take(s)
		}
	}
	return end
}

func (o *operator) take(s steps.Step) ending {
	o.taken = lists.AppendNew(o.taken, s.Kind)
	if s.Optional {
		return goesOn
	}
	switch s.Kind {
	case steps.CreateTopic:
		return limit("it creates no topic")
	case steps.StartController:
		return limit("it starts no controller without its broker")
	case steps.KeepStopped:
		if !o.hasStarted && !s.IfDown {
			o.cluster.Kill(s.Brokers...)
		}
	case steps.KeepRunning: // the operator stops no broker before a step says so
	case steps.Start:
		return o.start(s)
	case steps.Stop:
		return o.stop(s.Brokers)
	case steps.Format:
		if strings.Contains(s.Command, "rmdir") {
			o.run(strings.Replace(s.Command, "LOGDIR...", o.root+"/*", 1) + " > /dev/null")
		} else {
			o.format(s.Brokers[0])
		}
	case steps.Restore:
		o.restoreNothing(s)
	case steps.Setting, steps.UndoSetting, steps.Clients, steps.ResetGroups, steps.Abort: // no file of the fake cluster shows these
	case steps.Elect:
		if s.Continues {
			return o.continueWith(s.Command)
		}
		o.elect(s.Command)
	case steps.Copy:
		if s.Command != "" {
			return limit("it rescues no disk, and copies no deleted topic")
		}
		o.gather()
	default:
		return o.runStep(s)
	}
	return goesOn
}

// runStep takes a step that is one of kafsck's commands, or a choice between some.
func (o *operator) runStep(s steps.Step) ending {
	if chosen := o.choose(s); chosen != "" {
		return o.continueWith(chosen)
	}
	// New evidence is always at hand, so the operator tries that once before leaving a request for files.
	if s.Kind == steps.AddInput && s.Command == "" && o.hasStarted && o.lists["new evidence"] == 0 {
		o.lists["new evidence"]++
		o.usesBundles = true
		o.gather()
		return o.continueWith(o.resume)
	}
	if outage := offerOf(s, "--stopped"); outage != "" && o.hasStarted {
		if end := o.stop(nil); end != goesOn {
			return end
		}
		o.gather()
		return o.continueWith(outage)
	}
	isOwn := strings.HasPrefix(s.Command, "kafsck ")
	command := strings.ReplaceAll(s.Command, "NEW-COPIES", o.newCopies())
	switch {
	case s.Kind == steps.Inspect && !s.Continues:
	case !isOwn || placeholder.MatchString(command):
		return o.leave(s)
	case s.Continues:
		return o.continueWith(s.Command)
	case s.File != "":
		return o.applyPatch(s)
	default:
		o.run(s.Command)
	}
	return goesOn
}

// offerOf returns the command of the first alternative that has a flag, or "".
func offerOf(s steps.Step, flag string) string {
	found, _ := lists.Find(s.Instead, func(a steps.Alternative) bool { return slices.Contains(strings.Fields(a.Command), flag) })
	return found.Command
}

// choose returns the alternative that fits the cluster, or "". The operator gives up what no step can bring back.
func (o *operator) choose(s steps.Step) string {
	offer := func(flag string) string { return offerOf(s, flag) }
	down := slices.DeleteFunc(slices.Clone(s.Brokers), o.cluster.Runs)
	givesUp := s.Kind == steps.Manual || strings.Contains(s.Command, " --deleted ")
	// A false answer can cost records once the fake cluster elects another leader in place of that broker.
	mayRun := offer("--running") != "" && (o.endsAtStart || len(down) == 0)
	switch {
	case offer("--gone") != "": // the recordings lack some partitions
		return offer("--gone")
	case offer("--retired-id") != "": // the fake cluster has no producers
		return offer("--retired-id")
	case givesUp:
		o.gaveUp = o.gaveUp || offer("--accept-loss") != ""
		return offer("--accept-loss")
	case s.Kind == steps.Keep && s.Command == "":
		return offer("--keep-limit")
	case s.Kind != steps.AddInput:
		return ""
	case !o.hasStarted && mayRun && o.random.IntN(2) == 0:
		return offer("--running")
	case !o.hasStarted:
		return offer("--stopped")
	case len(down) == 0:
		return offer("--running")
	}
	return strings.Replace(offer("--down"), "--down ID", "--down "+strings.ReplaceAll(strings.Trim(fmt.Sprint(down), "[]"), " ", ","), 1)
}

// applyPatch also deals with a refusal, which a broker that has started causes.
func (o *operator) applyPatch(s steps.Step) ending {
	command := strings.Replace(s.Command, " "+filepath.Base(s.File), " "+s.File, 1)
	code, list := o.run(command)
	switch {
	case code == exit.Findings && len(list) == 1:
		return o.leave(list[0])
	case code != exit.Refused:
		if !slices.Contains(o.patches, s.File) {
			o.patches = append(o.patches, s.File)
			clear(o.lists)
		}
	case list.Has(steps.Stop):
		o.todo = slices.Concat(list[:1], steps.List{s}, o.todo)
	default: // the error asks for a new plan
		o.gather()
		return o.continueWith(o.resume)
	}
	return goesOn
}

// continueWith replaces the remaining steps with those that a command prints.
func (o *operator) continueWith(command string) ending {
	const maxRepeats = 3
	if !o.hasStarted && slices.Contains(strings.Fields(command), "--stopped") {
		o.cluster.Kill(o.cluster.Brokers()...)
	}
	code, list := o.run(command)
	o.todo = list
	if code != 0 && len(list) == 0 && o.lastError != "" {
		return failure("a command fails without steps")
	}
	key := outline(list)
	o.lists[key]++
	withoutEffect := []steps.Kind{steps.KeepStopped, steps.KeepRunning, steps.Clients, steps.Setting}
	next, _ := lists.Find(list, func(s steps.Step) bool { return !s.Optional && !slices.Contains(withoutEffect, s.Kind) })
	if o.lists[key] > 1 && next.Kind == steps.Copy {
		o.usesBundles = true // the brokers' own directories are not enough
	}
	switch {
	case o.lists[key] <= maxRepeats:
		return goesOn
	case list.Has(steps.Abort):
		return limit("it ends no transaction")
	case next.Kind == steps.ResetGroups:
		return limit("it takes no commits of groups")
	}
	return failure("a step keeps coming back: " + string(next.Kind))
}

func outline(list steps.List) string {
	var parts []string
	for _, s := range list {
		parts = append(parts, fmt.Sprint(s.Kind, s.Brokers))
	}
	return strings.ReplaceAll(strings.Join(parts, " "), "[]", "")
}

var patchesFlag = regexp.MustCompile(`--patches \S+`)

// run runs a command at the desk, and checks the steps that it prints.
func (o *operator) run(command string) (code int, list steps.List) {
	command = strings.NewReplacer("NEW-COPIES", o.newCopies(), "NEWER-COPIES", o.newCopies()).Replace(command)
	if !o.usesBundles {
		command = patchesFlag.ReplaceAllString(command, "--in-place")
	}
	if !strings.Contains(command, " > ") {
		command += " --json"
	}
	code, out, errs := shellIn(o.T, o.work, command)
	o.shiftPlan(command)
	o.lastError = errs
	o.lastCode = code
	o.followsVerdict = false
	for line := range strings.Lines(out) {
		var row struct {
			steps.Step
			Type, Resume string
			Closed       bool
			IsOptional   bool `json:"optional"`
		}
		if json.Unmarshal([]byte(line), &row) != nil { // other lines use these names for other types
			continue
		}
		switch row.Type {
		case "step":
			row.Optional = row.IsOptional
			list = append(list, row.Step)
		case "verdict":
			o.resume = row.Resume
			o.followsVerdict = true
		case "closing":
			o.isClosed = row.Closed
		}
	}
	o.note("%s: %d %s %s", command, code, outline(list), errs)
	if code > exit.Refused {
		o.Errorf("%s: exit code %d", command, code)
	}
	o.checkList(list)
	return code, list
}

var (
	planOutput = regexp.MustCompile(`^kafsck repair plan .*--out (\S+)`)
	planTime   = regexp.MustCompile(`"made": "([^"]+)"`)
)

// shiftPlan gives the plan that a command has written the time of the desk's clock.
func (o *operator) shiftPlan(command string) {
	out := planOutput.FindStringSubmatch(command)
	if out == nil || o.clockOffset == 0 {
		return
	}
	for _, path := range glob(o.T, o.work, out[1]) {
		text := contentOf(path)
		made := sure(time.Parse(time.RFC3339, planTime.FindStringSubmatch(text)[1]))
		write(o.T, path, planTime.ReplaceAllString(text, `"made": "`+made.Add(o.clockOffset).Format(time.RFC3339)+`"`))
	}
}

// checkList checks the laws that hold for every list of steps.
func (o *operator) checkList(list steps.List) {
	if o.hasStarted && !o.hasOldBundles {
		held := slices.DeleteFunc(slices.Clone(list), func(s steps.Step) bool { return s.IfDown || (s.Kind == steps.Start && list.Has(steps.Stop)) })
		if slices.ContainsFunc(slices.Concat(held.Brokers(steps.KeepStopped), held.Brokers(steps.Start)), o.cluster.Runs) {
			o.Errorf("a running broker is to stay stopped, or to start: %s", outline(list))
		}
	}
	start := slices.IndexFunc(list, func(s steps.Step) bool { return s.Kind == steps.Start })
	if start < 0 {
		return
	}
	if list[:start].Has(steps.Repair) {
		o.Errorf("a start follows a repair that is still to be applied: %s", outline(list))
	}
	exportsWithoutFolder := func(s steps.Step) bool {
		return strings.Contains(s.Command, "export --lost") && !strings.HasSuffix(s.Command, " incident-1")
	}
	if list[start:].Has(steps.Keep) || slices.ContainsFunc(list[start:], exportsWithoutFolder) {
		o.Errorf("a start precedes a save: %s", outline(list))
	}
	exported := len(glob(o.T, o.work, "incident-1/lost*.jsonl")) > len(glob(o.T, o.work, "incident-1/lost*.receipt"))
	closesWithoutRestore := list[len(list)-1].Kind == steps.Close && !list.Has(steps.Restore)
	if exported && closesWithoutRestore && !o.gaveUp {
		o.Errorf("the export is not restored: %s", outline(list))
	}
}
