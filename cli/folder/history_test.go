package folder

import (
	"os"
	"testing"
)

func TestRoundsSayWhetherTheInputsFollowAFile(t *testing.T) {
	const receipt = "f/lost.jsonl.receipt"
	d := fromBundles(t, elected)
	d.must(os.WriteFile(receipt, nil, 0o600))
	want := func(when string, wantNewer, wantKnown bool) {
		t.Helper()
		if isNewer, isKnown := d.enter().IsNewerThan(receipt); isNewer != wantNewer || isKnown != wantKnown {
			t.Errorf("%s: the inputs are newer: %v, and that is known: %v", when, isNewer, isKnown)
		}
	}
	want("without an entry", false, false)
	d.must(os.Mkdir("f/evidence-2", 0o755)) // an empty folder is no round yet
	r := d.enter()
	r.Record(r.command.App, receipt)
	want("on the same evidence", false, true)
	d.collect(healed, "f/evidence-2")
	want("on newer evidence", true, true)
	r.Record(r.command.App, receipt)
	want("after another restore", false, true)
	d.must(os.WriteFile("f/checksums/history-2.json", []byte("{"), 0o600))
	want("with a damaged entry", true, true)
}

func TestDirectoriesOutsideTheFolderCanChangeWithinARound(t *testing.T) {
	const receipt = "f/lost.jsonl.receipt"
	d := fromCopies(t, elected)
	d.must(os.WriteFile(receipt, nil, 0o600))
	r := d.enter()
	r.Record(r.command.App, receipt)
	if isNewer, isKnown := d.enter().IsNewerThan(receipt); isNewer || !isKnown {
		t.Errorf("unchanged copies are newer: %v, and that is known: %v", isNewer, isKnown)
	}
	d.copy(healed, "in")
	if _, isKnown := d.enter().IsNewerThan(receipt); isKnown {
		t.Error("the order is taken to be known although the directories have changed")
	}
}
