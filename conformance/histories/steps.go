package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/decision"
	"kafsck/internal/historytest"
	"kafsck/internal/steps"
	"kafsck/repair/plan"
)

// step is a line of the type "step". Its Text goes into the transcript, and tells one step from another, but decides nothing.
type step struct {
	Kind, Command, Text, File            string
	Brokers                              []int
	OnBroker, Continues, Later, Optional bool
	Instead                              []alternative
	Condition                            struct {
		Kind       string
		Partitions []string
	}
	Finding  stepFinding
	Evidence steps.Evidence
	Awaits   steps.Event
	Obstacle decision.Obstacle
}

type alternative struct{ Command string }

type stepFinding struct {
	Code         finding.Code
	Partition    string
	To           int64
	Unrepairable bool
}

// offers returns the alternative whose command has a flag, or "".
func (s step) offers(flag string) string {
	for _, a := range s.Instead {
		if slices.Contains(strings.Fields(a.Command), flag) {
			return a.Command
		}
	}
	return ""
}

const (
	mostSteps   = 80
	mostRepeats = 6 // of one command
	// mostAnswers is how often new evidence is offered for the same request, before that counts as a decision.
	mostAnswers = 2
)

// follow runs a command, and takes all steps that it leads to.
func (o *operator) follow(first string) error {
	o.resume = first
	todo := []step{o.again()}
	taken := map[string]int{}
	for count := 0; len(todo) > 0; count++ {
		s := todo[0]
		if s.Later {
			s = o.again()
		}
		o.note("[%s %v] %s", s.Kind, s.Brokers, s.Text)
		o.lastStep = s
		s = o.choose(s)
		name := s.Command + s.Text
		taken[name]++
		isRepeated := s.Command != "" && s.Command != o.resume && taken[name] > mostRepeats
		if count > mostSteps || isRepeated {
			return o.fail("step/endless", "the steps do not end: %s %s", s.Text, s.Command)
		}
		if s.Command == "" && s.Kind == "add-input" && taken[name] > mostAnswers {
			return errUndecided
		}
		if o.habit.asks && waits(s) {
			if err := o.waitOnce(taken[name]); err != nil {
				return err
			}
		}
		var err error
		if todo, err = o.take(s, todo[1:]); err != nil {
			return err
		}
	}
	return nil
}

// again is the step that gets a new list.
func (o *operator) again() step { return step{Kind: "inspect", Command: o.resume, Continues: true} }

// choose returns an alternative whose condition holds, or else the step itself.
func (o *operator) choose(s step) step {
	down := slices.DeleteFunc(o.down(), func(id int) bool { return len(s.Brokers) > 0 && !slices.Contains(s.Brokers, id) })
	isQuestion := s.Command == ""
	for _, choice := range []struct {
		flag  string
		holds bool
	}{
		{"--keep-limit", true},
		{"--new-disk", true},
		{"--retired-id", true},
		{"--freed", s.Kind == "add-input"}, // The operator has given all that the disks have.
		{"--in-place", !o.hasCopied},
		{"--stopped", (isQuestion || s.Kind == "restore") && o.areAllDown()},
		{"--running", isQuestion && len(down) == 0},
		{"--down", isQuestion && len(down) > 0},
	} {
		if command := s.offers(choice.flag); command != "" && choice.holds {
			return step{Kind: s.Kind, Command: downFlag.ReplaceAllString(command, "--down "+joinIDs(down)), Continues: true}
		}
	}
	if s.offers("--disputed") != "" {
		return step{Kind: s.Kind, Command: o.answerAsOwner(s), Continues: true}
	}
	if command := o.answerOnDeletion(s); command != "" {
		return step{Kind: "plan", Command: command, Continues: true}
	}
	isRepair := s.Kind == "repair" || s.Kind == "plan"
	if plan := s.offers("plan"); plan != "" && isRepair && o.hasCopied {
		return step{Kind: "plan", Command: plan, Continues: true} // A repair of the copies would not reach the brokers.
	}
	return s
}

// answerAsOwner returns the command for what the owners of the data know: whether a tombstone or a marker was missed.
func (o *operator) answerAsOwner(s step) string {
	if o.history.Truth.HasMissedRemoval() {
		return s.Instead[0].Command
	}
	return s.Instead[1].Command
}

// answerOnDeletion returns the command for what the owners of the data know about a later log start, or "".
func (o *operator) answerOnDeletion(s step) string {
	isUndecided := s.offers(string(plan.KeepDeletion)) != ""
	if s.Finding.Code != finding.LogStartsDiffer && !isUndecided {
		return ""
	}
	isWanted := func(r historytest.Record) bool { return r.OnLeader && r.Offset < s.Finding.To && !r.Deleted }
	switch isAnyWanted := slices.ContainsFunc(o.history.Truth.Partition(s.Finding.Partition).Records, isWanted); {
	case isUndecided && isAnyWanted:
		return s.Instead[1].Command
	case isUndecided:
		return s.offers(string(plan.KeepDeletion))
	case isAnyWanted:
		return cmp.Or(s.offers("--only"), s.offers("--confirm"))
	}
	return s.offers("--freed")
}

