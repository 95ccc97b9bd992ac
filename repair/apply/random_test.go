package apply

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/plan"
)

// TestRepairOfRandomDamage damages recordings in up to five places at once. Whatever is planned for them
// must pass apply's verification, and no batch may come from nowhere or go nowhere.
//
// KAFSCK_REPAIR_KEEP names a folder for the inputs that failed.
func TestRepairOfRandomDamage(t *testing.T) {
	count := fixture.Size(12, 150)
	if testing.Short() {
		count = 11
	}
	base := fixture.Unpack(t, "base")
	recordings := []string{"P1", "R3", "T1", "C1", "C1t", "B1", "R3s"}
	// This seed cuts two segments of one log, and makes the high watermark above its end malformed.
	const shortLogWithTwoCuts = 845219
	// This one leaves an intact batch that begins inside the claimed length of an overwritten one.
	const batchInsideDamage = 80454
	// This one zeroes the batch after a duplicate.
	const zerosAfterDuplicate = 337217
	// This one makes the epochs malformed after a clean shutdown, and removes the index of a damaged segment.
	const damageWithoutIndex = 68435
	for _, seed := range append(sweep.Seeds(t, 1, count), shortLogWithTwoCuts, batchInsideDamage, zerosAfterDuplicate, damageWithoutIndex) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			name := recordings[random.IntN(len(recordings))]
			dir := filepath.Join(t.TempDir(), name)
			must(t, os.CopyFS(dir, os.DirFS(filepath.Join(base, name))))
			written := rawLogs(t, dir)
			t.Log(name, strings.Join(logtest.Harm(t, random, dir, 1+random.IntN(5)), "; "))
			defer func() {
				if home := os.Getenv("KAFSCK_REPAIR_KEEP"); home != "" && t.Failed() {
					must(t, os.CopyFS(filepath.Join(home, fmt.Sprint(seed)), os.DirFS(dir)))
				}
			}()
			p := plannedFor(t, dir, seed%3 == 0)
			if waiting := len(p.Unconfirmed()); waiting > 0 && waiting < len(p.Actions) {
				_, err := Run(t.Context(), p, Options{Out: filepath.Join(t.TempDir(), "OUT"), sys: quick{}})
				if err != nil && !refusedBy(err, "is confirmed") {
					t.Fatal("without a word:", err)
				}
			}
			if len(p.Actions) > 0 {
				out := confirmedInto(t, p)
				batchesKept(t, written, p, dir, out)
				holdersKeep(t, written, p, out)
			}
		})
	}
}

// plannedFor is the plan for a folder; all is repair.BuildOptions.All.
func plannedFor(t *testing.T, dir string, all bool) *plan.Plan {
	t.Helper()
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	must(t, err)
	defer c.Close()
	inc := incident.Open(c, incident.Options{Files: true, Tell: true, Compare: true, Transactions: true})
	p, err := repair.Build(t.Context(), inc, repair.BuildOptions{Kafsck: "test", All: all, Now: time.Unix(1700000000, 0)})
	must(t, err)
	return p
}

// confirmedInto confirms all actions of a plan, carries it out and returns the result's folder.
func confirmedInto(t *testing.T, p *plan.Plan) string {
	t.Helper()
	for i := range p.Actions {
		p.Actions[i].Confirmed = p.Actions[i].Confirm
	}
	out := filepath.Join(t.TempDir(), "OUT")
	_, err := Run(t.Context(), p, Options{Out: out, sys: quick{}})
	must(t, err)
	return out
}

// batchesKept holds a result against the damaged inputs, and against the batches that the brokers had written.
func batchesKept(t *testing.T, written map[string][]*rawBatch, p *plan.Plan, in, out string) {
	t.Helper()
	inputs, lost := logBytes(t, in), logBytes(t, filepath.Join(out, lostFound))
	for _, list := range rawLogs(t, out) {
		for _, b := range list {
			if !bytes.Contains(inputs, b.raw) {
				t.Errorf("%s: the batch at offset %d is in no input", b.file, b.base)
			}
		}
	}
	for _, x := range p.Promises {
		root := p.Roots[x.Root]
		dir := filepath.Join(root.Path, x.Dir)
		had, has := logBytes(t, dir), logBytes(t, filepath.Join(out, root.Name, x.Dir))
		for _, b := range written[dir] {
			if !bytes.Contains(had, b.raw) || bytes.Contains(has, b.raw) {
				continue
			}
			told := slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Root == x.Root && a.Dir == x.Dir && a.Confirm })
			if kept := bytes.Contains(lost, b.raw); !kept || !told {
				t.Errorf("%s: the whole batch at offset %d goes; in lost+found: %v, only if confirmed: %v", x.Dir, b.base, kept, told)
			}
		}
	}
}

// logBytes are all logs below a folder and all pieces of logs, one behind the other.
func logBytes(t *testing.T, dir string) (all []byte) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.Contains(d.Name(), ".log") {
			return err
		}
		b, err := os.ReadFile(name)
		all = append(all, b...)
		return err
	})
	if !os.IsNotExist(err) {
		must(t, err)
	}
	return all
}
