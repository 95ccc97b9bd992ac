package apply

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// TestLargeSegmentKeepsItsIndexEntries cuts the torn end of a large active segment. Whatever the old indexes hold, the
// new ones must be those of Kafka's recovery.
func TestLargeSegmentKeepsItsIndexEntries(t *testing.T) {
	t.Parallel()
	var log []byte
	for i := range int64(3000) {
		b := logtest.Batch{BaseOffset: i, Records: logtest.Values(strings.Repeat("x", 3000))}
		b.Records[0].Timestamp = 1600000000000 + i
		log = append(log, b.Encode()...)
	}
	var index, timeIndex bytes.Buffer
	must(t, segment.WriteIndexes(t.Context(), bytes.NewReader(log), int64(len(log)), 0, segment.DefaultIndexInterval, &index, &timeIndex))
	want := map[string][]byte{".log": log, ".index": index.Bytes(), ".timeindex": timeIndex.Bytes()}
	for name, c := range map[string]struct {
		change func(index []byte) []byte // after the plan was made
		skips  bool
	}{
		"valid":               {func(b []byte) []byte { return b }, true},
		"a page was lost":     {func(b []byte) []byte { clear(b[4096:8192]); return b }, true},
		"no entry":            {func(b []byte) []byte { clear(b); return b }, false},
		"the last is wrong":   {func(b []byte) []byte { b[4095]++; clear(b[4096:]); return b }, false},
		"of a different file": {func(b []byte) []byte { copy(b, []byte{0, 0, 9, 0, 0, 0, 0, 9, 0, 0, 9, 1, 0, 0, 1, 0}); return b }, false},
	} {
		t.Run(name, func(t *testing.T) {
			home := logtest.Dir(t, "broker 1 clusterid=c ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch base=0 records=1 ; epochs 0:0 ; hw 3000 ; recovery 3000")
			const stem = "t-0/00000000000000000000"
			at := filepath.Join(home, "broker-1", stem)
			write := func(ext string, content []byte, size int) {
				must(t, os.WriteFile(at+ext, content, 0o644))
				must(t, os.Truncate(at+ext, int64(size)))
			}
			write(".log", slices.Concat(log, log[:100]), len(log)+100)
			write(".index", want[".index"], 10485760)
			write(".timeindex", want[".timeindex"], 10485756)
			must(t, os.WriteFile(filepath.Join(home, "broker-1/t-0/00000000000000003001.snapshot"), segment.AppendSnapshot(nil, nil), 0o644))
			p := plannedFor(t, home, true)
			write(".index", c.change(slices.Clone(want[".index"])), 10485760)
			done, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
			must(t, err)
			for ext, content := range want {
				if got, _ := os.ReadFile(at + ext); !bytes.Equal(got, content) {
					t.Errorf("the %s differs from that of a recovery", ext)
				}
			}
			if skips := len(done.Notes) > 0; skips != c.skips {
				t.Errorf("notes: %q", done.Notes)
			}
			if points, _ := os.ReadFile(filepath.Join(home, "broker-1/recovery-point-offset-checkpoint")); !bytes.HasSuffix(points, []byte("t 0 0\n")) {
				t.Errorf("the broker would not recover the segment: %q", points)
			}
			if !slices.ContainsFunc(done.Dropped, func(d plan.Dropped) bool { return d.File == stem+".index" && d.HoleBytes > 9<<20 }) {
				t.Errorf("holes count as set aside: %+v", done.Dropped)
			}
		})
	}
}

// TestLargeSegmentWithTransactions replaces a damaged batch near the end of a large active segment. The start of the
// segment must be read only if a .txnindex may change, and the result must list every aborted transaction.
func TestLargeSegmentWithTransactions(t *testing.T) {
	t.Parallel()
	const stem = "/t-0/00000000000000000000"
	first := segment.AbortedTxn{ProducerID: 1, FirstOffset: 0, LastOffset: 1, LastStableOffset: 2}
	second := segment.AbortedTxn{ProducerID: 2, FirstOffset: 102, LastOffset: 104, LastStableOffset: 105}
	encode := func(entries []segment.AbortedTxn) (index []byte) {
		for _, e := range entries {
			index = append(index, 0, 0)
			for _, field := range []int64{e.ProducerID, e.FirstOffset, e.LastOffset, e.LastStableOffset} {
				index = binary.BigEndian.AppendUint64(index, uint64(field))
			}
		}
		return index
	}
	for name, c := range map[string]struct {
		marker    string
		had, want []segment.AbortedTxn
		skips     bool
	}{
		"a commit follows":         {"commit", []segment.AbortedTxn{first}, []segment.AbortedTxn{first}, true},
		"an abort follows":         {"abort", []segment.AbortedTxn{first, second}, []segment.AbortedTxn{first, second}, false},
		"the index lacks an entry": {"commit", nil, []segment.AbortedTxn{first}, false},
	} {
		t.Run(name, func(t *testing.T) {
			replica := " clusterid=c ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch pid=1 txn ; marker pid=1 abort ; " + strings.Repeat("batch size=90000 ; ", 100) +
				"batch pid=2 txn ; batch ; marker pid=2 " + c.marker + " ; epochs 0:0 ; hw 105 ; recovery 105"
			home := logtest.Dir(t, "broker 1"+replica+" ; damage batch=103 field=crc flip=7\nbroker 2"+replica)
			log, err := os.ReadFile(filepath.Join(home, "broker-2"+stem+".log"))
			must(t, err)
			var index, timeIndex bytes.Buffer
			must(t, segment.WriteIndexes(t.Context(), bytes.NewReader(log), int64(len(log)), 0, segment.DefaultIndexInterval, &index, &timeIndex))
			for broker, entries := range map[string][]segment.AbortedTxn{"broker-1": c.had, "broker-2": c.want} {
				for ext, content := range map[string][]byte{".index": index.Bytes(), ".timeindex": timeIndex.Bytes(), ".txnindex": encode(entries)} {
					must(t, os.WriteFile(filepath.Join(home, broker+stem+ext), content, 0o644))
				}
			}
			done, err := Run(t.Context(), plannedFor(t, home, false), Options{InPlace: true, sys: quick{}})
			must(t, err)
			for ext, content := range map[string][]byte{".log": log, ".txnindex": encode(c.want)} {
				if got, _ := os.ReadFile(filepath.Join(home, "broker-1"+stem+ext)); !bytes.Equal(got, content) {
					t.Errorf("the %s differs from that of the intact replica", ext)
				}
			}
			if skips := len(done.Notes) > 0; skips != c.skips {
				t.Errorf("notes: %q", done.Notes)
			}
		})
	}
}
