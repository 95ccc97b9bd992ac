package folder

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	"kafsck/internal/fixture"
)

const segmentOf1 = "/broker-1/" + partition + "/00000000000000000000.log"

func TestAbsentOrChangedEvidenceIsNamed(t *testing.T) {
	remove := func(paths ...string) func(*desk) {
		return func(d *desk) {
			for _, path := range paths {
				d.must(os.RemoveAll(path))
			}
		}
	}
	for _, c := range []struct {
		name string
		from func(*testing.T, string) *desk
		slip func(*desk)
		want string
	}{
		{"replaced bundles", fromBundles, func(d *desk) { d.collect(healed, "f/evidence-1") }, "broker-1.kafsck has changed"},
		{"a changed byte", fromBundles, func(d *desk) { d.flip("f/evidence-1/broker-2.kafsck") }, "broker-2.kafsck has changed"},
		{"a lost bundle", fromBundles, remove("f/evidence-1/broker-1.kafsck"), "broker-1.kafsck is absent"},
		{"a lost bundle without inventories", fromBundles, remove("f/evidence-1/broker-1.kafsck", "f/checksums"), "broker-1.kafsck is absent"},
		{"a lost round", fromBundles, remove("f/evidence-1"), "evidence-1 is absent"},
		{"a lost round without inventories", fromCopies, remove("f/evidence-1", "f/checksums"), "evidence-1 is absent"},
		{"a changed kept bundle", fromCopies, func(d *desk) { d.flip("f/evidence-1.kept/broker-1.tails.kafsck") }, "broker-1.tails.kafsck is missing or incomplete"},
		{"nothing kept, and a start", fromCopies, func(d *desk) {
			remove("f/evidence-1.kept", "f/checksums")(d)
			d.copy(healed, "in")
		}, "a broker has started"},
		{"nothing kept, and a truncation", fromCopies, func(d *desk) {
			remove("f/evidence-1.kept")(d)
			d.must(os.Truncate("in"+segmentOf1, 0))
		}, "evidence-1.kept/broker-1.kafsck is absent"},
		{"a truncated copy of a stopped broker", fromBundles, func(d *desk) {
			d.copy(elected, "f/evidence-2")
			d.enter()
			d.must(os.Truncate("f/evidence-2"+segmentOf1, 100))
		}, "0.log has changed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := c.from(t, elected)
			c.slip(d)
			d.wantRefusal(c.want)
		})
	}
}

func TestAnotherClusterIsRefused(t *testing.T) {
	other := fixture.Unpack(t, "below-hw-clean")
	d := fromCopies(t, elected)
	d.recording = other
	d.copy(healed, "f/evidence-2")
	d.wantRefusal("has inputs of the cluster")
	d.must(os.RemoveAll("f/evidence-2"))
	d.copy(healed, "in")
	d.wantRefusal("has inputs of the cluster")
	_, err := Add("f", []string{"in"}, d.command())
	d.wantText(err, "that incident is of the cluster")
}

func TestHarmlessChangesAreAccepted(t *testing.T) {
	d := fromBundles(t, elected)
	d.must(os.Rename("f/evidence-1/broker-1.kafsck", "f/evidence-1/old-leader.kafsck"))
	d.copy(elected, "f/evidence-2")
	d.must(os.Truncate("f/evidence-2"+segmentOf1, 100)) // it is still being copied
	d.enter()
	d.copy(elected, "f/evidence-2")
	d.collect(healed, "f/evidence-3")
	d.enter("running 1", "running 2")
	d.copy(healed, "f/evidence-3")
	if r := d.enter(); !r.IsRecovered() || r.wasClosed {
		t.Errorf("recovered: %v, closed: %v", r.IsRecovered(), r.wasClosed)
	}
}

func TestUnchangedOriginalsAreKeptAgain(t *testing.T) {
	d := fromCopies(t, elected)
	d.must(os.RemoveAll("f/evidence-1.kept"))
	if len(d.enter().Latest().Kept) != 0 || len(d.keep("in").Latest().Kept) != 1 {
		t.Error("the records have to be unkept first, and then kept")
	}
}

func TestADamagedSupplementIsLeftOut(t *testing.T) {
	d := fromBundles(t, elected)
	d.must(os.WriteFile("f/evidence-1/broker-1.tails.kafsck", []byte("PK"), 0o600))
	if c := d.open(d.enter()).Case; len(c.Errors) > 0 || len(c.Brokers) != 3 {
		t.Errorf("%d nodes, errors %v", len(c.Brokers), c.Errors)
	}
	d.wantText(&d.notes, "broker-1.tails.kafsck is damaged")
}

