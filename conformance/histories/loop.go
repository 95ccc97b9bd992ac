package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/historytest"
)

// closedLoop stands among the shapes for the laws of the final read. It changes the cluster, so it is checked last.
const closedLoop historytest.Shape = "loop"

// checkLoop lets the script's operator take kafsck's steps on the worker's cluster, and judges what consumers then get.
func (w *worker) checkLoop(h *historytest.History) (historytest.Result, error) {
	o, err := newOperator(w.cluster, h)
	if err != nil {
		return historytest.Result{}, err
	}
	err = o.act()
	if err == nil {
		err = o.checkOwnLaw()
	}
	if err == nil {
		err = o.judge()
	}
	if slices.Contains(h.Script, destroysNothing) { // With two damaged replicas, consumers may well get less.
		o.result.Violations = slices.DeleteFunc(o.result.Violations, func(v historytest.Violation) bool { return v.Kind != "destroyed" })
	}
	if len(o.result.Violations) > 0 {
		o.result.Worsen(historytest.Harmed)
	}
	return o.result, errors.Join(err, writeLines(filepath.Join(h.Scratch, "transcript.txt"), o.transcript))
}

func (o *operator) judge() error {
	isUndecided := o.result.Outcome == historytest.Undecided
	loop := historytest.Loop{History: o.history, Partial: o.habit.isPartial || isUndecided, Given: o.given, Stated: o.stated, NewLogStarts: o.newLogStarts}
	// Once the steps have ended, any start is one that kafsck has not warned of.
	if !isUndecided && !o.habit.onlyRepairs {
		loop.Outputs = o.outputs
		if err := o.startBrokers(o.down()); err != nil {
			return err
		}
	}
	if err := o.judgeSteps(&loop); err != nil {
		return err
	}
	switch {
	case isUndecided && !o.habit.isPartial && len(o.down()) > 0:
		return nil // The brokers stay down until somebody decides, so nothing is read.
	case isUndecided || o.habit.onlyRepairs:
		if err := o.startBrokers(o.down()); err != nil {
			return err
		}
	case !o.habit.isPartial:
		o.wantLeaders()
	}
	var err error
	if loop.Ending, err = o.finalRead(); err != nil {
		return err
	}
	if err := writeLines(filepath.Join(o.history.Scratch, "story-of-loop.txt"), loop.Ending.Story[len(o.history.Story):]); err != nil {
		return err
	}
	if loop.Twin, err = o.twin(); err != nil {
		return err
	}
	return loop.Judge(&o.result)
}

// judgeSteps looks for the records while the cluster is as the steps have left it.
func (o *operator) judgeSteps(loop *historytest.Loop) error {
	after, err := o.truth()
	if err != nil {
		return err
	}
	if o.hasStarted {
		loop.JudgeStart(&o.result, &after)
	}
	if loop.Exported, err = o.exported(&after); err != nil {
		return err
	}
	folders, err := filepath.Glob(filepath.Join(o.desk, "*"))
	if err != nil {
		return err
	}
	// Nothing tells the operator to keep the copies that are not in the incident's folder.
	folders = slices.DeleteFunc(folders, func(path string) bool {
		return filepath.Base(path) == o.inputs || newFolder.MatchString(filepath.Base(path))
	})
	return loop.JudgeSteps(&o.result, &after, folders)
}

func (o *operator) wantLeaders() {
	for _, p := range o.Partitions {
		if p.Leader < 0 {
			o.result.Violate("step/no-leader", "the steps have ended and all brokers run, but %s has no leader", p.Topic)
		}
	}
}

// twin plays the history again, and starts its brokers in the operator's order, without kafsck.
func (o *operator) twin() (historytest.Ending, error) {
	script := slices.Clone(o.history.Script)
	script[0] = strings.Replace(script[0], " prestart", "", 1)
	c, err := o.w.open(script, filepath.Join(o.history.Scratch, "twin"))
	if err != nil {
		return historytest.Ending{}, err
	}
	for _, s := range o.starts {
		if err := c.startAll(s, deleteFile); err != nil {
			return historytest.Ending{}, err
		}
	}
	ending, err := c.finalRead()
	if err != nil {
		return ending, err
	}
	return ending, writeLines(filepath.Join(o.history.Scratch, "story-of-twin.txt"), ending.Story[len(o.history.Story):])
}

// start is a start of some brokers, and the events that happen directly before and after it.
type start struct {
	ids           []int
	before, after []string
}

// startAll starts the controller and some brokers, and gives those time to catch up.
func (c *cluster) startAll(s start, cure cure) error {
	if err := c.play(slices.Concat([]string{"heal all"}, s.before)...); err != nil {
		return err
	}
	if exists(filepath.Join(c.disks, "controller-9")) {
		if err := c.play("start-controller"); err != nil {
			return err
		}
	}
	for _, id := range s.ids {
		if err := c.start(id, cure); err != nil {
			return err
		}
	}
	return c.play(slices.Concat(s.after, []string{"wait 15"})...)
}

// finalRead lets the cluster live on, and then reads each partition from each of its replicas.
func (c *cluster) finalRead() (ending historytest.Ending, err error) {
	// Within this time, a coordinator aborts a forgotten transaction. The new records roll most segments, so that the cleaner reaches them.
	events := []string{"elect unclean", "wait 70"}
	for _, p := range c.Partitions {
		if !isInternal(p.Topic) {
			events = append(events, "produce 5 batches=8 keys=new "+p.Topic)
		}
	}
	if err := c.play(append(events, "wait 1", "clean all")...); err != nil {
		return ending, err
	}
	ending.Readings = map[string][]historytest.Reading{}
	for _, p := range slices.Clone(c.Partitions) {
		if ending.Readings[p.Topic+"-0"], err = c.readFromEach(p.Topic, slices.Clone(p.Replicas)); err != nil {
			return ending, err
		}
	}
	ending.Truth, err = c.truth()
	return ending, err
}

func isInternal(topic string) bool { return strings.HasPrefix(topic, "__") }

func (c *cluster) readFromEach(topic string, replicas []int) (readings []historytest.Reading, err error) {
	for i, id := range replicas {
		order := slices.Concat(replicas[i:], replicas[:i])
		if err := c.play(fmt.Sprint("reassign ", joinIDs(order), " ", topic), "elect preferred "+topic, "wait 1"); err != nil {
			return nil, err
		}
		if p, _ := c.partition(topic); p.Leader != id {
			continue
		}
		reading, err := c.read(topic)
		if err != nil {
			return nil, err
		}
		readings = append(readings, reading)
	}
	return readings, nil
}
