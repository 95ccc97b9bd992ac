package incident_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/segment"
)

// quickSegment is the number of offsets in a segment of divergedCluster.
const quickSegment = 1000

func quickFile(broker int, base int64, extension string) string {
	return fmt.Sprintf("broker-%d/t-0/%020d.%s", broker, base, extension)
}

// divergedCluster has two brokers that crashed and that share the offsets [0, common). Broker 1 then has 50
// more records in epoch 0, and broker 2 has 30 in epoch 1.
func divergedCluster(t *testing.T, common int64) fstest.MapFS {
	t.Helper()
	tree := logtest.FS(t, fmt.Sprintf(`broker 1 ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; epochs 0:0 ; hw %d ; recovery 0
broker 2 ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; epochs 0:0 1:%d ; hw %d ; recovery 0`, common+50, common, common+30))
	for base := int64(0); base < common; base += quickSegment {
		shared := batchesOf(base, min(base+quickSegment, common), 0, nil)
		for i, tail := range [][]byte{batchesOf(common, common+50, 0, nil), batchesOf(common, common+30, 1, nil)} {
			log := bytes.Clone(shared)
			if base+quickSegment >= common {
				log = append(log, tail...)
			}
			var index, timeIndex bytes.Buffer
			if err := segment.WriteIndexes(t.Context(), bytes.NewReader(log), int64(len(log)), base, segment.DefaultIndexInterval, &index, &timeIndex); err != nil {
				t.Fatal(err)
			}
			for extension, data := range map[string][]byte{"log": log, "index": index.Bytes(), "timeindex": timeIndex.Bytes()} {
				tree[quickFile(i+1, base, extension)] = &fstest.MapFile{Data: data}
			}
		}
	}
	return tree
}

func TestQuickReadsLittleOfALongHistory(t *testing.T) {
	var read [2]atomic.Int64
	for i, common := range []int64{3500, 20500} {
		fsys := rofstest.Fault(rofs.FromFS(divergedCluster(t, common)), func(_, _ string, _, length int64) error {
			read[i].Add(length)
			return nil
		})
		p := judgedWithPredictions(t, fsys, replica.DefaultProbeBytes)[0]
		if len(p.Losses) != 1 || *p.Losses[0].From != common || *p.Losses[0].Records != 50 {
			t.Errorf("losses: %+v", p.Losses)
		}
		for _, c := range p.Copies {
			if l := c.Log; l.BytesVerified+l.UnreadBytes() != l.Bytes || l.BytesVerified > 32<<10 {
				t.Errorf("%d bytes, of which %d are verified and %d unread", l.Bytes, l.BytesVerified, l.UnreadBytes())
			}
		}
	}
	// The history has grown by 9 MB. Only the probes at the ends of the 34 new segments may add to the reading.
	if short, long := read[0].Load(), read[1].Load(); long-short > 34*32<<10 {
		t.Errorf("read %d bytes of the short history and %d of the long one", short, long)
	}
}

// None of these faults is at the end of a log or at the epoch change. The probes must notice them all.
func TestQuickReadsMoreWhereAProbeDisagrees(t *testing.T) {
	cut := func(name string, bytes int) func(fstest.MapFS) {
		return func(tree fstest.MapFS) { tree[name].Data = tree[name].Data[:len(tree[name].Data)-bytes] }
	}
	batchSize := len(batchesOf(0, 1, 0, nil))
	for name, fault := range map[string]func(fstest.MapFS){
		"no epoch file": func(tree fstest.MapFS) { delete(tree, "broker-2/t-0/leader-epoch-checkpoint") },
		"wrong epoch file": func(tree fstest.MapFS) {
			tree["broker-2/t-0/leader-epoch-checkpoint"].Data = []byte("0\n2\n0 0\n1 100\n")
		},
		"no index": func(tree fstest.MapFS) { delete(tree, quickFile(2, 1000, "index")) },
		"index of another segment": func(tree fstest.MapFS) {
			tree[quickFile(2, 1000, "index")].Data = []byte("\x00\x00\x00\x09\x00\x00\x00\x09")
		},
		"segment deleted": func(tree fstest.MapFS) {
			for _, extension := range []string{"log", "index", "timeindex"} {
				delete(tree, quickFile(2, 1000, extension))
			}
		},
		"segment lacks its last batches": cut(quickFile(2, 1000, "log"), 3*batchSize),
		"segment ends inside a batch":    cut(quickFile(2, 1000, "log"), 7),
		"other records in the same epoch": func(tree fstest.MapFS) {
			other := batchesOf(1200, 2000, 0, func(_ *logtest.Batch, r *logtest.Record) bool { r.Value[0] = 1; return true })
			copy(tree[quickFile(2, 1000, "log")].Data[200*batchSize:], other)
		},
	} {
		tree := divergedCluster(t, 3500)
		fault(tree)
		compareQuick(t, name, rofs.FromFS(tree), replica.DefaultProbeBytes, false)
	}
}

