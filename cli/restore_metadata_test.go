package cli

import (
	"fmt"
	"path/filepath"
	"testing"

	"kafsck/internal/exit"
)

// restore plans and applies a restore in place. Afterwards every node starts and keeps its partitions.
func (s scene) restore(actions int) {
	s.Helper()
	plan := filepath.Join(s.TempDir(), "plan.json")
	s.expect("repair plan --out "+plan, 1, fmt.Sprintf("^PLAN %d action", actions), "restore-metadata.*needs --confirm")
	code, text := prose("repair", "apply", plan, "--confirm", "restore-metadata", "--in-place")
	if code > exit.Findings {
		s.Fatalf("exit code %d: %s", code, text)
	}
	s.remove("*.kafsck-*")
	s.expect("predict start", 0, "!stray")
}

func TestRestoreMetadata(t *testing.T) {
	t.Parallel()
	const threeVoters = "unclean-election/stage-c"
	runScene(t, "only voter wiped", threeBrokers, func(s scene) {
		s.remove("broker-9/" + metadataLog)
		s.restore(1)
	})
	runScene(t, "only voter damaged", threeBrokers, func(s scene) {
		s.change("broker-9/"+metadataLog+segmentZero, corruptBatch(3))
		s.restore(1)
	})
	runScene(t, "two of three", threeVoters, func(s scene) {
		s.remove("broker-[12]/" + metadataLog + "*")
		s.restore(2)
	})
	runScene(t, "newest snapshot damaged", "kraft-nodes/dynamic", func(s scene) {
		s.change("broker-1/"+metadataLog+"00000000000000000064-0000000002.checkpoint", corruptBatch(1))
		s.expect("repair plan", 1, "damaged snapshots are removed", "!are missing")
		s.restore(1)
	})
	runScene(t, "healthy majority", threeVoters, func(s scene) {
		s.remove("broker-1/" + metadataLog + "*")
		s.expect("repair plan", 1, "^NO REPAIR")
	})
	runScene(t, "another cluster id", threeBrokers, func(s scene) {
		s.change("broker-9/"+metadataLog+segmentZero, corruptBatch(3))
		s.replace("broker-9/meta.properties", "cluster.id=.*", "cluster.id=b3RoZXItaWQtMDAwMDAwMQ")
		s.expect("repair plan", 1, "^NO REPAIR")
	})
	runScene(t, "no copy anywhere", singleNode, func(s scene) {
		s.remove(metadataLog + "*.log")
		s.expect("repair plan", 1, "^NO REPAIR", "no intact copy", "before you start any node", "--rebuild-metadata")
	})
}
