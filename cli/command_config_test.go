package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestTheIncidentRemembersTheClientProperties(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "incident-1")
	kafsck("--keep", folder, "--running", "2,3", "--command-config", "client.properties", filepath.Join(fixture.Unpack(t, "unclean-election"), "stage-b"))
	kafsck("export", "--lost", "--out", filepath.Join(folder, "lost.jsonl"), folder)
	if _, out, errs := kafsck(folder); !strings.Contains(out, "--bootstrap-server HOST:9092 --command-config client.properties --execute") {
		t.Error(out, errs)
	}
}

func TestTheDelayOfDeletionsIsUndone(t *testing.T) {
	t.Parallel()
	delays := 0
	for _, stage := range glob(t, fixture.Unpack(t, "deleted"), "*") {
		_, out, _ := kafsck("--json", stage)
		if _, rest, found := strings.Cut(out, "--add-config log.segment.delete.delay.ms"); found {
			if delays++; !strings.Contains(rest, "--delete-config log.segment.delete.delay.ms") {
				t.Errorf("%s:\n%s", stage, rest)
			}
		}
	}
	if delays == 0 {
		t.Error("no recording delays the deletions")
	}
}
