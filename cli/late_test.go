package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/cli/shard"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/steps"
	"kafsck/verdict"
)

// A directory that fails after its partition was judged counts for the headline, the steps and the exit code alike.
func TestLateFailureReachesEveryOutput(t *testing.T) {
	t.Parallel()
	for _, form := range []string{"text", "json", "quiet"} {
		dir := fixture.Unpack(t, "one-broker/killed/broker-2")
		var out bytes.Buffer
		a := &console.App{Stdout: &out, Stderr: &out, JSON: form == "json", Quiet: form == "quiet"}
		s := sessionOn(t, a, "", dir)
		x := verdictOutput(s, shard.Question{FailOn: finding.Warning})
		count := len(s.inc.Refs())
		x.bits = func(*model.Partition) verdict.Status {
			if count--; count == 0 {
				sure(0, os.RemoveAll(dir+"/payments-1"))
				put(dir+"/payments-1", "no directory")
			}
			return 0
		}
		if err := s.writeOutput(t.Context(), x); err != nil {
			t.Fatal(err)
		}
		answer := s.scope.Answer
		if a.Bits&exit.Incomplete == 0 || answer.Case.Unread == 0 || answer.Steps.Has(steps.Start) {
			t.Errorf("%s: exit code %d with %d failed reads:\n%s", form, a.Bits, answer.Case.Unread, &out)
		}
		if form != "quiet" && !strings.Contains(out.String(), "NOT READ") {
			t.Errorf("%s:\n%s", form, &out)
		}
	}
}
