package cli

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/internal/fixture"
)

// sessionOn opens a directory as a verb would, with all checks of the verdict.
func sessionOn(t *testing.T, a *console.App, verb, dir string) *session {
	t.Helper()
	r := sure(parseRequest(verb, nil))
	r.Paths = []string{dir}
	c, opt, err := loadInputs(t.Context(), a, r)
	if err != nil {
		t.Fatal(err)
	}
	s := sure(openCase(t.Context(), a, r, c, &r.Input, withVerdictChecks(c, opt)))
	t.Cleanup(s.close)
	return s
}

func TestPreliminaryVerdictHasNoSteps(t *testing.T) {
	t.Parallel()
	advice := regexp.MustCompile(`(?m)^ *(\d+\. |\$ |Later:)|[Ss]tart broker|Nothing is left to do|checks below`)
	for _, c := range []struct {
		recording, begins string
		verbs             []string
	}{
		{"one-broker/killed/broker-2", "", quickVerbs},
		{"unclean-election/stage-b", "DO NOT START broker 1", []string{"", "repair"}},
	} {
		dir := fixture.Unpack(t, c.recording)
		if _, final, _ := kafsck("--quick", dir); !advice.MatchString(final) {
			t.Errorf("%s: the final verdict has no steps either:\n%s", c.recording, final)
		}
		for _, verb := range c.verbs {
			text := sure(sessionOn(t, &console.App{Stdout: io.Discard, Stderr: io.Discard}, verb, dir).quickVerdict(t.Context()))
			if advice.MatchString(text) || !strings.HasPrefix(text, c.begins) || !strings.Contains(text, "Checked:") {
				t.Errorf("kafsck %s %s:\n%s", verb, c.recording, text)
			}
		}
	}
}
