package assemble

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
)

// WarnsOfOtherCluster reports whether a finding says that another cluster has written a log, and is more than a note.
func WarnsOfOtherCluster(f *finding.Finding) bool {
	return f.Code == finding.LogOfOtherCluster && f.Severity > finding.Note
}

// IsOfOtherCluster reports whether a finding warns that another cluster has written a copy.
func IsOfOtherCluster(p *model.Partition, c *model.Copy) bool {
	return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return WarnsOfOtherCluster(&f) && f.At.File == c.Dir
	})
}