var downFlag = regexp.MustCompile(`--down ID\b`)

// take takes a step, and returns those that are then left.
func (o *operator) take(s step, rest []step) ([]step, error) {
	if s.Command == "" {
		return o.takeByHand(s, rest)
	}
	if checksOthers(s) && !o.doOthersServe(s) {
		return nil, errUndecided // The step says to start no broker then.
	}
	needsStop := s.File != "" || (s.Kind == "keep" && strings.Contains(s.Command, " --down "))
	if running := slices.DeleteFunc(slices.Clone(s.Brokers), o.isDown); needsStop && len(running) > 0 {
		return o.stopFirst(s, running)
	}
	lines := []string{s.Command}
	if s.OnBroker {
		var err error
		if lines, err = o.onEachBroker(s); err != nil {
			return nil, err
		}
	}
	var printed []step
	for _, line := range lines {
		if unfilled.MatchString(line) && s.Optional {
			return rest, nil
		}
		if unfilled.MatchString(line) {
			return nil, errUndecided
		}
		var err error
		if printed, err = o.runLine(s, line); err != nil {
			return nil, err
		}
	}
	if s.Continues && len(lines) == 1 {
		return printed, nil
	}
	if o.habit.asks && isVerdict(s) {
		return append(printed, rest...), nil // It can ask for more, such as an export.
	}
	if s.Kind == "abort" && strings.HasPrefix(s.Command, "kafsck txns ") {
		return rest, o.takeRemedies(s)
	}
	return rest, nil
}

// remedy is a line of the type "transaction-remedy".
type remedy struct {
	From     int64
	Commands []string
}

// remedies runs kafsck txns with some arguments.
func (o *operator) remedies(args ...string) ([]remedy, error) {
	out, err := o.kafsck(append(args, "--json")...)
	if err != nil {
		return nil, err
	}
	return historytest.Lines[remedy](out, "transaction-remedy")
}

// runOnce leaves out a command that has run before, because copies from before an abort still show the transaction.
func (o *operator) runOnce(s step, command string) error {
	if slices.Contains(o.transcript, "$ "+command) {
		return nil
	}
	_, err := o.runLine(s, command)
	return err
}

// takeRemedies takes a step whose command is kafsck txns.
func (o *operator) takeRemedies(s step) error {
	remedies, err := o.remedies(strings.Fields(s.Command)[1:]...)
	if err != nil {
		return err
	}
	// In place of the checks, the coordinator gets the time to end the transactions that it knows.
	if err := o.play("wait 65"); err != nil {
		return err
	}
	for _, r := range remedies {
		for _, command := range r.Commands {
			if err := o.runOnce(s, command); err != nil {
				return err
			}
		}
	}
	return nil
}

// stopFirst meets the condition of a step whose brokers must be down, which copies do not always show. The stop changes the
// files that the step was made from, so the operator starts again from new evidence.
func (o *operator) stopFirst(s step, running []int) ([]step, error) {
	o.note("(stops %v, which the step requires)", running)
	if err := o.play("stop "+joinIDs(running), "wait 12"); err != nil {
		return nil, err
	}
	rest := []step{o.again()}
	return rest, o.copyAsAsked(s, rest)
}

var (
	// unfilled matches the inputs that a history does not have, such as server logs.
	unfilled = regexp.MustCompile(`\b(LOGS|METADATA|LOGDIR|DEVICE|OTHER_DISK|ID|LEADERS|LEADER_DIR|PARTITION)\b`)
	logDirs  = regexp.MustCompile(`LOGDIR(\.\.\.)?`)
	movesLog = regexp.MustCompile(`\b(?:mv|cp -p --parents) -- (\S+)`)
)

