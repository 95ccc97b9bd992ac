package cli

import (
	"fmt"
	"path/filepath"
	"testing"

	"kafsck/incident/finding"
	"kafsck/internal/fixture"
)

// The evidence of a finding shows four examples. A repair must reach the files after them too.
func TestRepairReachesEveryFileOfAFinding(t *testing.T) {
	dir := fixture.Unpack(t, "base/B1")
	orphans := "0\n5\n"
	for i := range 5 {
		orphans += fmt.Sprintf("gone %d 7\n", i)
		write(t, filepath.Join(dir, "remote-log-index-cache", fmt.Sprintf("%d_Q2FzZXNSZW1vdGVTZWdtMQ.index", i)), "odd")
	}
	write(t, filepath.Join(dir, "log-start-offset-checkpoint"), orphans)
	write(t, filepath.Join(dir, "cleaner-offset-checkpoint"), orphans)
	count := func(dir string) (n int) {
		_, stdout, _ := kafsck("check", "--json", dir)
		for _, l := range lines(t, stdout) {
			if l["code"] == string(finding.CheckpointEntryOrphan) || l["code"] == string(finding.RemoteIndexCacheCorrupt) {
				n++
			}
		}
		return n
	}
	if n := count(dir); n != 2 {
		t.Fatalf("%d of the 2 findings before the repair", n)
	}

	plan, out := filepath.Join(t.TempDir(), "plan.json"), filepath.Join(t.TempDir(), "repaired")
	kafsck("repair", "plan", "--all", "--out", plan, dir)
	if code, stdout, stderr := kafsck("repair", "apply", plan, "--out", out); code != 0 {
		t.Fatalf("apply exits %d: %s%s", code, stdout, stderr)
	}
	if n := count(filepath.Join(out, "B1")); n != 0 {
		t.Errorf("%d findings are left after the repair", n)
	}
}
