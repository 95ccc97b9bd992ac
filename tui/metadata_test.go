package tui

import "testing"

// While the metadata are read again, enter has nothing to open.
func TestMetadataWhileReadAgain(t *testing.T) {
	s := newMetadata(nil, screenRoute{}).(*metadataScreen)
	s.setRows(metadataRows(make([]partitionHistory, 1)))
	if s.row() < 0 || s.handle(open, nil) != nil {
		t.Error("want a selected row, and no work")
	}
}
