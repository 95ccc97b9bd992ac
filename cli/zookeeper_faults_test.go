package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
)

// After any fault in ZooKeeper's files, no verb has an internal error, and a bundle of these files predicts the same starts.
func TestEveryVerbAfterFaultsInZooKeeper(t *testing.T) {
	t.Parallel()
	stages := []struct{ fixture, stage string }{
		{"zookeeper-clusters", "2.8.2/incident"}, {"zookeeper-clusters", "3.9.1/healed"}, {"zookeeper-migration", "waiting"}, {"zookeeper-clusters", "2.8.2/deleting"},
		{"zookeeper-clusters", "3.9.1/restored"}, {"zookeeper-migration", "reverted"}, {"zookeeper-busy", "incident"}, {"zookeeper-ensemble", ""},
	}
	unpacked := map[string]string{}
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(4, 16)) {
		random, from := rand.New(rand.NewPCG(seed, 1)), stages[seed%uint64(len(stages))]
		tree, fault := fstest.MapFS{}, fmt.Sprint("seed ", seed, ", ", from)
		for name, f := range fixture.Tree(t, from.fixture) {
			if strings.HasPrefix(name, from.stage) && strings.Contains(name, "/version-2/") {
				tree[name] = f
			}
		}
		for range 1 + random.IntN(4) {
			fault += "; " + logtest.HarmZooKeeper(random, tree)
		}
		servers, out := t.TempDir(), t.TempDir()
		if err := os.CopyFS(servers, tree); err != nil {
			t.Fatal(err)
		}
		if from.stage == "" {
			from.fixture, from.stage = "zookeeper-busy", "healthy-frozen"
		}
		if unpacked[from.fixture] == "" {
			unpacked[from.fixture] = fixture.Unpack(t, from.fixture)
		}
		nodes, _ := filepath.Glob(filepath.Join(unpacked[from.fixture], from.stage, "[bc]*-*"))
		bundle := filepath.Join(out, "zookeeper.kafsck")
		for _, verb := range []string{"", "--json", "ls", "check", "loss", "diff", "epochs", "history", "groups", "txns", "usage", "predict start", "predict leader",
			"report --out OUT/report.html", "export --lost --out OUT/lost.jsonl", "repair plan", "repair plan --rebuild-metadata --controller 9", "dump --topic none"} {
			for _, paths := range [][]string{append(nodes, servers), {servers}} {
				args := append(strings.Fields(strings.ReplaceAll(verb, "OUT", t.TempDir())), paths...)
				if code, _, stderr := kafsck(args...); code == 70 {
					t.Errorf("%s: kafsck %s on %d paths: %s", fault, verb, len(paths), stderr)
				}
			}
		}
		if code, _, stderr := kafsck("collect", "--out", bundle, servers); code == 70 {
			t.Errorf("%s: collect: %s", fault, stderr)
		} else if code == 0 {
			if direct, bundled := predictedOutcomes(t, nodes, servers), predictedOutcomes(t, nodes, bundle); !slices.Equal(direct, bundled) {
				t.Errorf("%s: %v from the files, but %v from their bundle", fault, direct, bundled)
			}
		}
	}
}

func predictedOutcomes(t *testing.T, nodes []string, zooKeeper string) (outcomes []any) {
	_, stdout, _ := kafsck(slices.Concat([]string{"predict", "start", "--json", zooKeeper}, nodes)...)
	for _, line := range lines(t, stdout) {
		if line["type"] == "predicted-broker-start" {
			outcomes = append(outcomes, line["outcome"])
		}
	}
	return outcomes
}
