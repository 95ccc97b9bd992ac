package incident_test

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/files/rofs"
	"kafsck/internal/testing/logtest"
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
