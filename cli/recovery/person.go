package recovery

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"

	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict/runbook"
)

const goOn = "Run this again to go on."

// confirm asks for a change that has just been shown, and returns nil if it may be made. --yes covers a harmless one.
// Without a terminal, any other has to be made by the steps in byHand.
func (r *recovery) confirm(ctx context.Context, question string, harmless bool, byHand steps.List) error {
	switch {
	case harmless && r.Yes:
		return nil
	case r.app.CanAsk() && r.ask(ctx, question):
		return nil
	case r.app.CanAsk():
		return r.declined()
	case harmless:
		return &halt{bits: exit.Findings, steps: steps.List{runbook.Repeat("To confirm this, run the command on a terminal, or add --yes.", r.Again+" --yes")}}
	}
	r.say("This needs a person's decision, which --yes does not replace. Run the command on a terminal, or take this step by hand.")
	return r.pause(byHand, goOn)
}

func (r *recovery) ask(ctx context.Context, question string) bool {
	return isYes(r.prompt(ctx, question+" [y/N]"))
}

func (r *recovery) prompt(ctx context.Context, question string) string {
	r.afterBlock = true
	if r.hasWaited {
		r.app.DiscardTyped()
	}
	return r.app.Prompt(ctx, question)
}

func isYes(answer string) bool { return answer == "y" || answer == "yes" }

// leaveToPerson shows steps that kafsck cannot take, or may take only if a person says so.
func (r *recovery) leaveToPerson(ctx context.Context, group steps.List) error {
	s := group[0]
	if done, err := r.isOvertaken(ctx, s); done || err != nil {
		if done && s.Kind == steps.Stop {
			r.noteStop(s)
		}
		return err
	}
	r.showVerdict()
	r.block(r.planText)
	r.planText = ""
	if s.Kind == steps.AddInput && s.Command == "" && !s.Question {
		group[0].Text += " To add a node or a directory, put it into the file of --nodes."
	}
	chosen, err := r.offer(ctx, group)
	if err != nil {
		return err
	}
	if run, ok := chosen.(*task.Run); ok {
		r.isOutdated = r.isOutdated || run.Anew
		return r.runVerb(ctx, run)
	}
	if s.Kind == steps.Stop {
		return r.checkStopped(ctx, s)
	}
	if s.Continues || len(s.Instead) > 0 || group.Has(steps.AddInput) { // the rest of the list may no longer hold
		r.todo = nil
	}
	r.isOutdated = r.isOutdated || !isAboutEvidence(s)
	if info, err := os.Stat(r.NodesFile); err == nil && info.Mode().IsRegular() {
		return r.loadNodes()
	}
	return nil
}

// noteStop makes every ending before the next verdict explain why the brokers of a step are down.
func (r *recovery) noteStop(s steps.Step) { r.held = slices.Concat(r.held, runbook.AfterStop(s)) }

// isAboutEvidence reports whether a step asks for a statement or a decision, which newer evidence cannot replace.
func isAboutEvidence(s steps.Step) bool {
	return s.Question || s.Kind == steps.Keep || s.Task != nil
}

// isOvertaken reports whether the nodes show that a step from older evidence is no longer due.
func (r *recovery) isOvertaken(ctx context.Context, s steps.Step) (bool, error) {
	if r.isFresh || isAboutEvidence(s) {
		return false, nil
	}
	if s.Kind == steps.Stop {
		running, wereSeen, err := r.stillRunning(ctx, s)
		if err != nil || wereSeen && len(running) == 0 {
			return len(running) == 0, err
		}
		if wereSeen {
			return r.refreshIfOthersChanged(ctx)
		}
	}
	return r.refresh(ctx, nil)
}

// refreshIfOthersChanged replaces evidence in which a node is down that has changed since. Evidence from the middle of
// a start can ask for a stop that is needless once all nodes are up.
func (r *recovery) refreshIfOthersChanged(ctx context.Context) (replaced bool, err error) {
	e, err := r.evidence()
	if err != nil {
		return false, err
	}
	down := lists.Filter(lists.SortedKeys(e.nodes), func(id int32) bool { return !e.nodes[id].running })
	if len(down) == 0 {
		return false, nil
	}
	return r.refresh(ctx, down)
}

// offer shows steps with numbered choices, and returns the chosen task. That is nil if the person has acted instead.
func (r *recovery) offer(ctx context.Context, group steps.List) (task.Task, error) {
	if !r.app.CanAsk() {
		return nil, r.pause(group, goOn)
	}
	lines, choices := menu(runbook.Hold(r.held, slices.Concat(group, r.todo)), group)
	r.block(lines...)
	question := "Is that done? [y/N]"
	if len(choices) > 0 {
		question = "Type a number, y if you have acted by hand, or n to stop here:"
	}
	for {
		answer := r.prompt(ctx, question)
		number, _ := strconv.Atoi(answer)
		switch {
		case 1 <= number && number <= len(choices):
			return choices[number-1], nil
		case isYes(answer):
			return nil, nil
		case slices.Contains([]string{"", "n", "no", "q"}, answer):
			return nil, r.declined()
		}
	}
}

// menu lays out steps, and numbers those commands of the last one that kafsck can run.
func menu(held, group steps.List) (lines []string, choices []task.Task) {
	list := slices.Concat(held, group)
	last := &list[len(list)-1]
	options := last.Instead
	last.Instead = nil
	if _, runs := last.Task.(*task.Run); runs {
		options = slices.Concat([]steps.Alternative{{Text: "To do that:", Command: last.Command, Task: last.Task}}, options)
		last.Command = ""
	}
	lines = list.Lines(true)
	for _, a := range options {
		label := "   "
		if a.Task != nil {
			choices = append(choices, a.Task)
			label = fmt.Sprintf("  [%d] ", len(choices))
		}
		lines = append(lines, steps.Wrap(label, a.Text)...)
		lines = append(lines, words.If(a.Task == nil, steps.CommandPrefix, "      ")+visible.Escape(a.Command))
	}
	return lines, choices
}

// stillRunning returns the brokers of a step that hold their locks. A free lock proves a stop only if wereSeen is set,
// which means that the evidence has shown it held.
func (r *recovery) stillRunning(ctx context.Context, s steps.Step) (running []*node, wereSeen bool, err error) {
	e, err := r.evidence()
	if err != nil {
		return nil, false, err
	}
	var ids []int32
	for id, state := range e.nodes {
		if slices.Contains(s.Brokers, id) || len(s.Brokers) == 0 && state.isBroker {
			ids = append(ids, id)
			wereSeen = wereSeen || state.running
		}
	}
	slices.Sort(ids)
	nodes, err := r.nodesOf(ctx, ids)
	if err != nil {
		return nil, false, err
	}
	visits, err := r.askStatus(ctx, nodes, "")
	for _, v := range visits {
		if v.reply.Running {
			running = append(running, v.node)
		}
	}
	return running, wereSeen, cmp.Or(err, r.failure(visits, "did not say whether Kafka runs"))
}

// checkStopped holds a person's word against the locks.
func (r *recovery) checkStopped(ctx context.Context, s steps.Step) error {
	for {
		running, _, err := r.stillRunning(ctx, s)
		if err != nil || len(running) == 0 {
			r.noteStop(s)
			return err
		}
		if !r.ask(ctx, "Kafka still runs on "+hostsOf(running)+". Check again?") {
			return r.declined()
		}
	}
}
