package folder

import (
	"path/filepath"
	"strings"

	"kafsck/format/incidentdir"
)

// supplements returns the largest number of bundles that collect --tails has added for one node.
func (r *Round) supplements() (most int) {
	count := map[string]int{}
	for _, path := range incidentdir.Files(r.Dir, "*.tails*") {
		node, _, _ := strings.Cut(filepath.Base(path), ".tails")
		count[node]++
		most = max(most, count[node])
	}
	return most
}
