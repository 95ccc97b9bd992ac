package runbook

import (
	"strings"
	"testing"

	"kafsck/incident/check"
)

func TestCopiesHaveTheirOwnPlaceholder(t *testing.T) {
	command := func(placeholder string) string { return "kafsck " + placeholder }
	lost := check.FailedStart{Loss: new(check.LoggedLoss)}
	for placeholder, start := range map[string]check.FailedStart{"LOGDIR": {}, "COPIES": lost} {
		s := AfterMessage(command, start)[0]
		if !strings.HasPrefix(s.Command, command(placeholder)) || !strings.Contains(s.Text, placeholder+" is ") {
			t.Errorf("%s: got %q and %q", placeholder, s.Text, s.Command)
		}
	}
}
