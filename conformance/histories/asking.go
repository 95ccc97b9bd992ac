package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"kafsck/format/restorecall"
	"kafsck/internal/historytest"
	"kafsck/internal/steps"
)

// This file has the operator with the disks of one broker and --bootstrap-server.

const askingHabit = "asking"

// withoutRead is the word for an operator who may not read the topics, so that a damaged log is moved aside.
const withoutRead = "without-read"

// A line of a script that begins with one of these words has an event that happens when a step first starts that broker.
const (
	beforeStart = "before-start"
	afterStart  = "after-start"
)

func isAsking(script []string) bool {
	name, _ := habitOf(script)
	return name == askingHabit
}

// withAskingOperator gives a drawn script to this operator, who needs a cluster that runs. It returns nil if there is no other
// broker to ask.
func withAskingOperator(script []string) []string {
	if strings.Fields(script[0])[1] == "1" {
		return nil
	}
	return append(slices.DeleteFunc(script, isOperatorLine), "heal all", "leave-one-down", "operator "+askingHabit)
}

func (o *operator) ownBroker() int { return o.given.Brokers[0] }

// followAsking takes the subject "[ID] [without-read] [repair]". With the last word, the first verdict on a stopped broker is only judged, and
// the steps begin at the repair.
func (o *operator) followAsking() error {
	named, isRepairFirst := strings.CutSuffix(strings.Replace(o.subject, withoutRead, "", 1), "repair")
	inputs := o.chooseBroker(strings.TrimSpace(named)) + " --bootstrap-server " + address
	if err := o.w.installStandIn(); err != nil {
		return err
	}
	allowed, err := o.uncleanSettings()
	if err != nil {
		return err
	}
	first := "kafsck " + inputs
	if isRepairFirst && o.isDown(o.ownBroker()) {
		if _, err := o.runLine(step{Kind: "inspect"}, first); err != nil {
			return err
		}
		first = "kafsck repair " + inputs
	}
	if err := o.follow(first); err != nil {
		return err
	}
	if err := o.wantUncleanSettings(allowed); err != nil {
		return err
	}
	return o.wantDone()
}

// waits reports whether a step only repeats a command until something has changed.
func waits(s step) bool {
	repeats := s.Kind == "inspect" && s.Continues
	return repeats && (s.Condition.Kind != "" || s.Awaits == steps.CatchUp)
}

// waitOnce gives the cluster more time than a session or a refetch takes. If the step comes again, somebody else has to act.
func (o *operator) waitOnce(timesTaken int) error {
	if timesTaken > 1 {
		return errUndecided
	}
	return o.play("wait 15")
}

var verdictCommand = regexp.MustCompile(`^kafsck (-|/|disks/)`)

func isVerdict(s step) bool { return s.Kind == "inspect" && verdictCommand.MatchString(s.Command) }

// startAsOffered takes a step that starts brokers. The first start of the operator's own has the script's events around it.
func (o *operator) startAsOffered(ids []int) error {
	s := start{ids: ids}
	isOwn := slices.Contains(ids, o.ownBroker())
	if isOwn && !o.hasStarted {
		o.hasStarted = true
		s.before = eventsAt(o.history.Script, beforeStart)
		s.after = eventsAt(o.history.Script, afterStart)
	}
	return o.startWith(s, o.cureAfterFailure(isOwn && len(ids) == 1))
}

func eventsAt(script []string, moment string) (events []string) {
	for _, line := range script {
		if event, found := strings.CutPrefix(line, moment+" "); found {
			events = append(events, event)
		}
	}
	return events
}

