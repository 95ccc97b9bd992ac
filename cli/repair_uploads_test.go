package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestASegmentLostBeforeItsUploadIsRepairedBeforeTheStart(t *testing.T) {
	dir := fixture.Unpack(t, "topic-kinds/broker-1")
	first := glob(t, dir, "lagging-0", "*.log")[0]
	sure(0, os.Remove(first))
	if answer := runWith(t, []int{1}, "--json", dir); !strings.Contains(answer, `"kind":"plan"`) {
		t.Errorf("want a step that plans the repair:\n%s", answer)
	}
	runWith(t, []int{0, 1}, "repair", "--yes", "--confirm", "quarantine-segment", dir)
	requireContent(t, first, "")
}

func TestARebuildGoesOnWithAnEmptyListOfRemoteSegments(t *testing.T) {
	dir := fixture.Unpack(t, "tiered/stage2-clean/broker-3")
	for _, file := range glob(t, dir, "__remote_log_metadata-1", "0*") {
		put(file, "")
	}
	list := put(filepath.Join(t.TempDir(), "none.json"), "[]")
	answer := runWith(t, []int{0, 1}, "repair", "plan", "--json", "--rebuild-metadata", "--controller", "3", "--kafka", "4.3", dir,
		"--remote-segments", "tier-keep-0="+list, "--remote-segments", "tier-expire-0="+list)
	if !strings.Contains(answer, `"type":"repair-plan"`) {
		t.Errorf("want a plan:\n%s", answer)
	}
}
