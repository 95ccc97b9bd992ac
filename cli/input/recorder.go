package input

import (
	"bytes"

	"kafsck/records/export"
)

// ExportRecorder watches an export being written, and gives what ReadSaved would. That saves reading the file back, which
// is several times as large as the logs that it came from.
type ExportRecorder struct {
	file  *SavedFile
	lines bytes.Buffer
}

// NewExportRecorder returns a recorder for an export in JSON Lines or Parquet, with its keys and values.
func NewExportRecorder(path string) *ExportRecorder { return &ExportRecorder{file: newSavedFile(path)} }

// Add notes a record that has been written.
func (e *ExportRecorder) Add(r *export.Record) { e.file.addRecord(r) }

// Write takes the JSON lines that are not records.
func (e *ExportRecorder) Write(b []byte) (int, error) { return e.lines.Write(b) }

// Finish returns what the export has. Call it once, after the export is complete and on disk.
func (e *ExportRecorder) Finish() (*SavedFile, error) {
	if e.lines.Len() > 0 {
		if err := e.file.readLines(&e.lines, false); err != nil {
			return nil, err
		}
	}
	e.file.finish()
	return e.file, nil
}
