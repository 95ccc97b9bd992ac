package runbook

import (
	"testing"

	"kafsck/internal/answer/verdict"
)

func TestTheClosingCheckNeverComparesAFolderWithItself(t *testing.T) {
	for inputs, want := range map[string]string{
		"copies":                "kafsck --before copies --known known.jsonl NEW-COPIES",
		"NEW-COPIES":            "kafsck --before NEW-COPIES --known known.jsonl NEWER-COPIES",
		"./NEW-COPIES/broker-1": "kafsck --before ./NEW-COPIES/broker-1 --known known.jsonl NEWER-COPIES",
	} {
		r := &runbook{State: State{Case: new(verdict.Case)}}
		r.Paths = []string{inputs}
		r.Out = func(name string) string { return name }
		r.closeByFlags(true, true)
		if r.closingCheck != want {
			t.Errorf("after %s, the check is %s", inputs, r.closingCheck)
		}
	}
}
