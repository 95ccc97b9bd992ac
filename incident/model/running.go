package model

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/activity"
	"kafsck/incident/finding"
)

// RunningAndSound reports whether a replica was copied from a running broker and has no finding of severity damage
// or worse.
func RunningAndSound(p *Partition, c *Copy) bool {
	return c.Hot() && !slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.At.Broker == c.Broker.Name && f.Severity >= finding.Damage
	})
}

// InSync reports whether a replica was running and in sync when it was copied. Such a replica has all of the
// leader's records, even if its copy ends earlier.
func InSync(p *Partition, c *Copy) bool {
	leader := p.Ruling.LeaderCopy
	if leader == nil || !p.Ruling.Judged || !RunningAndSound(p, c) || !RunningAndSound(p, leader) {
		return false
	}
	return c == leader || slices.Contains(p.Ruling.Eligible, c.Broker.ID) && !slices.ContainsFunc(p.Divergences, func(d Divergence) bool {
		return d.B == c && d.Kind != diff.Behind && d.Kind != diff.Compaction && !d.CopiedLater
	})
}

// Activity says whether the broker of a copy ran. A log that has no disk, such as one that a leader has sent, is at rest.
func (c *Copy) Activity() activity.Value {
	if c.Disk == nil {
		return activity.AtRest
	}
	return c.Disk.Activity
}
