package main

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"kafsck/internal/historytest"
)

// programs stand in a shell for kafsck and for the tools that need a socket. Each call only prints its words.
const programs = `for name in kafsck kafsck-restore kafka-{configs,leader-election,reassign-partitions,transactions,topics,consumer-groups,get-offsets,storage,metadata-quorum,log-dirs,broker-api-versions,cluster}.sh; do
	eval "$name() { printf '%s\\0' $name \"\$@\" >&3; echo >&3; }"
done
kafka-delete-records.sh() { printf '%s\0' kafka-delete-records.sh "$(cat)" >&3; echo >&3; }
exec 3>&1 >/dev/null
`

var redirection = regexp.MustCompile(`^kafsck [^|&]* > (\S+)$`)

// runLine runs a printed command with bash, and returns the steps that it prints.
func (o *operator) runLine(s step, line string) (printed []step, err error) {
	o.note("$ %s", line)
	calls, err := o.callsOf(line)
	if err != nil {
		return nil, o.fail("step/"+s.Kind, "%s: %v", line, err)
	}
	for _, call := range calls {
		if call[0] != "kafsck" {
			err = o.imitate(call)
		} else {
			printed, err = o.runKafsck(s, line, call[1:])
		}
		if err != nil {
			return nil, err
		}
	}
	return printed, nil
}

var plainWords = regexp.MustCompile(`^kafsck [-\w@%+=:,./ ]*$`)

func (o *operator) callsOf(line string) (calls [][]string, err error) {
	if plainWords.MatchString(line) {
		return [][]string{strings.Fields(line)}, nil
	}
	var stderr strings.Builder
	cmd := exec.Command("bash", "-c", programs+line)
	cmd.Dir, cmd.Stderr = o.desk, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, &stderr)
	}
	for call := range strings.SplitSeq(string(out), "\x00\n") {
		if call != "" {
			calls = append(calls, strings.Split(call, "\x00"))
		}
	}
	return calls, nil
}

func (o *operator) runKafsck(s step, line string, args []string) ([]step, error) {
	if !slices.Contains(args, "--json") && !slices.Contains(args, "--quiet") {
		args = append(args, "--json")
	}
	out, err := o.kafsck(args...)
	if err != nil {
		return nil, err
	}
	if to := redirection.FindStringSubmatch(line); to != nil {
		return nil, os.WriteFile(filepath.Join(o.desk, to[1]), []byte(out.Stdout), 0o644)
	}
	if !o.wantVerified(out) {
		return nil, errUndecided
	}
	// Findings and doubts are no failure, but a repair must be able to read what it needs.
	applies := slices.Contains(args, "apply")
	printed, err := historytest.Lines[step](out, "step")
	if o.habit.asks && args[0] == "repair" {
		o.wantSuccess(out, printed)
	}
	// A plan on bundles is refused until the batches that it asks for have been collected.
	asksForBatches := out.Code == exitRefused && len(printed) > 0 && strings.HasPrefix(printed[0].Command, "kafsck collect ")
	isRefused := out.Code >= exitRefused && !asksForBatches
	if isRefused || (applies && out.Code > 1) {
		return nil, o.fail("step/"+s.Kind, "%s exits with %d: %s", line, out.Code, out.Stderr)
	}
	return printed, err
}

// kafsck runs a command on the desk, and takes note of what it says.
func (o *operator) kafsck(args ...string) (historytest.Output, error) {
	if err := o.writeFiles(); err != nil {
		return historytest.Output{}, err
	}
	if o.habit.asks {
		if err := o.writeSurvey(strings.Contains(o.subject, withoutRead)); err != nil {
			return historytest.Output{}, err
		}
	}
	out, err := o.w.runAndParse(historytest.Command{Dir: o.desk, Args: args})
	if err != nil {
		return out, err
	}
	verdicts, err := historytest.Lines[struct{ Headline, Resume string }](out, "verdict")
	if err != nil {
		return out, err
	}
	if o.habit.asks {
		if err := o.judgeAnswer(args, out); err != nil {
			return out, err
		}
	}
	o.outputs = append(o.outputs, out)
	o.note("  exit code %d %s", out.Code, strings.TrimSpace(out.Stderr))
	for _, v := range verdicts {
		o.note("  %s", v.Headline)
		if v.Resume != "" {
			o.resume = v.Resume
		}
	}
	return out, o.noteEffects(out)
}

// wantVerified is the law that every plan passes its verification.
func (o *operator) wantVerified(out historytest.Output) bool {
	type failure struct{ FailedVerification bool }
	failures, _ := historytest.Lines[failure](out, "error") // the operator has read these lines before
	fails := slices.Contains(failures, failure{true})
	if fails {
		o.result.Violate("step/verification", "a plan fails its verification: %s", out.Stderr)
	}
	return !fails
}

type offsets struct{ From, To int64 }

type edit struct{ File string }

// action is what a plan says about one of its actions.
type action struct {
	ID, Kind, Partition, Does string
	Loses, Transactions       []offsets
	Committed                 *offsets
	Root                      int
	Edits                     []edit
	Effects                   []struct {
		Kind historytest.Effect
		Dir  string
		offsets
		Unsure bool
	}
}

// noteEffects keeps what the actions that a repair has carried out had announced.
func (o *operator) noteEffects(out historytest.Output) error {
	repairs, err := historytest.Lines[struct {
		CarriedOut []string
		Plan       struct {
			Actions []action
			Roots   []struct{ Broker int }
		}
	}](out, "repair")
	for _, r := range repairs {
		for _, a := range r.Plan.Actions {
			if !slices.Contains(r.CarriedOut, a.ID) {
				continue
			}
			o.note("  %s %s: %s", a.Kind, a.Partition, a.Does)
			o.stated = append(o.stated, a.statements()...)
			if a.Kind == "rewrite-checkpoint" && slices.Contains(a.Edits, edit{"log-start-offset-checkpoint"}) {
				o.newLogStarts = append(o.newLogStarts, r.Plan.Roots[a.Root].Broker)
			}
		}
	}
	return err
}

func (a action) statements() (list []historytest.Statement) {
	add := func(effect historytest.Effect, partition string, at offsets) {
		list = append(list, historytest.Statement{Effect: effect, Partition: partition, From: at.From, To: at.To})
	}
	for _, lost := range a.Loses {
		add(historytest.RecordsLost, a.Partition, lost)
	}
	for _, changed := range a.Transactions {
		add(historytest.OutcomeChange, a.Partition, changed)
	}
	if a.Committed != nil {
		add(historytest.OffsetsReused, a.Partition, *a.Committed)
	}
	for _, e := range a.Effects {
		if e.Unsure {
			e.To = math.MaxInt64
		}
		add(e.Kind, filepath.Base(e.Dir), e.offsets)
	}
	return list
}
