package runbook

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/format/bundle"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/records/receipt"
	"kafsck/verdict"
	"kafsck/verdict/closing"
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
	gap := closing.Gap{Partition: &model.Partition{Name: "t-0"}, Outcomes: []receipt.Outcome{receipt.Uncommitted}}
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

func TestTheClosingCheckWaitsForRecordsThatOnlyItAsksFor(t *testing.T) {
	for isTooLate, want := range map[bool]string{false: "kafsck collect /data --records=t-0:5..6 --out bundles/broker-2.records.kafsck", true: ""} {
		missing := bundle.Missing{Range: bundle.Range{Partition: "t-0", From: 5, To: 7, Detail: bundle.Records}, Anew: isTooLate}
		r := emptyRunbook()
		r.Again = OnPaths("bundles")
		r.Bundles = []verdict.BundledBroker{{Name: "1"}, {Name: "2", Bundle: "broker-2", Dirs: []string{"/data"}}}
		r.Case.BundleFolder = "bundles"
		r.Case.Closing = &verdict.Closing{Check: &closing.Result{Uncollected: []closing.Uncollected{{Broker: verdict.BrokerRefs(2)[0], Missing: missing}}}}
		r.add(steps.Close, closeTitle, nil, "Close the incident.")
		r.saveUnprovedFirst()
		if got := r.list[0].Command; got != want {
			t.Errorf("got the first command %q, want %q", got, want)
		}
	}
}

func TestAFailedClosingCheckWaitsForAFollowersTruncation(t *testing.T) {
	for awaitsTruncation, want := range map[bool]steps.Kind{true: steps.Copy, false: steps.Manual} {
		c := verdict.Open(verdict.Inputs{}, verdict.Question{FailOn: finding.Warning})
		c.AddFindings([]finding.Finding{{Code: finding.BatchCRCMismatch, Severity: finding.Damage}})
		c.Closing = &verdict.Closing{Check: new(closing.Result)}
		c.Restart.AwaitsTruncation = awaitsTruncation
		r := newRunbook(State{Case: c, Commands: Commands{Again: OnPaths("f"), Out: filepath.Clean}})
		r.Folder = &Folder{Path: "f", NextEvidence: "f/evidence-3", Closes: true}
		r.close()
		if got := r.list[0].Kind; got != want {
			t.Errorf("if a truncation is awaited: %v, the first step is %s, want %s", awaitsTruncation, got, want)
		}
	}
}

func TestTheClosingCheckAfterAnAbortTakesNewCopies(t *testing.T) {
	const onOld, onNew = "kafsck --known known.jsonl copies", "kafsck --before copies --known known.jsonl NEW-COPIES"
	for _, c := range []struct {
		name  string
		state func(*verdict.Restart)
		want  string
	}{
		{"a finding", func(x *verdict.Restart) { x.Unrepaired = []finding.Finding{{Code: finding.HangingTransaction}} }, onNew},
		{"a lost marker", func(x *verdict.Restart) { x.Hanging = make([]verdict.Hanging, 1) }, onNew},
		{"only a doubt", func(*verdict.Restart) {}, onOld},
	} {
		r := newRunbook(State{Case: new(verdict.Case), Commands: Commands{Paths: []string{"copies"}, Again: OnPaths("copies"), Out: filepath.Clean}})
		r.restart.Dead = []int32{1}
		c.state(r.restart)
		r.add(steps.Abort, "end hanging transactions", nil, "End the hanging transactions.")
		r.close()
		if !slices.ContainsFunc(r.list, func(s steps.Step) bool { return s.Command == c.want }) {
			t.Errorf("after %s, no step runs %s: %+v", c.name, c.want, r.list)
		}
	}
}
