// Package incidentdir finds the files in the folder of an incident, for kafsck and for kafsck-restore.
package incidentdir

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Header is the file that makes a folder that of an incident.
const Header = "incident.json"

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

// Exports returns the exports that the steps have written, oldest first.
func Exports(dir string) []string {
	paths := Files(dir, "deleted*", "stray*", "lost*.jsonl", "lost*.parquet", "dropped*.jsonl")
	return slices.DeleteFunc(paths, func(path string) bool { return filepath.Ext(path) == ".receipt" })
}
