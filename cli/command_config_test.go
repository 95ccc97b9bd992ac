package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestTheIncidentRemembersTheClientProperties(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "incident-1")
	root := fixture.Unpack(t, "unclean-election")
	kafsck("--keep", folder, "--running", "2,3", "--command-config", "client.properties", filepath.Join(root, "stage-b"))
	kafsck("export", "--lost", "--out", filepath.Join(folder, "lost.jsonl"), folder)
	kafsck("--keep", folder, filepath.Join(root, "stage-c"))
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
			if delays++; !strings.Contains(rest, `"kind":"undo-setting"`) {
				t.Errorf("%s:\n%s", stage, rest)
			}
		}
	}
	if delays == 0 {
		t.Error("no recording delays the deletions")
	}
}

func TestEveryPrintedCommandHasTheClientProperties(t *testing.T) {
	t.Parallel()
	bare := regexp.MustCompile(`HOST:9092(",")? ?(--[a-z.-]+|[a-z]+-[a-z]+|abort)`)
	for _, c := range []struct{ recording, stage, arguments string }{
		{"unclean-election", "stage-b", "predict catchup --all --throttle 1MiB"},
		{"unclean-three-replicas", "stage-a", "predict leader --full"},
		{"way-back", "separate/stopped", "usage --set retention.bytes=1 --at 2026-12-27T00:00Z --topic orders"},
		{"pipelines", "zero-pages", "txns --full"},
		{"unclean-election", "stage-b/broker-1", "--full"},
		{"way-back", "deleted/deleted", "repair plan --adopt orders"},
	} {
		found := 0
		for _, path := range glob(t, fixture.Unpack(t, c.recording), c.stage) {
			for _, format := range []string{"--json=false", "--json"} {
				_, out, _ := kafsck(append(strings.Fields(c.arguments), format, "--command-config", "client.properties", path)...)
				for _, match := range bare.FindAllStringSubmatch(strings.Join(strings.Fields(out), " "), -1) {
					if found++; match[2] != "--command-config" && match[2] != "--admin.config" {
						t.Errorf("%s: %q in:\n%s", c.arguments, match[0], out)
					}
				}
			}
		}
		if found == 0 {
			t.Errorf("%s prints no command", c.arguments)
		}
	}
}

func TestTheFolderKeepsTheSettingsOfADeletedTopic(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "incident-1")
	kafsck("--keep", folder, fixture.Unpack(t, "way-back/deleted/deleted"))
	text, err := os.ReadFile(filepath.Join(folder, "incident.json"))
	if !regexp.MustCompile(`"name": "orders",\s+"values": {[^}]*"retention.ms": "2592000000"`).Match(text) {
		t.Errorf("%s %v", text, err)
	}
}
