package runbook

import (
	"kafsck/internal/steps"
	"kafsck/internal/task"
)

// runs gives a step the command and the task that run a verb on the same inputs. It returns the task.
func (c *Commands) runs(s *steps.Step, verb task.Verb, flags ...string) *task.Run {
	t := &task.Run{Verb: verb, Flags: flags}
	s.Command = c.commandOf(t)
	s.Task = t
	return t
}

// alternative is runs for an alternative.
func (c *Commands) alternative(text string, verb task.Verb, flags ...string) steps.Alternative {
	t := &task.Run{Verb: verb, Flags: flags}
	return steps.Alternative{Text: text, Command: c.commandOf(t), Task: t}
}

func (c *Commands) commandOf(t *task.Run) string {
	switch t.Verb {
	case task.Verdict:
		return c.Again("", t.Flags...)
	case task.Plan:
		return c.Again("repair", append([]string{"plan"}, t.Flags...)...)
	}
	return c.Again(string(t.Verb), t.Flags...)
}

func verdictTask(flags ...string) task.Task { return &task.Run{Verb: task.Verdict, Flags: flags} }

// share gives all steps of a list the same task, so that they are taken at once.
func share(list steps.List, t task.Task) steps.List {
	for i := range list {
		list[i].Task = t
	}
	return list
}
