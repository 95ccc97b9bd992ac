package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
)

// tinyProbes makes a quick read skip parts of the recorded logs. A test that calls it cannot be parallel.
func tinyProbes(t *testing.T) { t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1") }

func integer(v any) int64 {
	n, _ := v.(json.Number).Int64()
	return n
}

func skippedBytes(t *testing.T, out string) int64 {
	t.Helper()
	quick, stated := ofType(t, out, "summary")[0]["quick"].(map[string]any)
	if !stated {
		t.Fatalf("the summary does not state the quick scope:\n%s", out[max(len(out)-400, 0):])
	}
	return integer(quick["skippedBytes"])
}

// Every verb gives the full run's answer with --quick, and states in JSON and in text what it did not read.
func TestQuickVerbsAgreeAndStateTheirScope(t *testing.T) {
	tinyProbes(t)
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	for _, verb := range slices.DeleteFunc(slices.Clone(quickVerbs), func(v string) bool { return v == "report" }) {
		args := append(strings.Fields(strings.Replace(verb, "export", "export --lost", 1)), stage)
		wantCode, full, _ := kafsck(append(args, "--json")...)
		code, quick, errs := kafsck(append(args, "--json", "--quick")...)
		requireDocumented(t, quick)
		types := []string{"loss", "divergence", "record", "predicted-leader", "predicted-start", "repair-action"}
		if diff := cmp.Diff(ofType(t, full, types...), ofType(t, quick, types...)); code != wantCode || diff != "" {
			t.Errorf("kafsck %s --quick: exit code %d, want %d %s\n%s", verb, code, wantCode, errs, diff)
		}
		if _, stated := ofType(t, full, "summary")[0]["quick"]; stated || skippedBytes(t, quick) == 0 {
			t.Errorf("kafsck %s: the full run states a quick scope (%v), or the quick run skipped nothing", verb, stated)
		}
		_, text, errs := kafsck(append(args, "--quick")...)
		if text = strings.Join(strings.Fields(text+errs), " "); !strings.Contains(text, "would go unseen") || strings.Contains(text, "every CRC") {
			t.Errorf("kafsck %s --quick does not state its scope:\n%.2000s", verb, text)
		}
	}
}

// Damage that a quick run does not see lies in bytes that it names, and its all-clear is not that of a full run.
func TestQuickAllClear(t *testing.T) {
	tinyProbes(t)
	dir := fixture.Unpack(t, "codecs/stage2-clean")
	_, out, _ := kafsck("--quick", "--json", dir)
	i := slices.IndexFunc(ofType(t, out, "replica"), func(l map[string]any) bool { return l["skipped"] != nil })
	if i < 0 {
		t.Fatal("nothing was skipped")
	}
	replica := ofType(t, out, "replica")[i]
	skipped := replica["skipped"].([]any)[0].(map[string]any)
	file := filepath.Join(dir, replica["dir"].(string), skipped["file"].(string))
	data := []byte(contentOf(file))
	data[integer(skipped["position"])+integer(skipped["length"])-1] ^= 1
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
	if code, _, _ := kafsck(dir); code != 1 {
		t.Errorf("the full run exits with %d", code)
	}
	metrics := filepath.Join(t.TempDir(), "m.prom")
	code, text, _ := kafsck("--quick", "--metrics", metrics, dir)
	if code != 0 || !strings.HasPrefix(text, "QUICK NO DAMAGE in the parts that were read") || !strings.Contains(text, "would go unseen") {
		t.Errorf("exit code %d:\n%s", code, text)
	}
	if m := contentOf(metrics); !strings.Contains(m, "\nkafsck_quick 1\n") || !strings.Contains(m, "\nkafsck_run_complete 0\n") {
		t.Error(m)
	}
	for _, verb := range []string{"loss", "diff", "epochs", "history", "predict start", "predict leader", "export --lost"} {
		if _, text, errs := kafsck(append(strings.Fields(verb), "--quick", dir)...); strings.HasPrefix(text, "OK") || strings.HasPrefix(errs, "OK") {
			t.Errorf("kafsck %s --quick gives the all-clear of a full run:\n%s%s", verb, text, errs)
		}
	}
	report := filepath.Join(t.TempDir(), "r.md")
	if kafsck("report", "--quick", "--out", report, dir); !strings.Contains(contentOf(report), "** in the parts that were read") || !strings.Contains(contentOf(report), "would go unseen") {
		t.Error(contentOf(report))
	}
}

// Quick bundles give the losses of the directories, and keep their scope without the flag and through shards.
func TestQuickBundles(t *testing.T) {
	tinyProbes(t)
	for _, c := range []struct {
		name, stage string
		skips       bool // some logs are longer than the tail that a bundle always has
	}{{"unclean-election", "stage-b", false}, {"codecs", "stage2-clean", true}, {"busy", "incident", true}} {
		name := c.name
		if name == "busy" && !fixture.Exhaustive() {
			continue
		}
		stage, bundles := filepath.Join(fixture.Unpack(t, name), c.stage), t.TempDir()
		brokers, _ := filepath.Glob(filepath.Join(stage, "*", "meta.properties"))
		for i, meta := range brokers {
			if code, _, errs := kafsck("collect", "--quick", "--detail", "1KiB", "--out", filepath.Join(bundles, fmt.Sprint(i, ".kafsck")), filepath.Dir(meta)); code != 0 {
				t.Fatal(errs)
			}
		}
		_, want, _ := kafsck("loss", "--json", stage)
		_, got, _ := kafsck("loss", "--json", bundles)
		// With so little detail, replicas that diverged long before their end need supplements.
		for round := 0; round < 3 && len(ofType(t, got, "undetermined"))+len(ofType(t, got, "refinement")) > 0; round++ {
			missing := filepath.Join(t.TempDir(), "missing.jsonl")
			write(t, missing, got)
			for i, meta := range brokers {
				kafsck("collect", "--quick", "--missing", missing, "--out", filepath.Join(bundles, fmt.Sprint(i, ".", round, ".kafsck")), filepath.Dir(meta))
			}
			_, got, _ = kafsck("loss", "--json", bundles)
		}
		totals := func(out string) any { return ofType(t, out, "verdict")[0]["lost"] }
		if diff := cmp.Diff(totals(want), totals(got)); diff != "" {
			t.Errorf("%s: the totals differ (-want +got):\n%s", name, diff)
		}
		_, merged, _ := kafsck("merge", "--json", saveShards(t, runShards(2, "loss", bundles)...))
		if skipped := skippedBytes(t, got); (skipped > 0) != c.skips || skippedBytes(t, merged) != skipped {
			t.Errorf("%s: %v bytes were skipped; the merge has %v", name, skipped, skippedBytes(t, merged))
		}
	}
}

func TestQuickIsNotTakenForQuiet(t *testing.T) {
	if code, _, stderr := kafsck("check", "--quick", t.TempDir()); code != 64 || strings.Contains(stderr, "--quiet") || !strings.Contains(stderr, "kafsck verdict") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestQuickExportDoesNotClaimAllLosses(t *testing.T) {
	tinyProbes(t)
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	if _, text := prose("export", "--lost", "--quick", "--out", filepath.Join(t.TempDir(), "lost.jsonl"), stage); !strings.Contains(text, "all that this quick run found") {
		t.Error(text)
	}
}
