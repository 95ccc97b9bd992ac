package analysis

import (
	"testing"

	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// While the metadata are read again, enter has nothing to open.
func TestMetadataWhileReadAgain(t *testing.T) {
	s := NewMetadata(nil, state.ScreenRoute{}).(*metadataScreen)
	s.SetRows(metadataRows(make([]partitionHistory, 1)))
	if s.Row() < 0 || s.Handle(ui.Open, nil) != nil {
		t.Error("want a selected row, and no work")
	}
}
