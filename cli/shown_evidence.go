package cli

import (
	"slices"

	"kafsck/internal/visible"
	"kafsck/verdict/runbook"
)

// views are the verbs that only show one evidence of an incident's folder.
var views = []string{"history", "epochs", "diff", "loss", "groups", "txns", "check", "ls", "repair epochs"}

// shownEvidence says which evidence of a folder a view shows, and how to see the first. It returns "" for the command if
// that is the one that is shown.
func (s *session) shownEvidence() (text, command string) {
	if s.run == nil || !slices.Contains(views, s.req.Verb) {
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
	verb := s.req.Verb
	if verb == "repair epochs" { // which would write files
		verb = "epochs"
	}
	return text + ". For the first:", runbook.OnPaths(s.run.Earlier()[0]...)(verb)
}
