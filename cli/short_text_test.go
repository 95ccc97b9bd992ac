package cli

import (
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// On a cluster with dozens of partitions, every verb prints a summary, and --full prints more.
func TestEveryVerbSummarisesABusyCluster(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	t.Parallel()
	incident := fixture.Unpack(t, "busy/incident")
	saysLive := regexp.MustCompile(`\blive\b`)
	for _, verb := range []string{"", "check", "diff", "loss", "epochs", "history", "ls", "groups", "predict start", "predict leader", "predict catchup", "repair plan", "salvage"} {
		args := append(strings.Fields(verb), incident)
		code, short, _ := kafsck(args...)
		fullCode, full, _ := kafsck(append(args, "--full")...)
		if lines := strings.Count(short, "\n"); lines > 60 || lines >= strings.Count(full, "\n") || code != fullCode {
			t.Errorf("kafsck %s: exit codes %d and %d, %d lines:\n%s", verb, code, fullCode, lines, short)
		}
		if saysLive.MatchString(short + full) {
			t.Errorf("kafsck %s calls a stopped broker's replica live", verb)
		}
	}
}

func TestDiffIsNotOKAfterAPowerCut(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the power-loss recording")
	t.Parallel()
	_, text, _ := kafsck("diff", fixture.Unpack(t, "recovery-power-loss/power"))
	if !strings.HasPrefix(text, "UNEVEN") || !strings.Contains(text, "\nDO NOT START ") {
		t.Error(text)
	}
}
