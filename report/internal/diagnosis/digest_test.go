package diagnosis

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/report/internal/page"
)

func TestDigestPutsTheWaitForADiskFirst(t *testing.T) {
	missing := incident.BrokerRef{ID: 2, Known: true, Name: "2"}
	steps := page.WaitBlocks(verdict.Wait{Disks: []incident.BrokerRef{missing}, KeepStopped: []incident.BrokerRef{brokerOne}}, nil, "kafsck export")
	d := Digest{Advice: []string{"earlier advice"}}
	d.addSteps(steps)
	if !slices.Equal(d.Commands, []string{"kafsck export"}) {
		t.Errorf("commands: %q", d.Commands)
	}
	if !strings.Contains(d.Advice[0], "broker 1") || !strings.Contains(d.Advice[0], "broker 2") || d.Advice[1] != "earlier advice" {
		t.Errorf("advice: %q", d.Advice)
	}
}
