package apply

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/repair/plan"
	"kafsck/repair/salvage"
)

// aTopic begins a partition of a broker in the language of logtest.
const aTopic = " clusterid=c ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0\n"

// salvagedOne is what a salvage makes of the only partition of a folder.
func salvagedOne(t *testing.T, dir string) *plan.SalvagedPartition {
	t.Helper()
	p, _ := salvaged(t, dir, salvage.SalvageOptions{})
	return &p.Salvaged.Partitions[0]
}

// TestDeletedKey: broker 1 has cleaned a key away, and its tombstone; broker 2 has both. Damage beside the
// old value must not bring it back in silence.
func TestDeletedKey(t *testing.T) {
	const uncleaned = "broker 2" + aTopic + "batch ; batch key=gone ; batch ; batch ; batch key=gone value=null ; batch ; segment 6 ; batch ; epochs 0:0\n"
	for harm, comesBack := range map[string]bool{
		"batch base=2 ; damage batch=1 field=payload flip=60": false, // its header says which batch it was
		"raw zeros=72": true,
	} {
		dir := logtest.Dir(t, "broker 1"+aTopic+"batch ; "+harm+" ; batch base=3 ; batch base=5 ; segment 6 ; batch ; epochs 0:0 ; cleaner 6\n"+uncleaned)
		records := map[bool]int64{false: 5, true: 6}[comesBack]
		p := plannedFor(t, dir, false)
		if a := p.Actions[0]; a.Kind != plan.TakeRange || a.Confirm != comesBack || strings.Contains(a.Why, "1 deleted key comes back") != comesBack || *p.Promises[0].Records != records {
			t.Errorf("%s: %s, confirm %v, %d records: %s", harm, a.Kind, a.Confirm, *p.Promises[0].Records, a.Why)
		}
		line, err := os.ReadFile(filepath.Join(confirmedInto(t, p), "broker-1", "cleaner-offset-checkpoint"))
		if must(t, err); strings.Contains(string(line), "t 0 0") != comesBack {
			t.Errorf("%s: the cleaner stands at %q", harm, line)
		}
		if s := salvagedOne(t, dir); s.Revives != comesBack || *s.Records != records {
			t.Errorf("%s: salvage revives %v, %d records", harm, s.Revives, *s.Records)
		}
	}
}

// TestSalvageTakesMarkers: a marker that is gone from a compacted log without a trace comes from another copy.
func TestSalvageTakesMarkers(t *testing.T) {
	dir := fixture.Unpack(t, "base/C1t")
	must(t, os.Truncate(filepath.Join(dir, "b1", "kvt-0", logtest.LogName(100)), 1402)) // the COMMIT at offset 150
	if s := salvagedOne(t, dir); s.Batches != 25 {
		t.Errorf("%d batches of the 25 that were recorded", s.Batches)
	}
}

// TestOverwritten: what zeros, or bytes from elsewhere, stand in the place of is named by plan and salvage,
// and nothing else.
func TestOverwritten(t *testing.T) {
	for _, c := range []struct {
		dir     string
		segment int64
		harm    func(b []byte)
		want    string
	}{
		{"P1/orders-0", 0, func(b []byte) { clear(b[5*2301 : 6*2301]) }, "50-60"},
		{"P1/orders-0", 0, func(b []byte) { clear(b) }, "0-100"},
		{"P1/orders-0", 100, func(b []byte) { clear(b) }, "100-200"},
		{"C1/b1/kv-0", 230, func(b []byte) { clear(b[4*420 : 5*420]) }, "250-255"},
		{"P1s/orders-0", 200, func(b []byte) { copy(b[4096:8192], b[20480:]) }, "214-229"},
	} {
		dir := filepath.Join(fixture.Unpack(t, "base"), c.dir)
		name := filepath.Join(dir, logtest.LogName(c.segment))
		b, err := os.ReadFile(name)
		must(t, err)
		c.harm(b)
		must(t, os.WriteFile(name, b, 0o644))
		p := plannedFor(t, filepath.Dir(dir), false)
		confirmedInto(t, p)
		var loses, gaps string
		for _, l := range p.Actions[0].Loses {
			loses += fmt.Sprint(l.From, "-", l.To)
			if strings.Contains(l.Note, "the CRC is valid") {
				t.Errorf("%s: of overwritten bytes the plan says %q", c.dir, l.Note)
			}
		}
		for _, g := range salvagedOne(t, filepath.Dir(dir)).Gaps {
			gaps += fmt.Sprint(g.From, "-", g.To)
		}
		if loses != c.want || gaps != c.want {
			t.Errorf("%s: the plan loses %q, the salvage lacks %q, want %s", c.dir, loses, gaps, c.want)
		}
	}
}

