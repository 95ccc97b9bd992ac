package runbook

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// resetAdvice is needed because the members of a crashed consumer count as active until their sessions end.
const resetAdvice = " If it fails because the group is active or Stable, nothing was reset: wait for the members' sessions to end, and repeat it."

// failOnError is appended to the commands of Kafka's reset tools, which print an error for an active group but still
// exit with 0.
const failOnError = " 2>&1 | awk '1; /^Error|not found/ {e=1} END {exit e}'"

// ForGroups returns the steps for kafsck groups, which judges only the partitions that groups read. Any export or
// repair must come before the resets, and only the full verdict lists those steps. With applied plans,
// the operator comes from that list. blocked is set if a group has a
// problem that no reset can fix.
func ForGroups(s State, blocked bool) steps.List {
	c := s.Case
	hasRecordsAtRisk := c.Extension.Needed || len(c.Restart.Unsaved) > 0
	noResetHelps := len(s.Resets) == 0 && blocked
	if len(s.Applied) == 0 && (hasRecordsAtRisk || noResetHelps) {
		r := newRunbook(s)
		r.toStart = r.Nodes.Stopped()
		r.list = ToVerdict(s.Commands)
		r.list[0].Continues = len(s.Resets) == 0
		return slices.Concat(r.keepStopped(true), r.list, s.Resets)
	}
	if len(s.Resets) == 0 {
		return newRunbook(s).premise()
	}
	return s.Resets
}

// ResetStep returns a step that resets the positions of groups. first is set for the first step of a series, which
// carries the advice for all of them.
func ResetStep(group string, commands []string, first bool) steps.Step {
	commands = slices.Clone(commands)
	for i, c := range commands {
		if strings.HasPrefix(c, "kafka-") {
			commands[i] += failOnError
		}
	}
	s := steps.Step{Kind: steps.ResetGroups, Brokers: []int32{}, Title: "reset the groups", Command: strings.Join(commands, " && "),
		Text: "Stop the consumers of " + group + ", and reset the positions."}
	if first {
		s.Text += resetAdvice
	}
	return s
}

// AsChoice turns the reset of a pipeline into an alternative if it causes duplicates, because only the owners of the
// data can weigh those against the missing output. p may be nil.
func AsChoice(reset steps.Step, p *groupreset.Pipeline) steps.Step {
	if p == nil || len(p.Rewinds) == 0 || p.Duplicates == 0 {
		return reset
	}
	reset.Instead = []steps.Alternative{{Text: "To accept the duplicates: " + reset.Text, Command: reset.Command}}
	reset.Command, reset.Text = "", fmt.Sprintf("Decide with the owners of %s. Without a reset, the lost output of %s stays missing. With one, it writes up to %s twice, and also all that it has written since the copy.",
		words.Some(p.Outputs, examples), p.Group, words.Count(p.Duplicates, "record", "records"))
	return reset
}

// AfterJump turns the reset of a group that has passed deleted offsets into an alternative, because no file shows where
// its consumers began to read again.
func AfterJump(reset steps.Step, group string) steps.Step {
	reset.Instead = []steps.Alternative{{Text: "If it has skipped them: " + reset.Text, Command: reset.Command}}
	reset.Command = ""
	reset.Text = "Ask the owners of " + group + " whether it has skipped the records that can still be read. Going back also repeats all that it has read since."
	return reset
}

// crashResets returns the steps that rewind the groups that had read beyond the end of an extended log, and the
// pipelines whose output is missing.
func crashResets(after *plan.AfterCrash, provide fileFor) steps.List {
	notes := map[string]string{}
	for _, p := range after.Pipelines {
		var effects []string
		if len(p.Rewinds) > 0 {
			effects = append(effects, "its lost output again")
		}
		if p.Duplicates > 0 {
			effects = append(effects, "up to "+words.Records(p.Duplicates)+" of "+words.Some(p.Outputs, examples)+" twice")
		}
		notes[p.Group] = " It commits inside transactions" + words.Prefixed(", and then writes ", words.List(effects)) + "."
	}
	return resetSteps(after.Resets, notes, provide)
}

// adoptionResets returns the steps that reset the groups to their positions in the old topics.
func adoptionResets(adopted *plan.Adopted) steps.List {
	var all []plan.GroupReset
	for _, t := range adopted.Topics {
		for _, p := range t.Positions {
			all = append(all, plan.GroupReset{Group: p.Group, Topic: t.Name, Partition: p.Partition, Offset: p.Offset})
		}
	}
	return resetSteps(all, nil, inlineFile)
}

// resetSteps returns one step for each group. notes maps a group to extra text for its step.
func resetSteps(all []groupreset.Reset, notes map[string]string, provide fileFor) (list steps.List) {
	var byGroup lists.Groups[kafkacmd.Group, groupreset.Reset]
	for _, x := range all {
		byGroup.Add(kafkacmd.Group{ID: x.Group, Share: x.Share}, x)
	}
	for g, resets := range byGroup.All {
		s := groupStep(len(list), g, resets, provide)
		s.Text += notes[g.ID]
		list = append(list, s)
	}
	return list
}

// GroupStep returns the step with all resets of one group. i is its place in the series, and out names its input file.
func GroupStep(i int, g kafkacmd.Group, resets []groupreset.Reset, out func(name string) string) steps.Step {
	return groupStep(i, g, resets, inlineFileAt(out))
}

// ScriptStep is GroupStep for ScriptOf. It adds the input file to files, which have to lie beside the script.
func ScriptStep(i int, g kafkacmd.Group, resets []groupreset.Reset, files map[string]string) steps.Step {
	return groupStep(i, g, resets, func(name, content string) (string, []string) {
		files[name] = content + "\n"
		return besideScript + name, nil
	})
}

func groupStep(i int, g kafkacmd.Group, resets []groupreset.Reset, provide fileFor) steps.Step {
	var commands, lines []string
	for _, x := range resets {
		switch {
		case x.ToTimeMs != nil:
			commands = append(commands, visible.Command(g.ResetToTime(x.Topic, x.Partition, *x.ToTimeMs)...))
		case len(resets) == 1:
			commands = append(commands, visible.Command(g.ResetTo(x.Topic, x.Partition, x.Offset)...))
		default:
			lines = append(lines, kafkacmd.ResetLine(x.Topic, x.Partition, x.Offset))
		}
	}
	if len(lines) > 0 {
		// The name has a number, because a group id may be any text.
		file, create := provide(fmt.Sprintf("reset-%d.csv", i+1), strings.Join(lines, "\n"))
		commands = append(create, visible.Command(g.ResetFromFile(file)...))
	}
	return ResetStep("group "+g.ID, commands, i == 0)
}
