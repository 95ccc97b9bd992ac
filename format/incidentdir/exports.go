package incidentdir

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"

	"kafsck/format/textfile"
)

// Exports returns the exports that have to be restored, those of one kind oldest first. An export of lost records counts
// under any name. One that is cut off no longer counts once a newer one has replaced it.
func Exports(dir string) []string {
	paths := Files(dir, "deleted*", "stray*")
	lost := Files(dir, "lost*.jsonl", "lost*.parquet", "dropped*.jsonl")
	for _, path := range Files(dir, "[^.]*") {
		if !slices.Contains(paths, path) && !slices.Contains(lost, path) && isLostExport(path) {
			lost = append(lost, path)
		}
	}
	for i, path := range lost {
		isCut := filepath.Ext(path) == ".jsonl" && !isLostExport(path)
		if !isCut || !slices.ContainsFunc(lost[i+1:], isLostExport) {
			paths = append(paths, path)
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return filepath.Ext(path) == ".receipt" })
}

// Unproved returns the exports that only keep records, because no file proves their outcome. kafsck txns names the second kind.
func Unproved(dir string) []string {
	return slices.DeleteFunc(Files(dir, "unproved*.jsonl", "*-transaction-[0-9]*.jsonl"), isLostExport)
}

// exportEndBytes is enough for the first line of an export, and for its last two.
const exportEndBytes = 64 << 10

// isLostExport reports whether a file begins and ends as a complete export of lost records in JSON Lines does.
func isLostExport(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	types := map[string]bool{}
	size := min(info.Size(), exportEndBytes)
	for _, at := range []int64{0, info.Size() - size} {
		part, err := textfile.NewUncheckedReader(io.NewSectionReader(file, at, size))
		if err != nil {
			return false
		}
		end, err := io.ReadAll(io.LimitReader(part, exportEndBytes))
		if err != nil {
			return false
		}
		for text := range bytes.Lines(end) {
			var line struct {
				Type               string
				Redacted, Unproved bool
			}
			if json.Unmarshal(text, &line) == nil && !line.Redacted && !line.Unproved {
				types[line.Type] = true
			}
		}
	}
	return types["kafsck"] && types["confirmation"] && types["summary"]
}
