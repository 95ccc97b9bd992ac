package inspect

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// BlameBadSectors corrects the findings about files that were read with zeros in place of bad sectors. Such a
// finding may describe only those zeros, so it proves no loss, and Kafka gets an error instead of them.
func BlameBadSectors(list []finding.Finding, failed []logdir.PathError) {
	for _, e := range failed {
		if !rofs.IsBadSectors(e) {
			continue
		}
		for f := range lists.Pointers(list) {
			if f.Concerns(e.Path) && !slices.ContainsFunc(f.Evidence, func(x finding.Evidence) bool { return x == zerosOf(e) }) {
				f.Severity, f.Evidence = min(f.Severity, finding.Damage), append(f.Evidence, zerosOf(e))
				f.Summary += " (unreadable sectors count as zeros)"
				f.Kafka = "Gets an IOException when it reads a bad sector, and takes the log directory offline."
			}
		}
	}
}

func zerosOf(e logdir.PathError) finding.Evidence { return finding.About(e.Path, ": %v", e.Err) }
