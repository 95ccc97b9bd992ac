package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/historytest"
)

// habit is a way in which people use kafsck. The line "operator NAME [SUBJECT]" of a script chooses one.
type habit struct {
	// isPartial is set if kafsck sees only some inputs, or is asked only for a part of the work.
	isPartial bool
	// onlyRepairs is set if kafsck prints no steps, so that the starts are the operator's own decision.
	onlyRepairs bool
	// asks is set if kafsck gets the address of the cluster.
	asks bool
	act  func(o *operator) error
}

const defaultHabit = "directories"

var habits = map[string]habit{
	defaultHabit: {act: func(o *operator) error { return o.follow("kafsck disks") }},
	"copies":     {act: func(o *operator) error { return o.followOn("copies", o.copyDisks) }},
	"bundles":    {act: func(o *operator) error { return o.followOn("bundles", o.collectBundles) }},
	"one-broker": {isPartial: true, act: (*operator).followOnOneBroker},
	askingHabit:  {isPartial: true, asks: true, act: (*operator).followAsking},
	"topic":      {isPartial: true, act: (*operator).followOnOneTopic},
	"file":       {isPartial: true, onlyRepairs: true, act: (*operator).repairNamedFiles},
	"prestart":   {isPartial: true, onlyRepairs: true, act: (*operator).repairBeforeStart},
}

func isOperatorLine(line string) bool { return strings.HasPrefix(line, "operator ") }

// habitOf returns the name of a script's habit, and its subject or "".
func habitOf(script []string) (name, subject string) {
	at := slices.IndexFunc(script, isOperatorLine)
	if at < 0 {
		return defaultHabit, ""
	}
	name, subject, _ = strings.Cut(strings.TrimPrefix(script[at], "operator "), " ")
	return name, subject
}

// operator does what kafsck prints. It knows which nodes run, and nothing about the records.
type operator struct {
	*cluster
	history *historytest.History
	habit   habit
	subject string
	desk    string // the working directory, which has the brokers' own directories in "disks"

	// gather puts new evidence into a folder. It is nil for an operator who gives the brokers' own directories.
	gather func(dir string) error
	inputs string // the folder that the first command was given, if gather has filled it
	resume string // the command that prints the steps again
	// hasCopied is set once the steps go on with copies or bundles, which a repair in place must not change.
	hasCopied bool
	// deferred are the events that have to wait until the cluster is up.
	deferred []string

	given        historytest.Given
	outputs      []historytest.Output
	lastStep     step // the one that is being taken
	starts       []start
	hasStarted   bool // a step has started the asking operator's broker
	stated       []historytest.Statement
	newLogStarts []int
	result       historytest.Result
	transcript   []string
}

func newOperator(c *cluster, h *historytest.History) (*operator, error) {
	name, subject := habitOf(h.Script)
	habit, found := habits[name]
	if !found {
		return nil, fmt.Errorf("there is no operator %q", name)
	}
	o := &operator{cluster: c, history: h, habit: habit, subject: subject, desk: filepath.Dir(c.disks)}
	o.result.Outcome = historytest.Recovered
	return o, nil
}

// errUndecided ends the steps at one that this operator cannot take.
var errUndecided = errors.New("the steps stop at a decision")

func (o *operator) act() error {
	err := o.habit.act(o)
	if errors.Is(err, errUndecided) {
		o.note("(stops here)")
		o.result.Worsen(historytest.Undecided)
		o.wantRealChoice()
		return nil
	}
	return err
}

// fail ends the steps with a broken law.
func (o *operator) fail(kind, format string, args ...any) error {
	o.result.Violate(kind, format, args...)
	return errUndecided
}

func (o *operator) note(format string, args ...any) {
	o.transcript = append(o.transcript, strings.ReplaceAll(fmt.Sprintf(format, args...), o.desk+"/", ""))
}

