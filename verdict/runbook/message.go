package runbook

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/internal/steps"
)

// AfterMessage returns the step that follows the explanation of a message or of a server log. command gives the verdict
// on a placeholder.
func AfterMessage(command func(placeholder string) string, starts ...check.FailedStart) (list steps.List) {
	// Several nodes, or lost records, need a comparison before any repair.
	namesOneFile := len(starts) == 1 && starts[0].Loss == nil && starts[0].DamagedFile() != ""
	if namesOneFile && RepairsInPlace {
		s := addTo(&list, steps.Plan, "plan the repair", nil, "With the broker stopped, repair that file. This shows the plan, and asks before it changes anything. If Kafka runs in a container, give the path that the file has outside it.")
		s.Command = OnPaths(starts[0].DamagedFile())("repair")
		s.Continues = true
		s.Instead = []steps.Alternative{{Text: "Or check all files first. LOGDIR is each directory in the broker's log.dirs:", Command: command("LOGDIR...")}}
		return list
	}
	s := addTo(&list, steps.AddInput, "check the files", nil, "Check the files, which changes nothing. LOGDIR is each directory in the broker's log.dirs. You can give a folder with copies or bundles of all nodes instead.")
	s.Command = command("LOGDIR...")
	if slices.ContainsFunc(starts, func(x check.FailedStart) bool { return x.Loss != nil }) {
		s.Text = "Keep stopped brokers stopped, because they may have the last copy, and check the disks at once: truncated segments are deleted after a minute. COPIES is a folder with copies or bundles of all nodes."
		s.Command = command("COPIES")
	}
	s.Continues = true
	return list
}
