package tui

import "testing"

func TestOverview(t *testing.T) {
	s := newSim(t, 100, 24, openFixture(t, "unclean-election/stage-b"))
	s.sees("READ-ONLY", "Looking for Kafka's directories") // before anything is read
	s.settle()
	s.sees("LOST: at least 100 committed records in 1 partition; still on broker 1.", "›L unclean-demo  LOST", "DO NOT START broker 1 yet")
	s.keys("v").sees("recoverable  all that were counted, from broker 1", "Keep broker 1 stopped", "1. ", "kafsck export --lost").keys("esc")
	s.keys("F").sees("acked-records-only-on", "Committed records")
	s.keys("enter").sees("offsets 100–199", "held by broker 1")
	s.keys("esc", "esc").sees("1 partition ·")
}

func TestNoPartitionToOpen(t *testing.T) {
	s := newSim(t, 100, 24, openFixture(t, "base/M1")).settle()
	s.keys(":").text("start").keys("enter", ":").text("partition").keys("enter").sees("which partition?")
}
