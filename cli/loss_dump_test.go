package cli

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// The replicas of a compacted partition each hold other records of the fork, some in .deleted files.
func TestPrintedDumpShowsEveryLostRecord(t *testing.T) {
	root := t.TempDir()
	fixture.UnpackTo(t, "busy", root)
	dir := filepath.Join(root, "busy", "incident")
	offsets := func(args ...string) map[int64]bool {
		_, out, _ := kafsck(args...)
		found := map[int64]bool{}
		for text := range strings.Lines(out) {
			var line struct {
				Type   string
				Offset int64
			}
			if json.Unmarshal([]byte(text), &line) == nil && line.Type == "record" {
				found[line.Offset] = true
			}
		}
		return found
	}
	_, text, _ := kafsck("loss", "--partition", "state-0", dir)
	_, command, _ := strings.Cut(text, "To see the records: kafsck ")
	command, _, _ = strings.Cut(command, "\n")
	shown, lost := offsets(append(strings.Fields(command), "--json")...), offsets("export", "--lost", "--partition", "state-0", dir)
	if len(lost) != 471 {
		t.Fatalf("%d lost records, want 471", len(lost))
	}
	for offset := range lost {
		if !shown[offset] {
			t.Fatalf("kafsck %s does not show offset %d", command, offset)
		}
	}
}

func TestNoPrintedCommandReadsAPipeAgain(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	pipe := func(broker string) string {
		return pipeWith(t, contentOf(filepath.Join(stage, broker, "unclean-demo-0", firstSegment)))
	}
	_, out, _ := kafsck("loss", pipe("broker-1"), pipe("broker-2"))
	if !strings.Contains(out, "100 records") || strings.Contains(out, "kafsck dump") {
		t.Errorf("want the loss, and no command with a pipe:\n%s", out)
	}
}

func TestExplainKnowsTheKindsOfDifference(t *testing.T) {
	for _, word := range strings.Fields("behind leader-behind epoch-fork content-fork same-epoch-conflict missing-range damaged record-loss compaction unclean-election not-replicated damage crash") {
		if code, text := prose("explain", word); code != 0 || !strings.Contains(text, word) {
			t.Errorf("explain %s: exit %d: %s", word, code, text)
		}
	}
}