// judgeAnswer applies the laws of an answer, with the truth of this moment.
func (o *operator) judgeAnswer(args []string, out historytest.Output) error {
	if !slices.Contains(args, address) {
		return nil // wantAddress has judged the step that has led here.
	}
	if err := o.wantAddress(out); err != nil {
		return err
	}
	truth, err := o.truth()
	if err != nil {
		return err
	}
	q := historytest.Question{Broker: o.ownBroker()}
	if slices.Contains(args, "--known") {
		q.Earlier = o.outputs
		if q.Exported, err = o.exported(&truth); err != nil {
			return err
		}
	}
	truth.Script = o.history.Script
	now := &historytest.History{Truth: truth, Disks: o.disks}
	result, err := now.CheckAsked(q, out)
	moment := beforeStart
	if o.hasStarted {
		moment = afterStart
	}
	for _, v := range result.Violations {
		o.result.Violate(moment+"/"+v.Kind, "%s", v.Detail)
	}
	return err
}

// wantAddress is the law that nobody has to type the address a second time.
func (o *operator) wantAddress(out historytest.Output) error {
	printed, err := historytest.Lines[step](out, "step")
	for _, s := range printed {
		goesOffline := s.Continues && s.Command != "" && !strings.Contains(s.Command, address)
		if goesOffline || strings.Contains(s.Command, "HOST:9092") {
			o.result.Violate("step/address", "a command lacks the address of its run: %s", strings.ReplaceAll(s.Command, o.desk+"/", ""))
		}
	}
	return err
}

// wantSuccess is the law that a repair which leaves only the start exits with 0, after one fault that has cost no record.
// An empty disk is exempt: a missing mount looks the same, so a script must not go on to the start.
func (o *operator) wantSuccess(out historytest.Output, printed []step) {
	isEmptied := slices.ContainsFunc(o.history.Script, func(event string) bool { return strings.HasPrefix(event, "wipe ") })
	isReady := len(printed) > 0 && printed[0].Kind == "start" && !isEmptied
	if isReady && out.Code != 0 && hasSingleFault(o.history.Script) && !o.history.HasLoss() {
		o.result.Violate("step/exit-code", "nothing is lost, and the repair offers the start, but exits with %d", out.Code)
	}
}

// uncleanSettings returns whether each partition allows unclean elections. It is empty if no broker answers.
func (o *operator) uncleanSettings() (map[string]bool, error) {
	var survey restorecall.Survey
	err := o.survey(&survey)
	allowed := map[string]bool{}
	for name, p := range survey.Partitions {
		allowed[name] = *p.Settings.AllowsUnclean
	}
	return allowed, err
}

// wantUncleanSettings is the law that the steps take back what they have set.
func (o *operator) wantUncleanSettings(before map[string]bool) error {
	now, err := o.uncleanSettings()
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if allows, isKnown := now[name]; isKnown && allows != before[name] {
			o.result.Violate("step/setting", "the steps have ended, and have left unclean.leader.election.enable=%t for %s", allows, name)
		}
	}
	return err
}

// wantDone is the law that the steps send nothing, and end with DONE, after one fault that has cost no committed record.
func (o *operator) wantDone() error {
	truth, err := o.truth()
	if err != nil || !hasSingleFault(o.history.Script) || truth.HasLoss() {
		return err
	}
	for _, p := range truth.Partitions {
		if at := slices.IndexFunc(p.Records, func(r historytest.Record) bool { return r.CopyOf >= 0 }); at >= 0 {
			o.result.Violate("step/needless-restore", "nothing is lost, but the steps send %v of %s again", p.Records[p.Original(at)], p.Name)
		}
	}
	last := len(o.outputs) - 1
	if o.lastStep.Kind == "close" && last > 0 { // After DONE, that step only records the crash of an only replica.
		last--
	}
	verdicts, err := historytest.Lines[struct {
		Headline string
		Done     bool
	}](o.outputs[last], "verdict")
	switch {
	case len(verdicts) == 0:
		o.result.Violate("step/not-done", "nothing is lost, but the steps end without a verdict, at: %s %s", o.lastStep.Text, o.lastStep.Command)
	case !verdicts[0].Done:
		o.result.Violate("step/not-done", "nothing is lost, but the steps end with: %s", verdicts[0].Headline)
	}
	return err
}
