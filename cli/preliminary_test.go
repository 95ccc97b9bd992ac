package cli

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"kafsck/cli/internal/console"
	"kafsck/internal/testing/fixture"
)

// preliminaryOf returns the preliminary verdict that a verb would show.
func preliminaryOf(t *testing.T, verb, dir string) string {
	t.Helper()
	a := &console.App{Stdout: io.Discard, Stderr: io.Discard}
	r := sure(parseRequest(verb, nil))
	r.Paths = []string{dir}
	c, opt, err := loadInputs(t.Context(), a, r)
	if err != nil {
		t.Fatal(err)
	}
	s := sure(openCase(t.Context(), a, r, c, &r.Input, opt))
	defer s.close()
	return sure(s.quickVerdict(t.Context()))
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
			text := preliminaryOf(t, verb, dir)
			if advice.MatchString(text) || !strings.HasPrefix(text, c.begins) || !strings.Contains(text, "Checked:") {
				t.Errorf("kafsck %s %s:\n%s", verb, c.recording, text)
			}
		}
	}
}
