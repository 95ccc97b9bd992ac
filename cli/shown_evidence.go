package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"kafsck/internal/answer/runbook"
	"kafsck/internal/base/visible"
)

// views are the verbs that only show one evidence of an incident's folder.
var views = []string{"history", "epochs", "diff", "loss", "groups", "txns", "check", "ls"}

// shownEvidence says which evidence of a folder a view shows, and how to see the first. It returns "" for the command if
// that is the one that is shown.
func (s *session) shownEvidence(cmd *cobra.Command) (text, command string) {
	if s.run == nil || !slices.Contains(views, cmd.Name()) {
		return "", ""
	}
	text = "This shows " + visible.Word(s.run.Latest().Dir)
	if len(s.run.Rounds) == 1 {
		return text + ", the first evidence.", ""
	}
	text += ", the newest evidence"
	if !s.run.Closed() {
		text += "; the incident is still open"
	}
	return text + ". For the first:", runbook.OnPaths(s.run.Earlier()[0]...)(cmd.Name())
}
