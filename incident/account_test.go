package incident_test

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// spansAndCauses lists losses as "from-to records cause", with ? for what is not recorded.
func spansAndCauses(losses []model.Loss) (out []string) {
	number := func(n *int64) string {
		if n == nil {
			return "?"
		}
		return fmt.Sprint(*n)
	}
	for _, l := range losses {
		out = append(out, fmt.Sprintf("%s-%s %s %s", number(l.From), number(l.To), number(l.Records), l.Cause))
	}
	return out
}

// Broker 1 has other records, of epoch 0, at the offsets of the leader's last batch.
func TestForkedReplicaDoesNotStandInForADamagedBatch(t *testing.T) {
	tree := below(fixture.Tree(t, "unclean-election"), "stage-b")
	const log = "broker-2/unclean-demo-0/00000000000000000000.log"
	p := stories(t, incident.Options{}, with(tree, flip(log, len(tree[log].Data)-3), t))["unclean-demo-0"]
	if got, want := spansAndCauses(p.Losses), []string{"100-200 100 unclean-election", "100-120 20 damage"}; !slices.Equal(got, want) {
		t.Errorf("losses %q, want %q", got, want)
	}
	if !slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.BatchCRCMismatch }) {
		t.Errorf("the damage is not among the findings: %v", p.Findings)
	}
}

func TestUnparsableMetaPropertiesHideNoCopy(t *testing.T) {
	quote := func(t *testing.T, tree fstest.MapFS) {
		f := *tree["broker-1/meta.properties"]
		f.Data = regexp.MustCompile(`=(.*)`).ReplaceAll(f.Data, []byte(`="$1"`))
		tree["broker-1/meta.properties"] = &f
	}
	tree := with(below(fixture.Tree(t, "unclean-election"), "stage-b"), quote, t)
	losses := stories(t, incident.Options{}, tree)["unclean-demo-0"].Losses
	if len(losses) != 1 || losses[0].Committed != commitment.Yes || len(losses[0].HeldBy) != 1 || *losses[0].Records != 100 {
		t.Errorf("losses: %s", lossLines(losses, true))
	}
}

// Every record of a committed range lies in the offsets of some proof, and no high watermark is cited for
// offsets at or above it.
func TestProofsCoverTheirOffsets(t *testing.T) {
	match := func(topic string, partition int32) bool { return partition == 0 }
	checked := 0
	for name, p := range stories(t, incident.Options{Match: match}, below(fixture.Tree(t, "busy"), "incident")) {
		highest := int64(0)
		for _, c := range p.Live() {
			highest = max(highest, *c.Log.HighWatermark)
		}
		for i, l := range p.Losses {
			for piece := range model.Pieces(p.Losses[i : i+1]) {
				for offset := *piece.From; offset < *piece.To && l.Committed == commitment.Yes; offset++ {
					checked++
					if !slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Says == commitment.Yes && e.From <= offset && offset < e.To }) {
						t.Fatalf("%s: no proof covers offset %d: %+v", name, offset, l.Evidence)
					}
				}
			}
			for _, e := range l.Evidence {
				if e.Kind == commitment.HighWatermarkKind && e.To > highest {
					t.Errorf("%s: the highest watermark is %d, and one is cited up to %d", name, highest, e.To)
				}
			}
		}
	}
	if checked == 0 {
		t.Error("the recording has no committed loss")
	}
}

func TestRecordLossNamesItsKey(t *testing.T) {
	match := func(topic string, partition int32) bool { return topic == "state" && partition == 2 }
	var keys []string
	for _, d := range stories(t, incident.Options{Match: match}, below(fixture.Tree(t, "busy"), "healed"))["state-2"].Divergences {
		if d.Kind == diff.RecordLoss {
			keys = append(keys, d.Key)
		}
	}
	if !slices.Equal(keys, []string{"k21", "k21"}) {
		t.Errorf("keys %q, want k21 for each follower", keys)
	}
}

