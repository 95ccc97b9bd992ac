package assemble

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
)

// IsOfOtherCluster reports whether a finding warns that another cluster has written a copy.
func IsOfOtherCluster(p *model.Partition, c *model.Copy) bool {
	return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.WarnsOfOtherCluster() && f.At.File == c.Dir
	})
}
