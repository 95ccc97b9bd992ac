package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// omissions leave something of a stage out. Each gets a partition with a fault, and returns the patterns of the files to
// remove below a node, or the flags to add.
var omissions = []func(random *rand.Rand, partition string) (pattern string, flags []string){
	func(*rand.Rand, string) (string, []string) { return ".", nil },
	func(_ *rand.Rand, p string) (string, []string) { return "*" + p, nil },
	func(_ *rand.Rand, p string) (string, []string) { return p + "/*.log", nil },
	func(r *rand.Rand, p string) (string, []string) {
		return p + []string{"/*[0-4].*", "/*[1-9]*.*"}[r.IntN(2)], nil
	},
	func(r *rand.Rand, _ string) (string, []string) {
		return []string{"__cluster_metadata-0", "*/*.log", "*/*.snapshot", "*/" + epochFile, "*-checkpoint", "__*s*-*"}[r.IntN(6)], nil
	},
	func(_ *rand.Rand, p string) (string, []string) { return "", []string{"--topic", "[^" + p[:1] + "]*"} },
}

// faultyPartitions returns the partitions in which a verdict shows lost records or diverged replicas.
func faultyPartitions(r formResult) (names []string) {
	for _, row := range r.rows {
		isLoss := row["type"] == "loss" && row["committed"] == "yes"
		if isLoss || row["kind"] == "epoch-fork" {
			names = append(names, row["partition"].(string))
		}
	}
	return slices.Compact(names)
}

var limitedClaim = regexp.MustCompile(`as far as these inputs show|selected (partitions|period)|partitions? had|no unclean election in .* until`)

// requireNoAllClear requires that a run reports a fault, or that both its headline and its JSON limit what it claims.
func requireNoAllClear(t *testing.T, args ...string) {
	t.Helper()
	r := runForm(t, args...)
	if r.code != 0 {
		if r.code > exit.Findings|exit.Incomplete && r.code != exit.Usage {
			t.Errorf("%v: exit code %d\n%.2000s", args, r.code, r.output)
		}
		return
	}
	_, out, _ := kafsck(args...)
	if !strings.HasPrefix(out, "OK ") {
		return
	}
	headline := strings.Join(strings.Fields(regexp.MustCompile(`^.*(\n +.*)*`).FindString(out)), " ")
	if !limitedClaim.MatchString(headline) {
		t.Errorf("%v: %s", args, headline)
	} else if r.of("summary")[0]["coverage"] == nil && args[0] != "history" {
		t.Errorf("%v: the JSON does not limit %q", args, headline)
	}
}

func TestZooKeeperAloneGivesNoAllClear(t *testing.T) {
	t.Parallel()
	requireNoAllClear(t, "check", filepath.Join(fixture.Unpack(t, "drills/zookeeper-hot"), "zookeeper"))
}

// TestOmissionsGiveNoAllClear: a verb that reports a fault of a recording does not deny it once something is left out.
// Other tests hold the answers on the complete recordings against their truth.
func TestOmissionsGiveNoAllClear(t *testing.T) {
	t.Parallel()
	stages := []string{"unclean-election/stage-b", "divergence/stage-b", "quiet-faults/replaced"}
	for i, line := range sweep.Cases(stages, slices.Concat(stages[2:], smallStages, largeStages), 3) {
		stage := fixture.Unpack(t, strings.Fields(line)[0])
		faulty := faultyPartitions(runForm(t, stage))
		if len(faulty) == 0 {
			continue
		}
		verbs := slices.DeleteFunc([]string{"verdict", "loss", "diff", "epochs", "check", "history", "groups", "txns"}, func(verb string) bool {
			return runForm(t, verb, stage).code&exit.Findings == 0
		})
		if _, out, _ := kafsck("history", "--from", "2031-01-01", stage); strings.HasPrefix(out, "OK") {
			t.Errorf("%s: %.200s", line, out)
		}
		for _, seed := range sweep.Seeds(t, 1, fixture.Size(1, 2)*len(omissions)) {
			t.Run(fmt.Sprint(line, "/", seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				dir := linkTree(stage, filepath.Join(t.TempDir(), "copy"))
				pattern, flags := omissions[seed%uint64(len(omissions))](random, faulty[random.IntN(len(faulty))])
				for _, node := range sure(filepath.Glob(dir + "/*")) {
					if pattern == "" || random.IntN(3) == 0 {
						continue
					}
					t.Log("without", pattern, "of", filepath.Base(node))
					for _, path := range slices.Concat(sure(filepath.Glob(filepath.Join(node, pattern))), sure(filepath.Glob(filepath.Join(node, "*", pattern)))) {
						sure(0, os.RemoveAll(path))
					}
				}
				for _, verb := range verbs {
					requireNoAllClear(t, append([]string{verb, dir}, flags...)...)
				}
			})
		}
	}
}
