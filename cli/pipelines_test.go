package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/broker/groupreset"
	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// The clients of these recordings saw the duplicates, the uncopied records and the partial transactions that are listed here.
func TestPowerCutsAgainstWhatTheClientsSaw(t *testing.T) {
	t.Parallel()
	root := fixture.Shared(t, "pipelines")
	for name, saw := range map[string]struct {
		twice, uncopied int64
		partial         []string // where the visible records of ledger's transactions begin
		provable        int      // of those, by __transaction_state; the others must be listed as possible
	}{
		"dead-disk":    {0, 91, strings.Fields("0@210 0@213 0@217"), 2},
		"self-restart": {94, 0, strings.Fields("0@53 0@57"), 2},
		"zero-pages":   {199, 0, strings.Fields("1@167 1@169 1@173 1@176 1@179 1@180 1@188 1@192 1@197 1@200"), 5},
	} {
		_, out, _ := kafsck("groups", "--json", filepath.Join(root, name))
		requireDocumented(t, out)
		p := typedLines[groupreset.Pipeline](t, out, "pipeline")[0]
		if p.Doubt == nil || p.Doubt.FromMs == 0 {
			t.Fatalf("%s: the doubt is %+v", name, p.Doubt)
		}
		var again int64
		for _, r := range p.Rewinds {
			if i, found := p.Doubt.Find(r.Topic, r.Partition); !found || p.Doubt.Rerun[i].Offset > r.To {
				t.Errorf("%s: the rerun %v leaves out %+v", name, p.Doubt.Rerun, r)
			}
			again += r.Position - r.To
		}
		if p.Duplicates < saw.twice || again < saw.uncopied || (again > 0) != (saw.uncopied > 0) || again+p.Duplicates > 4*(saw.twice+saw.uncopied) || fmt.Sprint(p.Inputs, p.Outputs) != "[orders] [mirror]" {
			t.Errorf("%s: got %+v, want a pipeline from orders to mirror that covers %d duplicates and %d uncopied records", name, p, saw.twice, saw.uncopied)
		}
		_, out, _ = kafsck("txns", "--json", "--topic", "ledger", filepath.Join(root, name))
		requireDocumented(t, out)
		type part struct {
			Partition     string
			From, Visible int64
		}
		var listed []string
		proven := 0
		for _, x := range typedLines[struct {
			Proven bool
			Parts  []part
		}](t, out, "partial-transaction") {
			i := slices.IndexFunc(x.Parts, func(p part) bool { return p.Visible > 0 })
			if i < 0 {
				continue
			}
			begins := fmt.Sprintf("%s@%d", strings.TrimPrefix(x.Parts[i].Partition, "ledger-"), x.Parts[i].From)
			if listed = append(listed, begins); x.Proven {
				proven++
			}
			if x.Proven && !slices.Contains(saw.partial, begins) {
				t.Errorf("%s: no client saw a part of %+v", name, x)
			}
		}
		if proven != saw.provable || slices.ContainsFunc(saw.partial, func(begins string) bool { return !slices.Contains(listed, begins) }) {
			t.Errorf("%s: %d are proven of %v", name, proven, listed)
		}
	}
}

func TestThePlanAndTheReportKnowOfPipelines(t *testing.T) {
	t.Parallel()
	copies, out := fixture.Unpack(t, "pipelines/dead-disk"), t.TempDir()
	kafsck("repair", "plan", "--out", out+"/plan.json", copies)
	kafsck("report", "--out", out+"/report.md", copies)
	var p plan.Plan
	text, _ := os.ReadFile(out + "/plan.json")
	if err := json.Unmarshal(text, &p); err != nil {
		t.Fatal(err)
	}
	// The copier's position in orders-1 is inside the log. Only its lost output takes it back.
	if want := (plan.GroupReset{Group: "copier", Topic: "orders", Partition: 1, Offset: 401}); !slices.Contains(p.AfterCrash.Resets, want) {
		t.Errorf("got the resets %+v, want %+v among them", p.AfterCrash.Resets, want)
	}
	if text, _ = os.ReadFile(out + "/report.md"); !strings.Contains(string(text), "213–214") {
		t.Error("the report lacks the records of a partial transaction")
	}
}

func TestAnExportSaysWhatAPipelineMadeOfWhichInput(t *testing.T) {
	t.Parallel()
	root := fixture.Unpack(t, "pipelines")
	export := func(args ...string) string {
		path := filepath.Join(t.TempDir(), "out.jsonl")
		kafsck(append([]string{"export", "--out", path}, args...)...)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	// The copier writes one record for each that it reads.
	list := typedLines[groupreset.Pipeline](t, export("--lost", filepath.Join(root, "two-elections")), "pipeline")[0].Transactions
	for _, x := range list {
		var read, written int64
		for _, r := range x.Reads {
			read += r.To - r.From
		}
		for _, w := range x.Writes {
			written += w.To - w.From
		}
		if read != written || read == 0 {
			t.Errorf("%+v has %d records read and %d written, want the same number above 0", x, read, written)
		}
	}
	if len(list) == 0 {
		t.Error("no transaction is listed")
	}
	text := export("--partition", "ledger-1", "--from", "1", "--offsets", "174..175", filepath.Join(root, "dead-disk"))
	if got := typedLines[struct{ ProducerID, From, To int64 }](t, text, "committed-transaction"); !strings.Contains(fmt.Sprint(got), "{1 174 176}") {
		t.Errorf("the hanging transaction is not marked as committed: %v", got)
	}
}

// Broker 5 was elected uncleanly, so no other replica can stand in for it.
func TestAnExportDoesNotAskForADeadDisk(t *testing.T) {
	t.Parallel()
	others, _ := filepath.Glob(filepath.Join(fixture.Unpack(t, "busy/incident"), "broker-[^5]"))
	_, _, said := kafsck(append([]string{"export", "--lost", "--dead", "5", "--topic", "ledger", "--out", filepath.Join(t.TempDir(), "lost.jsonl")}, others...)...)
	if !strings.Contains(said, "is dead") || strings.Contains(said, "not among the inputs") {
		t.Error(said)
	}
}

// The copier was idle during the power cut, and its clients missed nothing.
func TestNoDoubtIfTheDisksHaveAllThatAPipelineDid(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "deleted-input/power-and-dead")
	pipeline := func() groupreset.Pipeline {
		_, out, _ := kafsck("groups", "--json", "--dead", "5", dir)
		return typedLines[groupreset.Pipeline](t, out, "pipeline")[0]
	}
	if p := pipeline(); p.Doubt != nil || p.Duplicates > 0 || len(p.Rewinds) > 0 {
		t.Errorf("with both disks: %+v", p)
	}
	// Only broker 1 has the last transactions in mirror-1.
	if err := os.RemoveAll(glob(t, dir, "broker-1/*/mirror-1")[0]); err != nil {
		t.Fatal(err)
	}
	if p := pipeline(); p.Doubt == nil || len(p.Rewinds) > 0 {
		t.Errorf("without some output: %+v", p)
	}
}