// Broker 1 truncated offsets 20–29, above its high watermark, and the leader has written on in epoch 1.
func TestTruncatedTailThatProducersSentAgain(t *testing.T) {
	const lines = "[2026-11-30 03:25:20,676] INFO [Broker id=1] Follower t-0 starts at leader epoch 1 from offset 30 with partition epoch 3 and high watermark 20. Current leader is 2. Previous leader None and previous leader epoch was -1. (logger)\n" +
		"[2026-11-30 03:25:20,719] INFO [UnifiedLog partition=t-0, dir=/d] Truncating to offset 20 (UnifiedLog)\n"
	for name, c := range map[string]struct {
		after string
		want  []string
	}{
		"the producer continues its sequence": {"pid=7 pepoch=0 seq=20", nil},
		"the producer had to start again":     {"pid=7 pepoch=1 seq=0", []string{"20-30 ? unknown"}},
		"the producer has not come back":      {"pid=8 pepoch=0 seq=0", []string{"20-30 10 unknown"}},
		"no producer is idempotent since":     {"", []string{"20-30 10 unknown"}},
	} {
		log := "topic t-0 ; segment 0 ; batch records=20 epoch=0 pid=7 pepoch=0 seq=0 ; batch records=10 epoch=1 " + c.after + " ; epochs 0:0 1:20 ; hw 30\n"
		opt := incident.Options{Leaders: map[string]int32{"t-0": 2}, ServerLogs: []*serverlog.File{serverLog(t, "server.log", lines, 1)}}
		p := stories(t, opt, logtest.FS(t, "broker 1 ; "+log+"broker 2 ; "+log))["t-0"]
		if got := spansAndCauses(p.Losses); !slices.Equal(got, c.want) {
			t.Errorf("%s: losses %q, want %q", name, got, c.want)
		}
	}
}

// The cleaner hides which acknowledged records are gone, but not that their offsets were used again.
func TestSideInputsShowLossInACompactedPartition(t *testing.T) {
	tree := fixture.Tree(t, "busy")
	var inputs lawCase
	inputs.readSideInputs(t, "busy", tree, "acks.jsonl")
	match := func(topic string, partition int32) bool { return topic == "state" && partition == 0 }
	for name, opt := range map[string]incident.Options{"acks": {Match: match, Acks: inputs.acks}, "server logs": {Match: match, ServerLogs: inputs.logs}} {
		losses := stories(t, opt, below(tree, "healed"))["state-0"].Losses
		if !slices.ContainsFunc(losses, func(l model.Loss) bool { return l.Committed == commitment.Yes && l.Records == nil }) {
			t.Errorf("%s: %s", name, lossLines(losses, true))
		}
	}
}

// Before the start after a power cut, only what is on no disk is lost. A disk that is missing may have it.
func TestMissingDiskAddsNoLossBeforeTheStart(t *testing.T) {
	all := below(fixture.Tree(t, "recovery-power-loss"), "power")
	lost := func(tree fstest.MapFS) (records int64) {
		match := func(topic string, _ int32) bool { return topic == "orders" }
		for _, p := range stories(t, incident.Options{Match: match}, tree) {
			for _, l := range p.LostSoFar() {
				records += *l.Records
			}
		}
		return records
	}
	if got := lost(all); got != 78 {
		t.Errorf("%d records are lost with all disks, want 78", got)
	}
	for _, missing := range []string{"broker-1", "broker-2", "broker-3"} {
		tree := maps.Clone(all)
		maps.DeleteFunc(tree, func(file string, _ *fstest.MapFile) bool { return nodeOf(file) == missing })
		if got := lost(tree); got > 78 {
			t.Errorf("%d records are lost without %s, and 78 with it", got, missing)
		}
	}
}

// Producers go on logging after the brokers have started, and the copies are from before the start.
func TestAcknowledgementsAfterTheRestartAreNoLoss(t *testing.T) {
	tree := fixture.Tree(t, "recovery-power-loss")
	lost := func(text []byte) []string {
		acks, err := commitment.ReadAcks(bytes.NewReader(text), "acks.jsonl", false)
		if err != nil {
			t.Fatal(err)
		}
		match := func(topic string, partition int32) bool { return topic == "orders" && partition == 0 }
		return spansAndCauses(stories(t, incident.Options{Match: match, Acks: acks}, below(tree, "power"))["orders-0"].Losses)
	}
	atTheCut := tree["truth-at-power/acks.jsonl"].Data
	later := bytes.Clone(atTheCut)
	for offset := 2786; offset < 4000; offset++ { // the shortest replica ends at 2786
		later = fmt.Appendf(later, `{"topic":"orders","partition":0,"offset":%d,"value":"new","acks":"all"}`+"\n", offset)
	}
	if got, want := lost(later), lost(atTheCut); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("losses %q, want %q", got, want)
	}
}
