package model

import (
	"kafsck/broker/clusterstate"
	"kafsck/diff"
)

// CompactedAt reports whether the cleaner may have removed a record, under today's cleanup policy or an earlier one.
func (p *Partition) CompactedAt(offset int64) bool {
	return p.Compacted() || max(offset, 0) < p.Ruling.CompactedBelow
}

// DiffOptions returns the options for comparing two copies of which neither leads.
func (p *Partition) DiffOptions() diff.Options {
	return diff.Options{Ruler: -1, Compacted: p.Compacted(), CompactedBelow: p.Ruling.CompactedBelow}
}

// OnlyCompacts reports whether retention and deletions of records do not apply to the topic.
func (p *Partition) OnlyCompacts() bool {
	return p.Compacted() && !p.Config().Get(clusterstate.CleanupPolicy).Has(DeletePolicy)
}
