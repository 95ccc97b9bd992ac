package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// A crash leaves the indexes of the active segment untrimmed, so they are rebuilt together with a damaged older one.
func TestPrestartRebuildsIndexesBesideAnUnwrittenEnd(t *testing.T) {
	zeros := strings.Repeat("\x00", 1200)
	for _, end := range []string{"preallocated", "torn"} {
		dir := fixture.Unpack(t, "topic-kinds/broker-1")
		if err := os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")); err != nil {
			t.Fatal(err)
		}
		active := filepath.Join(dir, "preallocated-0", "00000000000000000195")
		log := contentOf(active + ".log")
		if end == "torn" {
			log += log[:7] + "\xc8" + log[8:100] // the beginning of a batch at offset 200
		} else {
			log += zeros
		}
		put(active+".log", log)
		put(active+".index", zeros)
		put(active+".timeindex", zeros)
		oldest := glob(t, dir, "preallocated-0", "*.timeindex")[0]
		want := contentOf(oldest)
		put(oldest, zeros[:len(want)])

		runWith(t, succeeds, "prestart", "--repair", dir)
		requireContent(t, oldest, want)
		requireContent(t, active+".log", log)
	}
}

func TestPrestartRebuildsAnIndexBeforeItsUpload(t *testing.T) {
	dir := fixture.Unpack(t, "topic-kinds/broker-1")
	tiered := glob(t, dir, "lagging-0", "*.index")[0]
	plain := glob(t, dir, "preallocated-0", "*.index")[0]
	shortened := contentOf(tiered)[:9]
	put(tiered, shortened)
	put(plain, shortened)

	runWith(t, succeeds, "prestart", "--repair", dir)
	if size := len(contentOf(tiered)); size%8 != 0 {
		t.Errorf("the index of the tiered log has %d bytes, want entire entries", size)
	}
	requireContent(t, plain, shortened)
}
