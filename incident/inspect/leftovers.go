package inspect

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// markNeededLeftovers withdraws the advice that a -stray or -delete directory needs no action, if it has lost records.
func markNeededLeftovers(p *model.Partition) {
	for f := range lists.Pointers(p.Findings) {
		if f.Code != finding.LeftoverDirectory || f.Severity != finding.Note {
			continue
		}
		isThere := func(c model.CopyRef) bool { return c.File == f.At.File }
		if slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() && slices.ContainsFunc(l.Copies, isThere) }) {
			f.Summary = "a leftover directory has records that the leader lacks"
			f.Next = "Keep it until the incident is closed. kafsck export --lost saves those records."
		}
	}
}
