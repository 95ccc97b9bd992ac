package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/historytest"
)

func TestProgramThatAlwaysDoubtsBreaksTheLaws(t *testing.T) {
	w := startWorker(t, "unused")
	w.run = func(historytest.Command) (historytest.Output, error) {
		return historytest.Output{Stdout: `{"type":"verdict","class":"ok"}` + "\n" + `{"type":"ruling","partition":"orders-0","judged":false}`}, nil
	}
	var laws []string
	for seed := range uint64(15) {
		drawn := &trial{script: draw(seed)}
		w.try(drawn, options{shapes: string(historytest.Complete)})
		for _, f := range drawn.failures {
			laws = append(laws, f.Kind)
		}
	}
	if !slices.ContainsFunc(laws, func(kind string) bool { return strings.HasPrefix(kind, "unnamed/") }) {
		t.Errorf("want a record that it should have named, got only %q", laws)
	}
}

func TestProgramThatNeverDecidesFailsEveryFamily(t *testing.T) {
	w := startWorker(t, "unused")
	w.run = func(historytest.Command) (historytest.Output, error) {
		return historytest.Output{Stdout: `{"type":"step","kind":"manual","text":"Decide by hand."}`}, nil
	}
	for _, family := range []string{"healthy", "singles", "grid"} {
		for _, short := range familyTrials(family, 3, 1) {
			if !w.breaks(short.script, failure{Violation: historytest.Violation{Kind: "step/undecided"}, shape: closedLoop}) {
				t.Errorf("%s: want the failure step/undecided", short.name)
			}
		}
	}
}

// earlierRelease returns the program of a commit.
func earlierRelease(t *testing.T, commit string) string {
	variable := "KAFSCK_" + strings.ToUpper(commit)
	program := os.Getenv(variable)
	if program == "" {
		t.Skipf("%s must name the program of that commit; .ci/full histories-teeth builds it", variable)
	}
	return program
}

// Live clusters have shown these three faults in the release fcb7c1c9.
func TestLawsFindTheFaultsOfAnEarlierRelease(t *testing.T) {
	w := startWorker(t, earlierRelease(t, "fcb7c1c9"))
	for name, kind := range map[string]string{
		"shutdown-is-no-flush":          "silent/never-committed",
		"watermark-seen-by-prestart":    "silent/prestart-watermark",
		"crash-before-unclean-election": "silent/metadata",
	} {
		script, err := readLines("testdata/mended/" + name + ".txt")
		must(t, err)
		if !w.breaks(script, failure{Violation: historytest.Violation{Kind: kind}, shape: historytest.Complete}) {
			t.Errorf("%s: want the failure %s", name, kind)
		}
	}
}

// The steps of the release f40b57f3 have done these harms on running brokers. A change of the episodes needs other seeds.
func TestDrawnLoopsFindTheHarmsOfAnEarlierRelease(t *testing.T) {
	w := startWorker(t, earlierRelease(t, "f40b57f3"))
	for _, harm := range []struct {
		seed       uint64
		kind, what string
	}{
		{394, "worse/missing", "prestart --repair keeps Kafka from healing a rolled segment"},
		{517, "worse/deleted-record", "a log start above the end is taken for damage"},
		{1, "unstated/deleted-record", "a plan for one topic erases the log starts of the others"},
		{247, "dropped/everywhere", "on copies, a power cut with one short log ends in a start"},
		{248, "dropped/everywhere", "an unclean election on a tiered topic is missed"},
		{6, "worse/deleted-key", "the restore brings back a key whose tombstone a follower has missed"},
	} {
		if !w.breaks(draw(harm.seed), failure{Violation: historytest.Violation{Kind: harm.kind}, shape: closedLoop}) {
			t.Errorf("seed %d: want the failure %s, because %s", harm.seed, harm.kind, harm.what)
		}
	}
}

// The release 16d40c89 has ended wrong after a single fault.
func TestShortHistoriesFindTheFaultsOfAnEarlierRelease(t *testing.T) {
	w := startWorker(t, earlierRelease(t, "16d40c89"))
	for name, kind := range map[string]string{
		"rf3min1-elr-plain-cut-serving":                 "step/undecided",
		"rf3min1-noelr-plain-deleted_segment-down":      "all-clear/missing",
		"rf3min2-noelr-txn-grid_busy_1_0_intact-down":   "step/undecided",
		"rf3min2-noelr-txn-grid_busy_1_1_torn-prestart": "all-clear/aborted-record",
	} {
		if !w.breaks(memberTrial(name, 1).script, failure{Violation: historytest.Violation{Kind: kind}, shape: closedLoop}) {
			t.Errorf("%s: want the failure %s", name, kind)
		}
	}
}

// The release 6fc2474a has moved logs aside, and has then offered starts after which an empty log could lead.
func TestAskingOperatorFindsTheLossesOfAnEarlierRelease(t *testing.T) {
	w := startWorker(t, earlierRelease(t, "6fc2474a"))
	eligible, err := readLines("testdata/asking/eligible-with-empty-logs.txt")
	must(t, err)
	for what, script := range map[string][]string{
		"the broker stays in the ELR":        eligible,
		"the leader stops during a refetch":  memberTrial("rf2min2-elr-two-damaged-asking-logs2-during", 1).script,
		"the topic allows unclean elections": memberTrial("rf2min1-elr-plain-damaged-asking-logs1-unclean-during", 1).script,
	} {
		if !w.breaks(script, failure{Violation: historytest.Violation{Kind: "start-costs"}, shape: closedLoop}) {
			t.Errorf("want the failure start-costs if %s", what)
		}
	}
}