func TestRoundsAreOrderedByTheirMoments(t *testing.T) {
	d := fromBundles(t, elected)
	d.copy(offline, "older")
	_, err := Add("f", []string{"older"}, d.command())
	d.wantText(err, "older than f/evidence-1")
	d.copy(offline, "f/evidence-2")
	r := d.enter()
	d.wantText(fmt.Sprint(r.Inputs, r.NextRound()), "[f/evidence-1]f/evidence-3")
	d.wantText(&d.notes, "f/evidence-2 is older")
}

func TestAPathIsAlwaysRead(t *testing.T) {
	d := fromCopies(t, offline)
	d.copy(offline, "f/evidence-2")
	d.wantText(d.keep("in").Inputs, "[f/evidence-2]")
	d.wantText(&d.notes, "f/evidence-1 has these inputs already")
	d.copy(elected, "in")
	r := d.keep("in")
	hasBegun := r.started || r.IsRecovered()
	if !slices.Equal(r.Inputs, []string{"in"}) || len(r.Rounds) != 3 || hasBegun {
		t.Errorf("%d rounds, inputs %v, begun: %v", len(r.Rounds), r.Inputs, hasBegun)
	}
}

func TestKeptBundlesStandInForOriginals(t *testing.T) {
	d := fromCopies(t, elected)
	d.must(os.RemoveAll("in/broker-1"))
	d.wantText(d.enter().Inputs, "[in f/evidence-1.kept/broker-1.kafsck f/evidence-1.kept/broker-1.tails.kafsck]")
	d.wantText(d.enter("dead 1").Inputs, "[in]")
	d.copy(offline, "in")
	d.wantText(d.enter().Inputs, "[f/evidence-1.kept/")
	d.wantText(&d.notes, "older files")
}

func TestAClosedFolderNoLongerChanges(t *testing.T) {
	d := fromBundles(t, elected)
	d.must(d.enter().Close([]byte("{}\n")))
	before := len(filesBelow("f"))
	d.copy(healed, "new")
	_, err := Add("f", []string{"new"}, d.command())
	d.wantText(err, "takes no new evidence")
	if !d.enter("down 2").wasClosed || len(filesBelow("f")) != before {
		t.Error("the folder has changed")
	}
	d.must(os.Rename("new", "f/evidence-2"))
	d.wantRefusal("has files that came later")
}

func TestLaterEvidenceWithAStoppedBrokerCannotBeReplaced(t *testing.T) {
	d := fromBundles(t, elected)
	d.collect(healed, "f/evidence-2")
	d.enter("down 2")
	d.must(os.Remove("f/evidence-2/broker-2.kafsck"))
	d.wantRefusal("evidence-2/broker-2.kafsck is absent")
}

func TestKeptBundlesAreNotMixedWithLogsFromAfterAStart(t *testing.T) {
	d := fromCopies(t, elected)
	d.copy(healed, "in")
	d.must(os.RemoveAll("in/broker-1"))
	d.wantText(d.enter().Inputs, "[in]")
}

// The list of ranges would otherwise still count those records as kept.
func TestKeptRecordsAreNeverLeftOut(t *testing.T) {
	const name = "broker-1.tails.kafsck"
	d := fromCopies(t, elected)
	var list keptList
	d.must(readDocument("f/evidence-1.kept/"+rangesFile, &list))
	delete(list.Bundles, name)
	text, err := json.Marshal(list)
	d.must(err)
	d.must(os.WriteFile("f/evidence-1.kept/"+rangesFile, text, 0o600))
	d.must(os.Remove("f/evidence-1.kept/" + name))
	d.wantRefusal(name + " is absent")
}

func TestAPathThatIsNotUTF8IsRefusedAtOnce(t *testing.T) {
	const latin1 = "donn\xe9es"
	d := newDesk(t)
	if os.Mkdir(latin1, 0o755) != nil {
		t.Skip("this file system takes only UTF-8")
	}
	d.copy(elected, latin1+"/in")
	_, err := Add("f", []string{latin1 + "/in"}, d.command())
	d.wantText(err, "not UTF-8")
	if Is("f") {
		t.Error("the folder was made")
	}
}
