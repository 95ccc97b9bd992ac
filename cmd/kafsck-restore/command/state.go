package command

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/format/incidentdir"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
)

// stateLines says what the live check has found.
func (s *session) stateLines() (out []string) {
	say := func(label, format string, args ...any) {
		out = append(out, paragraph(label, fmt.Sprintf(format, args...))...)
	}
	if len(s.aborted) > 0 {
		say("ABORTED  ", "%s.", hangingText(s.aborted))
	}
	if len(s.state.Hanging) > 0 {
		say("BLOCKED  ", "read_committed consumers cannot pass %s.%s", hangingText(s.state.Hanging),
			words.If(s.wholeIncident && !s.execute, " The restore aborts each, and sends its records again if the export shows that they were committed. "+
				"If a commit has left no trace, the abort hides committed records, so first run any export that kafsck prints for this folder.", ""))
	}
	if names := restore.IDs(s.state.Beyond); len(names) > 0 && s.execute {
		say("BEYOND   ", "%s would skip records, because of a position after the log end.", words.Some(names, 5))
	}
	if len(s.state.Undone) > 0 {
		say("SETTING  ", "These were set back: %s.", words.Some(describeChanges(s.state.Undone, "%s of %s (is %s again, was %s)"), maxRows))
	}
	if list := s.changes(true); len(list) > 0 {
		say("SETTING  ", "%s %s.", words.If(s.execute, "These remain:", "The restore sets these back at its end:"), words.Some(list, 5))
	}
	if list := s.changes(false); len(list) > 0 {
		say("SETTING  ", "These have changed, and the restore leaves them: %s.", words.Some(list, maxRows))
	}
	if len(s.state.Unknown) > 0 {
		say("UNKNOWN  ", "This user cannot see whether a transaction hangs, a group skips records or a setting is left. That needs %s.", words.List(s.state.Unknown))
	}
	out = append(out, s.outageLines()...)
	if len(out) > 0 {
		out = slices.Insert(out, 0, "")
	}
	return out
}

func hangingText(list []restore.Hanging) string {
	var places []string
	for _, h := range list {
		places = append(places, fmt.Sprintf("%s-%d", h.Topic.Name, h.Number))
	}
	return words.Count(len(list), "hanging transaction", "hanging transactions") + " in " + words.Some(slices.Compact(places), 3)
}

// changes words the settings that differ from those before the incident.
func (s *session) changes(temporary bool) []string {
	return describeChanges(lists.Filter(s.state.Changes, func(c restore.Change) bool { return c.Temporary == temporary }), "%s of %s (was %s, is %s)")
}

// describeChanges fills a format with the name, the owner, the old value and the new value of each change.
func describeChanges(changes []restore.Change, format string) (list []string) {
	for _, c := range changes {
		owner := words.If(c.Type == incidentdir.Topic, c.Name, cmp.Or(words.Prefixed("broker ", c.Name), "all brokers"))
		list = append(list, fmt.Sprintf(format, c.Setting, owner, cmp.Or(c.Was, "not set"), cmp.Or(c.Now, "not set")))
	}
	return list
}

// aborts end the transactions that the loss left open.
func (s *session) aborts() (list steps.List) {
	for _, h := range s.state.Hanging {
		list = append(list, steps.Step{Kind: steps.Abort, Title: "abort",
			Text:    fmt.Sprintf("Abort the transaction that blocks read_committed consumers of %s-%d. No coordinator is going to end it.", h.Topic.Name, h.Number),
			Command: s.kafkaTool("kafka-transactions.sh", "abort", "--topic", h.Topic.Name, "--partition", fmt.Sprint(h.Number), "--start-offset", fmt.Sprint(h.OpenSince))})
	}
	return list
}

// undoDelay removes the setting that has kept the files of deleted topics.
func (s *session) undoDelay() steps.List {
	if !s.state.Delayed {
		return nil
	}
	return steps.List{{Kind: steps.UndoSetting, Title: "undo the setting", Text: "Once you have saved all deleted topics that you need, let the brokers free disk space again.",
		Command: s.kafkaTool("kafka-configs.sh", "--alter", "--entity-type", "brokers", "--entity-default", "--delete-config", restore.DeleteDelay)}}
}