// TestLostLogStart: deleted records stay deleted where the epoch file and another replica agree on the log start.
func TestLostLogStart(t *testing.T) {
	const log = aTopic + "batch records=10 ; batch records=10\n"
	for other, want := range map[string]int64{"epochs 0:15 ; logstart 15": 15, "epochs 0:15 ; logstart 3": 15, "epochs 0:3 ; logstart 3": 0} {
		dir := logtest.Dir(t, "broker 1"+log+"epochs 0:15\nbroker 2"+log+other)
		must(t, os.WriteFile(filepath.Join(dir, "broker-1", logStartFile), make([]byte, 17), 0o644))
		b, err := os.ReadFile(filepath.Join(confirmedInto(t, plannedFor(t, dir, false)), "broker-1", logStartFile))
		must(t, err)
		if got := salvagedOne(t, dir).LogStartOffset; got != want || strings.Contains(string(b), "t 0 15") != (want == 15) {
			t.Errorf("%s: salvaged from %d on, repaired to %q", other, got, b)
		}
	}
}

// TestSalvageForReplicas: no partition is put where the metadata give it to other brokers.
func TestSalvageForReplicas(t *testing.T) {
	dir := fixture.Unpack(t, "reassigned-dirs/stage-a")
	p, _ := salvaged(t, dir, salvage.SalvageOptions{})
	for _, s := range p.Salvaged.Partitions {
		if s.Partition == "rd-dropped-0" { // a deleted topic
			continue
		}
		id := *p.Roots[s.Root].Broker
		if found, _ := filepath.Glob(filepath.Join(dir, fmt.Sprint("broker-", id), "*", s.Dir)); len(found) == 0 {
			t.Errorf("%s is for broker %d, which has no replica of it", s.Partition, id)
		}
	}
}

// TestForkInTheHole: broker 2 ends with records of the old leader just where broker 1 is damaged. No comparison
// sees that fork, and they must be neither taken nor called held.
func TestForkInTheHole(t *testing.T) {
	for _, harm := range []string{"batch epoch=1 ; damage batch=1 field=payload flip=60", "raw zeros=72"} {
		p := plannedFor(t, logtest.Dir(t, "broker 1"+aTopic+"batch ; "+harm+" ; batch base=2 epoch=1 ; batch ; epochs 0:0 1:1 ; cleaner 0\n"+
			"broker 2"+aTopic+"batch ; batch value=xx ; epochs 0:0"), false)
		if a := p.Actions[0]; a.Kind != plan.Quarantine || len(a.Loses) != 1 || len(a.Loses[0].HeldBy) > 0 {
			t.Errorf("%s: %s, loses %+v", harm, a.Kind, a.Loses)
		}
	}
}

// TestTombstoneInTheHole: broker 2 has cleaned a key and its tombstone away; broker 1 still has the key, and
// zeros for the tombstone. Its repair needs a word, and broker 2 must not get the key.
func TestTombstoneInTheHole(t *testing.T) {
	const rest = "batch base=5 ; segment 6 ; batch ; epochs 0:0 ; cleaner 6\n"
	dir := logtest.Dir(t, "broker 1"+aTopic+"batch ; batch key=gone ; batch ; raw zeros=144 ; "+rest+"broker 2"+aTopic+"batch ; batch base=2 ; batch ; "+rest)
	p := plannedFor(t, dir, false)
	for i, a := range p.Actions {
		if (a.Kind == plan.TakeRange) != (i == 0) || a.Confirm != (i == 0) {
			t.Errorf("%s on %s, confirm %v", a.Kind, p.Roots[a.Root].Name, a.Confirm)
		}
	}
	if len(p.Actions) == 0 || !salvagedOne(t, dir).Revives {
		t.Error("not told")
	}
}

