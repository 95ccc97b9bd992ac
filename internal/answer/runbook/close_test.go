package runbook

import (
	"path/filepath"
	"testing"

	"kafsck/internal/answer/verdict"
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
