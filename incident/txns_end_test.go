package incident_test

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
)

// lastSegment returns the name of the newest segment whose path has a text and for whose bytes holds is true.
func lastSegment(t *testing.T, tree fstest.MapFS, text string, holds func([]byte) bool) string {
	t.Helper()
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(tree))) {
		if strings.Contains(name, text) && strings.HasSuffix(name, ".log") && holds(tree[name].Data) {
			return name
		}
	}
	t.Fatalf("no segment of %s fits", text)
	return ""
}

// The transaction of tx-app-3 is open in this stage, and the coordinator knows it.
func TestTransactionHangsOnceItsIDHasExpired(t *testing.T) {
	for expired, want := range map[string]string{
		"tx-app-3": "2@108 hanging coordinator tx-app-3",
		"tx-app-9": "2@108 open tx-app-3",
	} {
		tree := fstest.MapFS{}
		part(t, tree, "transactions", "stage2-clean", "copy")
		name := lastSegment(t, tree, "/__transaction_state-", func(data []byte) bool { return bytes.Contains(data, []byte("tx-app-3")) })
		data := tree[name].Data
		var last []byte
		for rest := data; len(rest) > 0; rest = rest[12+binary.BigEndian.Uint32(rest[8:]):] {
			last = rest
		}
		tombstone := logtest.Batch{
			BaseOffset: int64(binary.BigEndian.Uint64(last)) + int64(binary.BigEndian.Uint32(last[23:])) + 1,
			Epoch:      int32(binary.BigEndian.Uint32(last[12:])),
			Records:    []logtest.Record{{Key: append([]byte{0, 0, 0, byte(len(expired))}, expired...)}},
		}
		tree[name] = &fstest.MapFile{Data: slices.Concat(data, tombstone.Encode()), ModTime: tree[name].ModTime}
		if got := said(judgeTransactions(t, rofs.FromFS(tree))["tx-orders-0"].Copies[0]); got != want {
			t.Errorf("after a tombstone for %s: %q, want %q", expired, got, want)
		}
	}
}

// The last batch of tx-orders-0 is a COMMIT marker. A ZooKeeper broker's disk does not show who else has the partition.
func TestMarkerInATornEndMayBeOnAnotherReplica(t *testing.T) {
	const markerBytes = 78
	for name, c := range map[string]struct {
		kept, zeros int
		hangs       bool
	}{
		"nothing shows a lost end": {hangs: true},
		"a part of the marker":     {kept: 40},
		"zeros in its place":       {zeros: markerBytes},
	} {
		tree := fstest.MapFS{}
		part(t, tree, "transactions", "stage1-killed/broker-2", "copy")
		maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool {
			return strings.Contains(name, "__cluster_metadata") || strings.HasSuffix(name, "replication-offset-checkpoint")
		})
		tree["copy/meta.properties"] = &fstest.MapFile{Data: []byte("version=0\nbroker.id=2\n")}
		segment := lastSegment(t, tree, "/tx-orders-0/", func([]byte) bool { return true })
		data := tree[segment].Data
		data = slices.Concat(data[:len(data)-markerBytes+c.kept], make([]byte, c.zeros))
		tree[segment] = &fstest.MapFile{Data: data, ModTime: tree[segment].ModTime}
		got := said(judgeTransactions(t, rofs.FromFS(tree))["tx-orders-0"].Copies[0])
		if !strings.Contains(got, "0@130") || strings.Contains(got, "0@130 hanging") != c.hangs {
			t.Errorf("%s: %q", name, got)
		}
	}
}
