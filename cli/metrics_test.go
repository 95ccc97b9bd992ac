package cli

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// samples reads m.prom, without the times of the run.
func samples() map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(contentOf("m.prom")) {
		if sample, ok := strings.CutPrefix(strings.TrimSpace(line), "kafsck_"); ok {
			name, value, _ := strings.Cut(sample, " ")
			values[name] = value
		}
	}
	delete(values, "run_timestamp_seconds")
	delete(values, "run_duration_seconds")
	return values
}

// requireMetrics runs kafsck. In want, "name=" means that the metric is absent.
func requireMetrics(t *testing.T, want string, args ...string) map[string]string {
	t.Helper()
	put("m.prom", "kafsck_run_complete 1\nkafsck_lost_partitions 0\n")
	code, _, errs := kafsck(append(args, "--metrics", "m.prom")...)
	got := samples()
	for _, pair := range strings.Fields(fmt.Sprint(want, " exit_code=", code)) {
		if i := strings.LastIndexByte(pair, '='); got[pair[:i]] != pair[i+1:] {
			t.Errorf("%v: want %s, got %v\n%s", args, pair, got, errs)
		}
	}
	return got
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestMetrics(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	const lost = `run_complete=1 lost_records{committed="yes"}=100 lost_partitions=1 diverging_partitions=1 unclean_elections=1 unread_inputs=0`

	form(t, "results", func(t *testing.T) {
		for _, args := range [][]string{{stage}, {"check", stage}} {
			one := requireMetrics(t, lost, args...)
			for _, same := range [][]string{append(args, "--json"), append(args, "--quiet"), {"merge", saveShards(t, runShards(2, args...)...)}} {
				if got := requireMetrics(t, lost, same...); !maps.Equal(one, got) {
					t.Errorf("%v: got %v, want %v", same, got, one)
				}
			}
		}
		if left := sure(os.ReadDir(".")); len(left) != 1 {
			t.Errorf("files left behind: %v", left)
		}
	})
	form(t, "what was not examined is absent", func(t *testing.T) {
		requireMetrics(t, `lost_partitions= findings{severity="damage"}=0`, "check", "--level", "files", stage)
		requireMetrics(t, lost+` findings{severity="damage"}=`, "merge", saveShards(t, runShards(1, "loss", stage)...))
	})
	form(t, "one broker cannot rule out a loss", func(t *testing.T) {
		busy := fixture.Shared(t, "busy")
		requireMetrics(t, `run_complete=0 undetermined_partitions=47 lost_partitions= lost_records{committed="yes"}=`, filepath.Join(busy, "healed", "broker-1"))
		requireMetrics(t, "run_complete=1 undetermined_partitions=0 lost_partitions=0", filepath.Join(busy, "healthy-frozen"))
	})
	form(t, "a loss is not damage", func(t *testing.T) {
		for _, args := range [][]string{{stage}, {"check", stage}} {
			requireMetrics(t, lost+` findings{severity="loss"}=0 findings{severity="damage"}=0`, args...)
		}
	})
	form(t, "failed and partial runs", func(t *testing.T) {
		for _, args := range [][]string{{"nowhere"}, {"check", t.TempDir()}, {"check"}, {"--typo", stage}, {"--fail-on", "x", stage}, {"--shard", "1/2", stage}, {"merge", "nowhere"}} {
			requireMetrics(t, "run_complete=0 lost_partitions=", args...)
		}
		requireMetrics(t, "run_complete=0 unread_inputs=1", stage, "nowhere")
		requireMetrics(t, "run_complete=0 unread_inputs=1", "merge", saveShards(t, runShards(2, stage)[1]))
	})
	form(t, "bundles of recent segments only", func(t *testing.T) {
		base := fixture.Shared(t, "compaction")
		recent := bundleEachBroker(t, stagesOf(t, "compaction", base)[0], "--since", "1s")
		for _, args := range [][]string{{recent}, {"merge", saveShards(t, runShards(2, recent)...)}} {
			if got := requireMetrics(t, "run_complete=0", args...); got["skipped_segments"] == "0" || got["skipped_segments"] == "" {
				t.Errorf("%v: %v", args, got)
			}
		}
	})
	form(t, "what a kill would leave", func(t *testing.T) {
		requireMetrics(t, lost, stage)
		var during map[string]string
		Main([]string{"merge", "--metrics", "m.prom", "-"}, readerFunc(func([]byte) (int, error) {
			during = samples()
			return 0, io.EOF
		}), io.Discard, io.Discard)
		if !maps.Equal(during, map[string]string{"run_complete": "0"}) {
			t.Errorf("during the run: %v", during)
		}
	})
	form(t, "bad targets", func(t *testing.T) {
		runForm(t, "merge", "--metrics", put("1.jsonl", "{}"), "2.jsonl").exits(4).says("not a metrics file")
		runForm(t, stage, "--metrics", ".").exits(4)
		runForm(t, stage, "--metrics", filepath.Join(stage, "m.prom")).exits(4).says("inside the input")
		runForm(t, stage, "--metrics", "nowhere/m.prom").exits(2).says("cannot be written")
		runForm(t, stage, "--metrics", "-").exits(64)
		if contentOf("1.jsonl") != "{}" {
			t.Error("a shard was overwritten")
		}
	})
}
