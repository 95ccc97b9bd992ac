package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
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
