package main

import (
	"slices"
	"strings"
	"testing"
)

// An event that is impossible does nothing, so a mistake in a family would only make its histories healthy.
func TestEveryDamageOfTheFamiliesHappens(t *testing.T) {
	w := startWorker(t, "")
	for fault, effect := range map[string]string{"deleted_segment": " lacks ", "flipped_bit": " lacks ", "lost_batch": " lacks ", "zero_epochs": "    zero ", "unclean": "[] unclean"} {
		h, err := w.play(memberTrial("rf3min2-noelr-plain-"+fault+"-down", 1).script)
		must(t, err)
		if !slices.ContainsFunc(h.Story, func(line string) bool { return strings.Contains(line, effect) }) {
			t.Errorf("%s: want %q in:\n%s", fault, effect, strings.Join(h.Story, "\n"))
		}
	}
}

// A real broker leaves these files so; testdata/README.md describes that recording.
func TestStartWithoutControllerEmptiesTheCheckpoints(t *testing.T) {
	h, err := startWorker(t, "").play([]string{"cluster 1", "create 1", "produce 4", "delete-records 50", "stop 1", "kill-controller", "start-alone 1"})
	must(t, err)
	for file, want := range map[string]string{
		"log-start-offset-checkpoint":      "0\n0\n",
		"recovery-point-offset-checkpoint": "0\n0\n",
		"replication-offset-checkpoint":    "0\n1\norders 0 4\n",
	} {
		if got := string(read(t, h.Disks+"/broker-1/"+file)); got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
	if !exists(h.Disks + "/broker-1/.kafka_cleanshutdown") {
		t.Error("want the marker of the clean shutdown to stay")
	}
}

func TestStoredFailureThatPassesIsReported(t *testing.T) {
	failing := &trial{failures: []failure{{history: "7", shape: closedLoop}}}
	failing.failures[0].Kind = "destroyed"
	got := passing([]string{"7 loop destroyed", "8 loop destroyed"}, []*trial{failing})
	if want := []string{"8 loop destroyed"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The laws would also hold if kafsck took every directory for a copy, and moved nothing.
func TestAskingOperatorMovesThreeLogsAndMeetsTheRestart(t *testing.T) {
	w := startWorker(t, "")
	h, err := w.play(memberTrial("rf2min2-elr-txn-damaged-asking-logs3-during", 1).script)
	must(t, err)
	_, err = w.checkLoop(h)
	must(t, err)
	transcript := string(read(t, h.Scratch+"/transcript.txt"))
	for _, log := range []string{"orders-0", "payments-0", "__transaction_state-0"} {
		if !strings.Contains(transcript, "\n  refetch "+log) {
			t.Errorf("want a move of %s in:\n%s", log, transcript)
		}
	}
	for _, file := range []string{"story-of-loop.txt", "story-of-twin.txt"} {
		if story := string(read(t, h.Scratch+"/"+file)); !strings.Contains(story, "s stop ") {
			t.Errorf("want the stop of the leader in %s:\n%s", file, story)
		}
	}
}
