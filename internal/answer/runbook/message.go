package runbook

import "kafsck/internal/base/steps"

// AfterMessage returns the step that follows the explanation of a message or of a server log. command gives the verdict
// on the placeholder LOGDIR.
func AfterMessage(command string) (list steps.List) {
	s := addTo(&list, steps.AddInput, "check the files", nil, "Check the files, which changes nothing. LOGDIR is each directory in the broker's log.dirs, or a folder with copies or bundles of all nodes.")
	s.Command = command
	s.Continues = true
	return list
}
