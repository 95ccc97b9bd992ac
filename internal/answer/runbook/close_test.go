package runbook

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/closing"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/formats/receipt"
)

func TestTheClosingCheckNeverComparesAFolderWithItself(t *testing.T) {
	for inputs, want := range map[string]string{
		"copies":                "kafsck --before copies --known known.jsonl NEW-COPIES",
		"NEW-COPIES":            "kafsck --before NEW-COPIES --known known.jsonl NEWER-COPIES",
		"./NEW-COPIES/broker-1": "kafsck --before ./NEW-COPIES/broker-1 --known known.jsonl NEWER-COPIES",
	} {
		r := newRunbook(State{Case: new(verdict.Case), Commands: Commands{Paths: []string{inputs}, Out: filepath.Clean}})
		r.restart.Dead = []int32{1}
		r.closeOnNewInputs("")
		if got := r.list[len(r.list)-1].Command; got != want {
			t.Errorf("after %s, the check is %s", inputs, got)
		}
	}
}

func TestTheDecisionOnMissingRecordsGivesItsReason(t *testing.T) {
	gap := closing.Gap{Partition: &incident.Partition{Name: "t-0"}, Outcomes: []receipt.Outcome{receipt.Uncommitted}}
	gap.From = 5
	gap.To = 7
	for exportedTo, want := range map[int64]string{5: "t-0 are in no export", 7: "aborted or without a commit"} {
		r := emptyRunbook()
		r.Exports = []verdict.Export{{Records: verdict.Saved{}}}
		r.Exports[0].Records.Of("t-0", "").Add(0, 0, exportedTo)
		if got := r.whyNotRestored([]closing.Gap{gap}); !strings.Contains(got, want) {
			t.Errorf("with an export up to offset %d: %s", exportedTo, got)
		}
	}
}
