package main

import (
	"os"
	"testing"

	"kafsck/internal/testing/historytest"
)

// Live clusters have shown these three faults in the release fcb7c1c9.
func TestLawsFindTheFaultsOfAnEarlierRelease(t *testing.T) {
	program := os.Getenv("KAFSCK_FCB7C1C9")
	if program == "" {
		t.Skip("KAFSCK_FCB7C1C9 must name the program of that commit; .ci/full histories-teeth builds it")
	}
	w := startWorker(t, program)
	for name, kind := range map[string]string{
		"shutdown-is-no-flush":          "silent/never-committed",
		"watermark-seen-by-prestart":    "silent/prestart-watermark",
		"crash-before-unclean-election": "silent/metadata",
	} {
		script, err := readLines("testdata/mended/" + name + ".txt")
		must(t, err)
		if !w.breaks(script, failure{Violation: historytest.Violation{Kind: kind}, shape: historytest.Complete}) {
			t.Errorf("%s: want the failure %s", name, kind)
		}
	}
}
