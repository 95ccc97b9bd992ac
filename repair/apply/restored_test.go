package apply

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/repair/plan"
)

// TestLogIsRestored: where all that a broker wrote is still somewhere, the repair needs no word, and its log
// is the recorded one again, byte for byte.
func TestLogIsRestored(t *testing.T) {
	turn := func(i int) func([][]byte) [][]byte {
		return func(b [][]byte) [][]byte { b[i], b[i+1] = b[i+1], b[i]; return b }
	}
	base := fixture.Unpack(t, "base")
	for _, c := range []struct {
		name, dir string
		segment   int
		harm      func(batches [][]byte) [][]byte // nil batches: the file is gone
		kind      plan.Kind
	}{
		{"neighbours changed places", "P1/orders-0", 100, turn(2), plan.Reorder},
		{"where an epoch begins", "P1/orders-0", 100, turn(5), plan.Reorder},
		{"at the log end", "P1/orders-0", 200, turn(8), plan.Reorder},
		{"two pairs", "P1/orders-0", 0, func(b [][]byte) [][]byte { return turn(3)(turn(1)(b)) }, plan.Reorder},
		{"markers of a compacted log", "C1t/b1/kvt-0", 0, turn(0), plan.Reorder},
		{"a batch is missing", "R3/b2/orders-0", 100, func(b [][]byte) [][]byte { return slices.Delete(b, 4, 5) }, plan.TakeRange},
		{"the first of a segment", "R3/b2/orders-0", 200, func(b [][]byte) [][]byte { return b[1:] }, plan.TakeRange},
		{"a compacted segment is gone", "C1t/b2/kvt-0", 49, func([][]byte) [][]byte { return nil }, plan.TakeRange},
		{"its last marker is gone", "C1t/b2/kvt-0", 100, func(b [][]byte) [][]byte { return b[:len(b)-1] }, plan.TakeRange},
		{"an offset too high between holes", "C1t/b3/kvt-0", 0, func(b [][]byte) [][]byte { b[1][5] ^= 32; return b }, plan.TakeRange},
		{"the first segment is emptied", "R3/b2/orders-0", 0, func(b [][]byte) [][]byte { return b[:0] }, plan.TakeRange},
		{"the epoch of the last batch", "R3/b2/orders-0", 200, func(b [][]byte) [][]byte { b[9][13] ^= 4; return b }, plan.TakeRange},
		{"only the offsets changed places", "R3/b2/orders-0", 0, func(b [][]byte) [][]byte { b[2][7], b[3][7] = b[3][7], b[2][7]; return b }, plan.TakeRange},
		{"a write reached the wrong place", "R3s/b2/orders-0", 200, func(b [][]byte) [][]byte { copy(b[14:29], b[72:]); return b }, plan.TakeRange},
		{"the cleaner's holes stay", "C1/b1/kv-0", 230, func(b [][]byte) [][]byte { return append(b, make([]byte, 99)) }, plan.CutTail},
	} {
		t.Run(c.name, func(t *testing.T) {
			recording, _, _ := strings.Cut(c.dir, "/")
			home := t.TempDir()
			must(t, os.CopyFS(filepath.Join(home, recording), os.DirFS(filepath.Join(base, recording))))
			name := filepath.Join(home, c.dir, fmt.Sprintf("%020d.log", c.segment))
			content, err := os.ReadFile(name)
			must(t, err)
			must(t, os.Remove(name))
			if batches := c.harm(split(content)); batches != nil {
				must(t, os.WriteFile(name, slices.Concat(batches...), 0o644))
			}
			p := plannedFor(t, filepath.Join(home, recording), false)
			if len(p.Actions) == 0 || p.Actions[0].Kind != c.kind || len(p.Unconfirmed()) > 0 {
				t.Fatalf("want %s without a word: %+v", c.kind, p.Actions)
			}
			got := logBytes(t, filepath.Join(confirmedInto(t, p), p.Roots[p.Actions[0].Root].Name, p.Actions[0].Dir))
			if !bytes.Equal(got, logBytes(t, filepath.Join(base, c.dir))) {
				t.Error("the log is not the recorded one")
			}
		})
	}
}

// TestHighEpochGoes: a repair must not have the next start obey a flipped leader epoch. The epochs are
// those of the recording's own checkpoint.
func TestHighEpochGoes(t *testing.T) {
	for _, segment := range []int{100, 200} {
		dir := fixture.Unpack(t, "base/P1")
		flip(t, filepath.Join(dir, "orders-0", fmt.Sprintf("%020d.log", segment)), 2301+13)
		flip(t, filepath.Join(dir, "orders-0", "00000000000000000000.log"), 5000)
		p := plannedFor(t, dir, false)
		confirmedInto(t, p)
		if x := p.Promises[0]; fmt.Sprint(x.Epochs) != "[[0 0] [2 80] [3 150] [5 240]]" || *x.Records != 280 {
			t.Errorf("segment %d: %v, %d records", segment, x.Epochs, *x.Records)
		}
	}
}

// TestLongOverlap: a batch that differs is a loss, however many equal ones stand before it.
func TestLongOverlap(t *testing.T) {
	run := "batch base=0 records=1 value=a\n" + strings.Repeat("batch records=1 value=a\n", 99)
	for value, want := range map[string]string{"a": "", "b": "100-101"} {
		p := plannedFor(t, logtest.Dir(t, "broker 1 clusterid=c ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0\n"+
			run+"batch records=1 value=a\n"+run+"batch records=1 value="+value+"\nbatch records=1\nbatch records=1\n"), false)
		got := ""
		for _, l := range p.Actions[0].Loses {
			got += fmt.Sprint(l.From, "-", l.To)
		}
		if got != want {
			t.Errorf("loses %q, want %q", got, want)
		}
	}
}
