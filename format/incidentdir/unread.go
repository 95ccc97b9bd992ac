package incidentdir

import (
	"path/filepath"
	"slices"

	"kafsck/internal/lazy"
)

// ownName matches the entries that kafsck reads by their name, and the files that its steps and reports leave.
var ownName = lazy.Regexp(`^(incident\.json|closed\.jsonl|checksums|evidence-(0|[1-9]\d*)(\.kept(-\d+)?)?|stated-\d+|known.*\.jsonl|` +
	`(patches|elections|epochs|resets|salvaged)(-\d+)?|.*\.(receipt|json|csv|txt|sh|md|html))$`)

// Unread returns the entries of a folder that may hold evidence or records, but that no command reads.
func Unread(dir string) []string {
	exports := append(Exports(dir), Unproved(dir)...)
	return slices.DeleteFunc(Files(dir, "[^.]*"), func(path string) bool {
		return ownName().MatchString(filepath.Base(path)) || slices.Contains(exports, path) || len(Files(path, "*.patch")) > 0
	})
}

var likeEvidence = lazy.Regexp(`(?i)^evidence[-_. ]*\d*$`)

// Misnamed returns the folders with content whose names are nearly those of evidence, such as evidence2.
func Misnamed(dir string) []string {
	return slices.DeleteFunc(Files(dir, "[eE]*"), func(path string) bool {
		name := filepath.Base(path)
		return ownName().MatchString(name) || !likeEvidence().MatchString(name) || len(Files(path, "[^.]*")) == 0
	})
}
