package rofs

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestUncachedLeavesThePageCacheAlone(t *testing.T) {
	data, name := make([]byte, 3*directBytes+100), t.TempDir()+"/file"
	rand.Read(data)
	os.WriteFile(name, data, 0o644)
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	f.Sync()
	unix.Fadvise(int(f.Fd()), directBytes, 0, unix.FADV_DONTNEED)
	cached := func() uint64 {
		var stat unix.Cachestat_t
		unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &stat, 0)
		return stat.Cache
	}
	before, u := cached(), Uncached(&osFile{f: f})
	for _, r := range [][2]int{{5, 100}, {4095, len(data)}, {directBytes + 1, 2 * directBytes}, {len(data) - 1, 1}, {len(data), 1}} {
		got, want := make([]byte, r[1]), data[r[0]:min(r[0]+r[1], len(data))]
		if n, err := u.ReadAt(got, int64(r[0])); !bytes.Equal(got[:n], want) || (err == io.EOF) != (n < r[1]) {
			t.Errorf("%d bytes at %d: got %d, %v", r[1], r[0], n, err)
		}
	}
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETFL, unix.O_DIRECT); err == nil && cached() > before {
		t.Errorf("%d pages were cached, now %d", before, cached())
	}
}
