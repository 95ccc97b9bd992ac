// Package incidentdir finds the files in the folder of an incident, for kafsck and for kafsck-restore.
package incidentdir

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/outfile"
)

// Header is the file that makes a folder that of an incident.
const Header = outfile.IncidentHeader

// Closed is the file that records that the closing check has passed.
const Closed = "closed.jsonl"

// Checksums is the directory with the inventories of the evidence and the summaries of the exports.
const Checksums = "checksums"

// Is reports whether a path is the folder of an incident.
func Is(path string) bool {
	_, err := os.Lstat(filepath.Join(path, Header))
	return err == nil
}

// Files returns the entries whose names match the patterns. Those of one pattern are in the order in which they were
// numbered.
func Files(dir string, patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // only a malformed pattern fails
		slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
		for _, name := range names {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// Plans returns the repair plans that the steps have written.
func Plans(dir string) []string { return Files(dir, "rebuild*.json", "plan*.json") }

// Receipts returns the receipts of the restores.
func Receipts(dir string) []string { return Files(dir, "*.receipt", "stated-*/*/*.receipt") }

// Known returns the files that say which losses have been dealt with.
func Known(dir string) []string {
	// A shell creates the target of a redirection before kafsck loss reads the folder.
	return slices.DeleteFunc(append(Receipts(dir), Files(dir, "known*.jsonl", Closed)...), func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() == 0
	})
}
