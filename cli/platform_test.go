package cli

import (
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/verdict/runbook"
)

// This test changes a global variable, so it must not be parallel.
func TestStepsOnWindowsOfferNoRepairInPlace(t *testing.T) {
	t.Chdir(t.TempDir())
	const checkpoint = "healthy/broker-1/orders-0/leader-epoch-checkpoint"
	kafsck("demo", "--extract", "healthy")
	write(t, checkpoint, "junk")
	inPlace := regexp.MustCompile(`--in-place|kafsck repair /?healthy`)
	t.Cleanup(func() { runbook.RepairsInPlace = true })

	for _, runbook.RepairsInPlace = range []bool{true, false} {
		for _, args := range [][]string{
			{"healthy/broker-1"},
			{"repair", "plan", "--out", t.TempDir() + "/plan.json", "healthy"},
			{"explain", "java.io.IOException: Malformed line in checkpoint file (/" + checkpoint + "): 'junk'"},
		} {
			_, out, _ := kafsck(args...)
			if inPlace.MatchString(out) != runbook.RepairsInPlace || !strings.Contains(out, "$ kafsck") {
				t.Errorf("%q with RepairsInPlace=%v:\n%s", args, runbook.RepairsInPlace, out)
			}
		}
	}
	if code, _, errs := kafsck("repair", checkpoint); code != exit.Refused || !strings.Contains(errs, "WSL") {
		t.Errorf("repair: exit code %d, %s", code, errs)
	}
}