// TestOldMessageAstray: one flipped offset of format 1 costs that message, not those behind it.
func TestOldMessageAstray(t *testing.T) {
	p := plannedFor(t, logtest.Dir(t, "broker 1"+aTopic+"message magic=1 count=20 ; damage batch=5 field=baseoffset flip=9"), false)
	confirmedInto(t, p)
	if l := p.Actions[0].Loses; len(l) != 1 || l[0].From != 5 || l[0].To != 6 {
		t.Errorf("loses %+v", l)
	}
}

// TestSalvageGapInCompactedLog: a hole is not the cleaner's if an index names batches in it, and an empty
// replica does not show that it is.
func TestSalvageGapInCompactedLog(t *testing.T) {
	t.Parallel()
	recording := os.DirFS(fixture.Unpack(t, "base/C1"))
	cutAt := func(size int64) func(string) error { return func(name string) error { return os.Truncate(name, size) } }
	for name, c := range map[string]struct {
		harm          map[string]func(string) error // by glob
		batches, gaps int
	}{
		"sound":                  {nil, 32, 0},
		"segment gone":           {map[string]func(string) error{"b?/kv-0/*115.log": os.Remove}, 17, 1},
		"segment emptied":        {map[string]func(string) error{"b?/kv-0/*115.log": cutAt(0)}, 17, 1},
		"cut between batches":    {map[string]func(string) error{"b?/kv-0/*115.log": cutAt(609)}, 22, 1},
		"another copy has it":    {map[string]func(string) error{"b[12]/kv-0/*115.log": cutAt(213)}, 32, 0},
		"torn, the others empty": {map[string]func(string) error{"b1/kv-0/*115.log": cutAt(700), "b[23]/kv-0/0*": cutAt(0)}, 22, 1},
	} {
		dir := t.TempDir()
		must(t, os.CopyFS(dir, recording))
		for glob, harm := range c.harm {
			files, err := filepath.Glob(filepath.Join(dir, glob))
			must(t, err)
			for _, f := range files {
				must(t, harm(f))
			}
		}
		if s := salvagedOne(t, dir); int(s.Batches) != c.batches || len(s.Gaps) != c.gaps {
			t.Errorf("%s: %d batches\n%s", name, s.Batches, tellSalvage(s))
		}
	}
}

// TestDamagedDonorsOfACompactedLog replays damage in which donors lack a batch or have it at a wrong offset.
func TestDamagedDonorsOfACompactedLog(t *testing.T) {
	recording := fixture.Unpack(t, "base/C1")
	var written []byte
	for _, broker := range []string{"b1", "b2", "b3"} {
		written = append(written, logBytes(t, filepath.Join(recording, broker))...)
	}
	for seed, batches := range map[uint64]int64{700208: 31, 700431: 31, 701477: 0} {
		dir, random := t.TempDir(), rand.New(rand.NewPCG(seed, 0))
		must(t, os.CopyFS(dir, os.DirFS(recording)))
		random.Uint64() // the first draw chose the recording
		logtest.Harm(t, random, dir, 1+random.IntN(10))
		p, out := salvaged(t, dir, salvage.SalvageOptions{})
		if batches == 0 { // a case for repair
			out = filepath.Join(confirmedInto(t, plannedFor(t, dir, false)), "b2")
		} else if got := p.Salvaged.Partitions[0].Batches; got != batches {
			t.Errorf("seed %d: %d batches, want %d", seed, got, batches)
		}
		for _, list := range rawLogs(t, out) {
			for _, b := range list {
				if !bytes.Contains(written, b.raw) {
					t.Errorf("seed %d: no broker wrote the batch at offset %d", seed, b.base)
				}
			}
		}
	}
}