// onEachBroker fills in a command for each broker that has to run it. All brokers share the operator's working directory.
func (o *operator) onEachBroker(s step) (lines []string, err error) {
	for _, b := range o.Brokers {
		if len(s.Brokers) > 0 && !slices.Contains(s.Brokers, b.ID) {
			continue
		}
		dirs := slices.Clone(b.LogDirs)
		if moved := movesLog.FindStringSubmatch(s.Command); moved != nil {
			dirs = slices.DeleteFunc(dirs, func(dir string) bool { return !exists(filepath.Join(dir, moved[1])) })
		}
		dirs = slices.DeleteFunc(dirs, func(dir string) bool { return strings.Contains(s.Command, dir) })
		line := logDirs.ReplaceAllString(s.Command, strings.Join(dirs, " "))
		line = strings.ReplaceAll(line, "broker-N", fmt.Sprint("broker-", b.ID))
		if s.File != "" {
			file := strings.ReplaceAll(s.File, "broker-N", fmt.Sprint("broker-", b.ID))
			line = strings.ReplaceAll(line, " "+filepath.Base(file), " "+file)
		}
		if strings.Contains(line, "ASIDE") {
			aside, err := os.MkdirTemp(o.desk, "aside")
			if err != nil {
				return nil, err
			}
			line = strings.ReplaceAll(line, "ASIDE", aside)
		}
		lines = append(lines, line)
	}
	if len(lines) == 0 { // It concerns a node outside the script, which has one log directory.
		for _, id := range s.Brokers {
			dirs, err := filepath.Glob(filepath.Join(o.disks, fmt.Sprint("*-", id)))
			if err != nil {
				return nil, err
			}
			lines = append(lines, logDirs.ReplaceAllString(s.Command, strings.Join(dirs, " ")))
		}
	}
	return lines, nil
}

// onlyAdvice has the findings whose steps ask nothing of an operator who has given all disks.
var onlyAdvice = []finding.Code{finding.RetentionEmptiesLog, finding.PrestartFileStays, finding.ReplicasMissing}

func (o *operator) takeByHand(s step, rest []step) ([]step, error) {
	brokers := slices.DeleteFunc(slices.Clone(s.Brokers), func(id int) bool { return !o.isBroker(id) })
	switch s.Kind {
	case "keep-stopped", "restart-clients", "reset-groups", "setting", "undo-setting", "inspect":
		return rest, nil // These concern the clients and server.properties, or only say what to look at.
	case "start-controller":
		return rest, o.play("start-controller", "wait 2")
	case "start":
		if len(s.Brokers) == 0 {
			brokers = o.down()
		}
		if o.habit.asks {
			return rest, o.startAsOffered(brokers)
		}
		return rest, o.startBrokers(brokers)
	case "stop":
		if len(s.Brokers) == 0 {
			return rest, o.play("stop all", "wait 12")
		}
		if len(brokers) > 0 {
			return rest, o.play("stop "+joinIDs(brokers), "wait 12")
		}
	case "copy":
		return rest, o.copyAsAsked(s, rest)
	case "add-input":
		if !o.habit.isPartial && !s.Optional {
			return []step{o.again()}, o.copyAsAsked(s, nil)
		}
	case "manual":
		switch f := s.Finding; {
		case s.Obstacle == decision.MissingDirectory:
			return rest, o.copyLongestReplicas(brokers)
		case f.Code == finding.LogStartsDiffer && f.Unrepairable:
			return []step{o.again()}, o.replaceByLeaders(f.Partition, brokers[0])
		case f.Code == finding.LogStartsDiffer: // choose has found no command for it
			return o.stopFirst(s, brokers)
		case f.Code == finding.DeletionUndone:
			request := fmt.Sprintf(`{"partitions":[{"topic":%q,"offset":%d}]}`, strings.TrimSuffix(f.Partition, "-0"), f.To)
			return rest, errors.Join(o.deleteRecords(request), o.play("wait 65"))
		case slices.Contains(onlyAdvice, f.Code):
			return rest, nil
		}
	}
	if s.Optional {
		return rest, nil
	}
	return nil, errUndecided
}

// copyLongestReplicas gives brokers the directories that they lack, and takes new evidence.
func (o *operator) copyLongestReplicas(brokers []int) error {
	truth, err := o.truth()
	if err != nil {
		return err
	}
	for _, p := range truth.Partitions {
		longest := slices.MaxFunc(p.Brokers, func(a, b historytest.Broker) int { return int(a.End - b.End) })
		assigned, _ := o.partition(p.Topic())
		for _, id := range brokers {
			if p.Brokers[id-1].HasLog() || !longest.HasLog() || !slices.Contains(assigned.Replicas, id) {
				continue
			}
			if err := historytest.CopyTree(filepath.Join(o.disks, longest.Dir), filepath.Join(o.broker(id).LogDirs[0], p.Name)); err != nil {
				return err
			}
		}
	}
	return o.copyAsAsked(step{}, nil)
}

// replaceByLeaders stops a broker and the leader of a partition, gives that broker a copy of the leader's directory, and takes new evidence.
func (o *operator) replaceByLeaders(name string, id int) error {
	truth, err := o.truth()
	if err != nil {
		return err
	}
	p := truth.Partition(name)
	if p.Leader == id {
		return errUndecided
	}
	if err := o.play("stop "+joinIDs([]int{id, p.Leader}), "wait 12"); err != nil {
		return err
	}
	own := filepath.Join(o.disks, p.Brokers[id-1].Dir)
	if err := errors.Join(os.RemoveAll(own), historytest.CopyTree(filepath.Join(o.disks, p.Brokers[p.Leader-1].Dir), own)); err != nil {
		return err
	}
	return o.copyAsAsked(step{}, nil)
}
