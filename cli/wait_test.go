package cli

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

var laterStep = regexp.MustCompile(`\n2\. `)

var startAdvice = regexp.MustCompile(`\d\. Start |in any order|No records are at risk|NOTHING TO DO`)

// While a disk that decides the loss is missing, no verb advises a start, and the next step of each asks for that disk.
func TestMissingDiskComesFirst(t *testing.T) {
	t.Parallel()
	all := []string{"", "loss", "predict leader", "predict start", "repair plan"}
	for _, c := range []struct {
		fixture, stage string
		nodes          []string
		verbs          []string
		keepStopped    string
		add            string
	}{
		{"busy", "incident", []string{"1", "3", "9"}, all, "[1 3]", "broker 5"},
		{"recovery-power-loss", "power", []string{"1", "2"}, all, "[1 2 3]", "broker 3"},
		{"recovery-unclean-election", "offline", []string{"2", "3"}, all[:3], "[1]", "broker 1"},
	} {
		t.Run(c.fixture, func(t *testing.T) {
			if c.fixture == "busy" {
				fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
			}
			root := fixture.Unpack(t, c.fixture)
			var dirs []string
			for _, id := range c.nodes {
				dirs = append(dirs, filepath.Join(root, c.stage, "broker-"+id))
			}
			for _, verb := range c.verbs {
				code, out, errs := kafsck(append(strings.Fields(verb), dirs...)...)
				if _, referral, found := strings.Cut(out, "\nVerdict and steps: kafsck "); found && verb == "loss" {
					_, verdict, _ := kafsck(strings.Fields(referral)...)
					out += verdict
				}
				_, next, _ := strings.Cut(out, "\n1. ")
				next = laterStep.Split(next, 2)[0]
				next, _, _ = strings.Cut(next, "Until you have that, you can keep the evidence")
				if code == 0 || code > 3 || !strings.Contains(next, c.add) || strings.Contains(next, "kafsck") || startAdvice.MatchString(out) {
					t.Errorf("kafsck %s: exit %d, want no start and a next step that asks for %s\n%s%s", verb, code, c.add, out, errs)
				}
			}
			_, out, _ := kafsck(append([]string{"--json"}, dirs...)...)
			got := "no verdict"
			for line := range strings.Lines(out) {
				var v struct {
					Type        string
					KeepStopped []any
				}
				if json.Unmarshal([]byte(line), &v) == nil && v.Type == "verdict" {
					got = fmt.Sprint(v.KeepStopped)
				}
			}
			if got != c.keepStopped {
				t.Errorf("keepStopped is %s, want %s", got, c.keepStopped)
			}
		})
	}
}
