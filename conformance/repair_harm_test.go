package conformance

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// TestRepairedHarm damages recordings in up to five random places at once, repairs them, and has Kafka
// load the results as TestRepairedStarts does.
func TestRepairedHarm(t *testing.T) {
	seeds := uint64(60)
	if fixture.Exhaustive() {
		seeds = 600
	}
	dir := inMemory(t)
	recordings := []string{"P1", "R3", "T1", "C1", "C1t", "B1", "R3s"}
	var list []mendable
	harmed := map[string][]string{}
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 1))
		from := recordings[random.IntN(len(recordings))]
		m := mendable{name: fmt.Sprint(from, "_", seed), now: casesNow}
		m.path = filepath.Join(dir, "harmed", m.name)
		if err := os.CopyFS(m.path, os.DirFS(filepath.Join(fixturesDir, "base", from))); err != nil {
			t.Fatal(err)
		}
		harmed[m.name] = logtest.Harm(t, random, m.path, 1+random.IntN(5))
		list = append(list, m)
	}
	all := mendAll(t, buildKafsck(t), filepath.Join(dir, "mended"), list)
	for _, m := range all {
		m.asItLies = m.done != nil && len(m.done.NotDone) > 0
	}
	loadMended(t, all)
	tally := map[string]int{}
	for _, m := range all {
		tally[m.verdict]++
		if len(m.wrong) > 0 {
			t.Errorf("%s, %s: %s\n%s", m.name, m.way, strings.Join(harmed[m.name], "; "), strings.Join(m.wrong, "\n"))
		}
	}
	if t.Log(tally); tally["repaired"] < len(list)/2 {
		t.Error("too few were repaired to prove anything")
	}
}
