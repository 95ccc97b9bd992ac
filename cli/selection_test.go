package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// The segment ends inside a transaction, whose marker is in the next one.
func TestDumpGrepAndExportSelectTheSameRecords(t *testing.T) {
	const name = "00000000000000000017.log"
	logDir := filepath.Join(fixture.Unpack(t, "transactions/stage1-killed"), "broker-2")
	named := filepath.Join(logDir, "tx-orders-0", name)
	content, err := os.ReadFile(named)
	if err != nil {
		t.Fatal(err)
	}
	loose := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(loose, content, 0o600); err != nil {
		t.Fatal(err)
	}
	selectors := [][]string{{"--committed"}, {"--committed", "--last", "3"}, {"--committed", "--first", "1"}, {"--offsets", "20..25"}}
	for _, state := range []string{"open", "unknown", "committed", "aborted"} {
		selectors = append(selectors, []string{"--where", `transactionState == "` + state + `"`})
	}
	for _, paths := range [][]string{{logDir, "--partition", "tx-orders-0"}, {named}, {loose}} {
		total := 0
		for _, selector := range selectors {
			args := slices.Concat(selector, paths)
			dumpCode, dumped := selectedOffsets(t, "dump --records --json", args)
			_, found := selectedOffsets(t, "grep --json .", args)
			exportCode, exported := selectedOffsets(t, "export", args)
			if !slices.Equal(dumped, found) || !slices.Equal(dumped, exported) || dumpCode != exportCode {
				t.Errorf("%v: dump has %v and exits with %d, grep has %v, and export has %v and exits with %d", args, dumped, dumpCode, found, exported, exportCode)
			}
			total += len(exported)
		}
		if total == 0 {
			t.Errorf("%v: nothing was selected", paths)
		}
	}
}

// selectedOffsets returns those of the data records that a command prints.
func selectedOffsets(t *testing.T, command string, args []string) (code int, offsets []int64) {
	code, stdout, _ := kafsck(slices.Concat(strings.Fields(command), args)...)
	for text := range bytes.Lines([]byte(stdout)) {
		var line struct {
			Type    string
			Offset  int64
			Control any
		}
		if err := json.Unmarshal(text, &line); err != nil {
			t.Fatal(err)
		}
		if isControl := line.Control != nil && line.Control != false; line.Type == "record" && !isControl {
			offsets = append(offsets, line.Offset)
		}
	}
	return code, offsets
}