// The search for retries of the records lost at offset 1200 reads on into a range that the quick read skipped.
func TestQuickStartsOverWhenAJudgeReadsDamage(t *testing.T) {
	tree, batchSize := divergedCluster(t, 3500), len(batchesOf(0, 1, 0, nil))
	for broker := 1; broker <= 2; broker++ {
		other := batchesOf(1200, 2000, 0, func(b *logtest.Batch, r *logtest.Record) bool {
			b.Producer, r.Value[0] = &logtest.Producer{ID: int64(broker), Sequence: int32(b.BaseOffset - 1200)}, byte(broker)
			return true
		})
		copy(tree[quickFile(broker, 1000, "log")].Data[200*batchSize:], other)
	}
	if skipped := compareQuick(t, "intact", rofs.FromFS(tree), replica.DefaultProbeBytes, false); skipped == 0 {
		t.Fatal("nothing was skipped")
	}
	tree[quickFile(2, 2000, "log")].Data[700*batchSize+100] ^= 1
	p := judgedWithPredictions(t, rofs.FromFS(tree), replica.DefaultProbeBytes)[0]
	if l := p.Copies[1].Log; len(l.Unread) > 0 || l.Anomalies.Counts[anomaly.BadChecksum] != 1 {
		t.Errorf("unread %v, anomalies %v", l.Unread, l.Anomalies.Counts)
	}
	if !slices.ContainsFunc(p.Errors, func(e logdir.PathError) bool { return e.Path == p.Name }) {
		t.Error("the predicted starts have not seen the damage, which must be an error")
	}
}

// A power cut leaves zeros at the end of a log, and an index that points into them.
func TestQuickStaysQuickAfterAPowerCut(t *testing.T) {
	tree := divergedCluster(t, 3500)
	log, index := tree[quickFile(1, 3000, "log")], tree[quickFile(1, 3000, "index")]
	clear(log.Data[len(log.Data)-200*len(batchesOf(0, 1, 0, nil)):])
	index.Data = append(index.Data, make([]byte, 2<<20)...)
	if skipped := compareQuick(t, "power cut", rofs.FromFS(tree), replica.DefaultProbeBytes, false); skipped < 1500<<10 {
		t.Errorf("only %d bytes were skipped", skipped)
	}
}

func TestFullRunTakesNoQuickLossBack(t *testing.T) {
	rounds, tree := uint64(4), divergedCluster(t, 2300)
	if fixture.Exhaustive() {
		rounds = 300
	}
	for seed := range rounds {
		dir := t.TempDir()
		if err := os.CopyFS(dir, tree); err != nil {
			t.Fatal(err)
		}
		harm := logtest.Harm(t, rand.New(rand.NewPCG(seed, 1)), fmt.Sprintf("%s/broker-%d/t-0", dir, 1+seed%2), 1+int(seed%3))
		fsys := rofs.FromFS(os.DirFS(dir))
		full, quick := judgedWithPredictions(t, fsys, 0), judgedWithPredictions(t, fsys, replica.DefaultProbeBytes)
		for i := range quick {
			if l := lossTakenBack(full[i], quick[i]); l != "" {
				t.Errorf("seed %d (%s): the full run takes back the loss of %s", seed, strings.Join(harm, "; "), l)
			}
		}
		os.RemoveAll(dir)
	}
}
