package exportrun

import (
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/records/export"
)

// preferBrokers takes the records from a broker that --broker selects. They lie before the divergence, so a replica
// without the marker can have them too.
func (c *splitTransaction) preferBrokers(p *model.Partition, ids []int32) {
	if len(ids) == 0 || c.holder.Broker.In(ids) {
		return
	}
	for _, other := range p.ReadableLive() {
		log := other.Log
		hasOffsets := log.LogStartOffset <= c.from && c.to <= log.LogEndOffset && log.Lacks(c.from, c.to, bundle.Records) == nil
		isSameBranch := other.EpochAt(c.from) == c.holder.EpochAt(c.from) && other.EpochAt(c.to-1) == c.holder.EpochAt(c.to-1)
		if other.Broker.In(ids) && hasOffsets && isSameBranch {
			c.holder = other
			c.committedElsewhere = true
			return
		}
	}
}

// selectedDirs returns the directories of those sources that --broker selects.
func (x *Exporter) selectedDirs(p *model.Partition, sources []*export.Source) (dirs []string) {
	for _, c := range p.Copies {
		isSource := slices.ContainsFunc(sources, func(s *export.Source) bool { return s.Log == c.Log })
		if isSource && x.o.SelectsBroker(&c.Broker) {
			dirs = lists.AppendNew(dirs, c.Dir)
		}
	}
	return dirs
}
