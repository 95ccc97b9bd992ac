package apply

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
	"kafsck/repair/plan"
)

// crcPosition is where the CRC of a batch begins. The bytes from there on do not depend on the fields that it leaves uncovered.
const crcPosition = 17

// holdersKeep is the law that a broker which a plan names as a holder has those batches in the result.
func holdersKeep(t *testing.T, written map[string][]*rawBatch, p *plan.Plan, out string) {
	t.Helper()
	for _, a := range p.Actions {
		for _, l := range a.Loses {
			for _, r := range p.Roots {
				if r.Source || r.Broker == nil || !slices.Contains(l.HeldBy, *r.Broker) {
					continue
				}
				has := logBytes(t, filepath.Join(out, r.Name, a.Dir))
				for _, b := range written[filepath.Join(r.Path, a.Dir)] {
					if l.From <= b.base && b.base < l.To && !bytes.Contains(has, b.raw[crcPosition:]) {
						t.Errorf("%s counts on broker %d, whose result lacks the batch at offset %d of %s", a.ID, *r.Broker, b.base, a.Dir)
					}
				}
			}
		}
	}
}

// threeReplicas returns a folder in which brokers 1, 2 and 3 have the same recorded log directory.
func threeReplicas(t *testing.T, recording string) (dir string, brokers []string) {
	t.Helper()
	dir = t.TempDir()
	for id := 1; id <= 3; id++ {
		broker := filepath.Join(dir, fmt.Sprint("broker-", id))
		must(t, os.CopyFS(broker, os.DirFS(recording)))
		must(t, os.WriteFile(filepath.Join(broker, "meta.properties"), fmt.Appendf(nil, "version=0\nbroker.id=%d\n", id), 0o644))
		brokers = append(brokers, broker)
	}
	return dir, brokers
}

// flipOffset flips a bit in the base offset of a batch, which a follower copies from its leader unchanged.
func flipOffset(t *testing.T, b *rawBatch, bit int) {
	t.Helper()
	data, err := os.ReadFile(b.file)
	must(t, err)
	data[b.at+7-bit/8] ^= 1 << (bit % 8)
	must(t, os.WriteFile(b.file, data, 0o644))
}

// firstLog returns the batches of one partition of a broker.
func firstLog(t *testing.T, broker string) []*rawBatch {
	logs := rawLogs(t, broker)
	return logs[lists.SortedKeys(logs)[0]]
}

func TestRepairOfTheSameDamageOnSeveralReplicas(t *testing.T) {
	base := fixture.Unpack(t, "base")
	recordings := []string{"P1", "T1", "C1"}
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(8, 150)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 1))
			dir, brokers := threeReplicas(t, filepath.Join(base, recordings[random.IntN(len(recordings))]))
			written := rawLogs(t, dir)
			for _, broker := range brokers[random.IntN(2):] {
				same := rand.New(rand.NewPCG(seed, 2))
				if batches := firstLog(t, broker); seed%2 == 0 {
					flipOffset(t, batches[same.IntN(len(batches))], 8+same.IntN(24))
				} else {
					t.Log(logtest.Harm(t, same, broker, 1+same.IntN(3)))
				}
			}
			if p := plannedFor(t, dir, false); len(p.Actions) > 0 {
				out := confirmedInto(t, p)
				batchesKept(t, written, p, dir, out)
				holdersKeep(t, written, p, out)
			}
		})
	}
}

func TestAPlanMustNotCountOnAReplicaThatItCuts(t *testing.T) {
	dir, brokers := threeReplicas(t, filepath.Join(fixture.Unpack(t, "base"), "P1"))
	for _, broker := range brokers {
		flipOffset(t, lists.Last(firstLog(t, broker)), 12)
	}
	p := plannedFor(t, dir, false)
	var drops []*plan.Action
	for a := range lists.Pointers(p.Actions) {
		a.Confirmed = a.Confirm
		if len(a.Loses) > 0 {
			drops = append(drops, a)
		}
	}
	if len(drops) != 3 || len(drops[0].Loses[0].HeldBy) > 0 {
		t.Fatalf("the plan drops %+v", drops)
	}
	drops[0].Loses[0].HeldBy = []int32{2}
	options := Options{Out: filepath.Join(t.TempDir(), "OUT"), sys: quick{}}
	if _, err := Run(t.Context(), p, options); !refusedBy(err, "broker 2 keeps") {
		t.Errorf("the repair ends with %v", err)
	}
	if _, err := WritePatches(t.Context(), p, options); !refusedBy(err, "broker 2 keeps") {
		t.Errorf("writing the patches ends with %v", err)
	}
	drops[1].Confirmed = false
	if _, err := Run(t.Context(), p, options); err != nil {
		t.Errorf("broker 2 keeps its batch, but the repair ends with %v", err)
	}
}
