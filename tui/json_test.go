package tui

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/logtest"
)

// openJSONRecords opens the browser on two records of epoch 7 with 100 fields each, which differ only in the last one.
func openJSONRecords(t *testing.T) *sim {
	t.Helper()
	var fields strings.Builder
	for i := range 99 {
		fmt.Fprintf(&fields, `"field%d":%[1]d,`, i)
	}
	batch := logtest.Batch{Epoch: 7}
	for _, state := range []string{"paid", "refunded"} {
		batch.Records = append(batch.Records, logtest.Record{Value: fmt.Appendf(nil, `{%s"state":%q}`, fields.String(), state)})
	}
	dir := filepath.Join(t.TempDir(), "orders-0")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, logtest.LogName(0)), batch.Encode(), 0o644); err != nil {
		t.Fatal(err)
	}
	return newSim(t, 80, 24, openDir(dir)).settle()
}

func TestValuesScrollSideways(t *testing.T) {
	s := openJSONRecords(t).sees("offset  epoch", "0      7")
	first := s.view()
	s.keys(slices.Repeat([]string{"right"}, 60)...).sees(`"state":"paid"}`, `"state":"refunded"}`, "‹ value +")
	if back := s.keys(slices.Repeat([]string{"left"}, 60)...).view(); back != first {
		t.Errorf("scrolling back gives\n%s\nwant\n%s", back, first)
	}
}

func TestPreviewOpensOnTheMatch(t *testing.T) {
	const indented = `"state": "refunded"`
	s := openJSONRecords(t).text(`/"state":"ref`).keys("enter").sees(indented)
	s.keys("tab", "g").sees(`"field0": 0`)
	s.keys("r").sees(indented)
}