func (o *operator) subjectOr(otherwise string) string {
	if _, exists := o.partition(o.subject); exists {
		return o.subject
	}
	return otherwise
}

func (o *operator) followOn(folder string, gather func(dir string) error) error {
	o.inputs, o.gather = folder, gather
	if err := o.takeEvidence(folder); err != nil {
		return err
	}
	return o.follow("kafsck " + folder)
}

func (o *operator) followOnOneBroker() error {
	return o.follow("kafsck " + o.chooseBroker(o.subject))
}

// chooseBroker takes the broker with an id, or else the first one that is down, and returns its folder.
func (o *operator) chooseBroker(named string) string {
	id, err := strconv.Atoi(named)
	if err != nil || !o.isBroker(id) {
		id = append(o.down(), 1)[0]
	}
	o.given.Brokers = []int{id}
	return fmt.Sprint("disks/broker-", id)
}

func (o *operator) followOnOneTopic() error {
	o.given.Topic = o.subjectOr("orders")
	return o.follow("kafsck --topic " + o.given.Topic + " disks")
}

// repairNamedFiles starts the brokers, and gives kafsck the file that an error names. If that does not help, it deletes the file.
func (o *operator) repairNamedFiles() error {
	var repaired []string
	o.given.Brokers = []int{} // Those files have no records.
	return o.startWith(start{ids: o.down()}, func(b brokerStatus) error {
		if slices.Contains(repaired, b.BrokenFile) {
			o.note("$ rm %s", b.BrokenFile)
			return deleteFile(b)
		}
		repaired = append(repaired, b.BrokenFile)
		o.note("$ kafsck repair %s --yes", b.BrokenFile)
		out, err := o.kafsck("repair", b.BrokenFile, "--yes", "--json")
		o.wantVerified(out)
		return err
	})
}

// repairBeforeStart has only "prestart --repair" in the brokers' service, and acts on no output.
func (o *operator) repairBeforeStart() error {
	for _, id := range o.down() {
		o.note("$ kafsck prestart --repair %s", strings.Join(o.broker(id).LogDirs, " "))
		out, err := o.kafsck(slices.Concat([]string{"prestart", "--repair", "--json"}, o.broker(id).LogDirs)...)
		if err != nil {
			return err
		}
		if out.Code != 0 {
			return o.fail("step/prestart", "prestart --repair exits with %d, want 0: %s", out.Code, out.Stderr)
		}
		repairs, err := historytest.Lines[action](out, "prestart")
		if err != nil {
			return err
		}
		for _, a := range repairs {
			o.stated = append(o.stated, a.statements()...)
		}
	}
	return nil
}

// startBrokers is a start that kafsck has asked for, or has not warned of.
func (o *operator) startBrokers(ids []int) error {
	return o.startWith(start{ids: ids}, o.cureAfterFailure(!o.habit.isPartial))
}

// cureAfterFailure deletes the file that has stopped a start. That start breaks a law if kafsck has seen enough to prevent it.
func (o *operator) cureAfterFailure(breaksLaw bool) cure {
	return func(b brokerStatus) error {
		if breaksLaw {
			o.result.Violate("step/start", "broker %d does not start: %s", b.ID, strings.ReplaceAll(b.Failure, o.desk+"/", ""))
		}
		o.note("$ rm %s", b.BrokenFile)
		return deleteFile(b)
	}
}

func (o *operator) startWith(s start, cure cure) error {
	o.note("(starts %v)", s.ids)
	o.starts = append(o.starts, s)
	if err := o.startAll(s, cure); err != nil {
		return err
	}
	deferred := o.deferred
	o.deferred = nil
	return o.ask(deferred...)
}

// ask sends requests to the cluster, or keeps them until it is up.
func (o *operator) ask(events ...string) error {
	if o.areAllDown() || !o.ControllerUp {
		o.deferred = append(o.deferred, events...)
		return nil
	}
	return o.play(events...)
}
