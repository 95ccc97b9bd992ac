package runbook

import (
	"strings"
	"testing"

	"kafsck/internal/steps"
	"kafsck/verdict"
)

func TestACopyAfterAStopAwaitsTheShutdown(t *testing.T) {
	for kind, want := range map[steps.Kind]steps.Event{steps.Stop: steps.Shutdown, steps.Manual: ""} {
		r := &runbook{facts: &facts{State: State{Case: &verdict.Case{}}}}
		r.Folder = &Folder{}
		r.Again = OnPaths("disk")
		r.list = steps.List{{Kind: kind, Brokers: []int32{1}}}
		r.copyAndRunAgain()
		s := r.list[1]
		if s.Awaits != want || strings.HasPrefix(s.Text, "Wait until broker 1 is down") != (want != "") {
			t.Errorf("after a step of the kind %s: got %q and the text %q, want %q", kind, s.Awaits, s.Text, want)
		}
		if *s.Evidence != (steps.Evidence{UnlessOriginals: true}) {
			t.Errorf("without a folder, the new copies go to %+v", *s.Evidence)
		}
	}
}
