package tui

import (
	"context"
	"strings"
	"testing"

	"kafsck/tui/state"
)

func TestKeysOfTheClusterWorkAmongRecords(t *testing.T) {
	s := newSim(t, 100, 30, openFixture(t, "unclean-election/stage-b")).settle().keys("r")
	s.keys("v").sees("Verdict", "100 committed records").keys("esc")
	s.keys("M").sees("leader changes")
}

func TestOneHealthyBrokerGetsNoAdvice(t *testing.T) {
	for _, path := range []string{"compaction/stage1-clean/broker-1", "compaction/stage1-clean/broker-1/compact-plain-0"} {
		view := newSim(t, 100, 30, openFixture(t, path)).settle().sees("compact-plain").view()
		if strings.Contains(view, "Do now") || strings.Contains(view, "for the verdict") {
			t.Errorf("%s:\n%s", path, view)
		}
	}
}

func TestBrowserShowsOnlyTheWayWithTheFolder(t *testing.T) {
	open := openFixture(t, "unclean-election/stage-b")
	s := newSim(t, 100, 60, func(ctx context.Context) (*state.Source, error) {
		source, err := open(ctx)
		if err == nil {
			source.Commands.NewFolder = "incident-1"
		}
		return source, err
	}).settle().sees("Do now: keep the evidence")
	if view := s.keys("v").sees("--keep incident-1", "Later: ").view(); strings.Contains(view, "lost.jsonl") {
		t.Errorf("a step skips the folder:\n%s", view)
	}
}
