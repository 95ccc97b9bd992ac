package busytest

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// beforeStart judges the disks as a power cut left them. What is lost in the end depends on the start, so
// kafsck may count every record that some disk lacks, but call unrecoverable only what all of them lack.
func (j judge) beforeStart(t *testing.T, stage string) {
	args := []string{"--json", stage}
	if j.zooKeeperCut {
		args = append(args, "--stopped") // nothing has recorded the crash, so kafsck asks for this flag
	}
	code, lines := j.run(t, args...)
	noAllClear(t, code, lines, j.cutEverywhere)
	noAllClear(t, code, lines, j.lostAcked)
	withinTruth(t, lines, j.cutSomewhere)
	withinTruth(t, slices.DeleteFunc(lines, func(l line) bool { return l.Type != "loss" || len(l.HeldBy) > 0 }), j.cutEverywhere)
	if code, _ := j.run(t, "groups", "--json", stage); code == 0 && len(j.skipped) > 0 {
		t.Errorf("groups gives an all-clear, but records were skipped after the start: %v", j.skipped)
	}
}

// afterwards judges a cluster in which no replica has the lost records any more: from the disks alone, and
// with each kind of further evidence.
func (j judge) afterwards(t *testing.T, stage string) {
	if ranges, _ := j.losses(t, stage); len(ranges) == 0 && !j.powerCut {
		t.Error("no trace of the loss was found")
	}
	runs := map[string][]string{"verdict": {"--json"}}
	if j.skipped != nil {
		runs["loss"] = []string{"loss", "--json"}
		logs, _ := filepath.Glob(filepath.Join(j.recording, "server-*.log"))
		runs["server logs"] = []string{"loss", "--json"}
		for _, log := range logs {
			runs["server logs"] = append(runs["server logs"], "--server-log", log)
		}
	}
	// The acknowledgements reach to the end of the recording, so an earlier stage rightly lacks some.
	if filepath.Base(stage) == "resumed" {
		runs["acks"] = []string{"loss", "--json", "--acks", filepath.Join(j.recording, "acks.jsonl")}
	}
	for name, args := range runs {
		t.Run(name, func(t *testing.T) {
			code, lines := j.run(t, append(args, stage)...)
			noAllClear(t, code, lines, j.lostAcked)
			withinTruth(t, lines, j.lostAtMost)
		})
	}
	for _, l := range j.lines(t, "export", "--lost", "--grade", "yes,unknown", stage) {
		if r := (record{l.Partition, l.Offset, string(l.Value)}); l.Type == "record" && !beforeFork(l.Cause) && j.kept[r] {
			t.Errorf("%v is exported as lost, but was kept", r)
		}
	}
	ledger := maps.Clone(j.lostAtMost)
	maps.DeleteFunc(ledger, func(partition string, _ int) bool { return topicOf(partition) != "ledger" })
	withinTruth(t, j.lines(t, "--json", "--topic", "ledger", stage), ledger)
	j.groups(t, stage)
}

// noAllClear requires that every partition that lost records is reported as lost or undetermined.
func noAllClear(t *testing.T, code int, lines []line, lost map[string]int) {
	t.Helper()
	reported := map[string]bool{}
	for _, l := range lines {
		if l.Type == "loss" && l.Committed != "no" || (l.Type == "undetermined" || l.Type == "crash" && l.Undetermined) && code&2 != 0 {
			reported[l.Partition] = true
		}
	}
	for partition, n := range lost {
		if code == 0 || !reported[partition] {
			t.Errorf("%s: all-clear (exit %d), but %d records are lost", partition, code, n)
		}
	}
}

// withinTruth requires that no more committed records are called lost than are, in each partition and in all.
func withinTruth(t *testing.T, lines []line, lost map[string]int) {
	t.Helper()
	total := sum(lost)
	claimed := map[string]int64{}
	for _, l := range lines {
		switch {
		case l.Type == "verdict" && l.Lost.Committed.UserRecords > total:
			t.Errorf("the verdict counts %d lost records, but at most %d are", l.Lost.Committed.UserRecords, total)
		case l.Type != "loss" || l.Committed != "yes" || strings.HasPrefix(l.Partition, "__"):
		case topicOf(l.Partition) == "ledger" && len(l.HeldBy) == 0:
			// Without a copy, the line counts offsets, markers included. The verdict on ledger is checked instead.
		case l.DataRecords != nil:
			claimed[l.Partition] += *l.DataRecords
		case lost[l.Partition] == 0:
			t.Errorf("%s: false LOST (%s, %s)", l.Partition, l.Basis, l.Cause)
		}
	}
	for partition, n := range claimed {
		if n > int64(lost[partition]) {
			t.Errorf("%s: %d committed records are called lost, but at most %d are", partition, n, lost[partition])
		}
	}
}

// groups requires a warning for every group and partition in which the group skipped records: about its
// position, or that the commits that would show it may be gone.
func (j judge) groups(t *testing.T, stage string) {
	if len(j.skipped) == 0 {
		return
	}
	code, lines := j.run(t, "groups", "--json", stage)
	warned, commitsGone := map[reader]bool{}, false
	for _, l := range lines {
		commitsGone = commitsGone || l.Type == "commit-gap"
		if l.Type == "group-offset" && (l.Skip != nil || l.HistoryGone || l.Finds != "in-log") {
			warned[reader{l.Group, l.Partition}] = true
		}
	}
	for r, n := range j.skipped {
		if code == 0 || !warned[r] && !commitsGone {
			t.Errorf("groups gives an all-clear (exit %d) for %s in %s, where it skipped %d records", code, r.group, r.partition, n)
		}
	}
}

func sum[K comparable](counts map[K]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}
