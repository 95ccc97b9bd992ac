package verdict

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// OpenSegments is a log directory whose running broker has removed segments open, or whose open files could not be read.
type OpenSegments struct {
	Broker  model.BrokerRef
	Dir     string
	Process logdir.Process
	// FreeBytes is the space on its disk, or -1.
	FreeBytes int64
}

func openSegmentsOf(cl *model.Cluster) (list []OpenSegments) {
	for _, b := range cl.Brokers {
		for _, d := range b.Dirs {
			if d.Process == nil || (d.Process.Root != "" && len(d.Process.Endangered()) == 0) {
				continue
			}
			x := OpenSegments{Broker: cl.BrokerRefs[b], Dir: d.HostPath, Process: *d.Process, FreeBytes: -1}
			if d.Space != nil && len(d.Process.Removed) > 0 {
				x.FreeBytes = d.Space.Free
			}
			list = append(list, x)
		}
	}
	return list
}

// lackingSegments returns the brokers whose replicas of a partition look as if files had been removed.
func lackingSegments(p *model.Partition) (brokers []model.BrokerRef) {
	for _, f := range p.Findings {
		isOfFile := slices.Contains([]finding.Code{finding.SegmentGap, finding.IndexOrphan, finding.OldestSegmentRemoved}, f.Code)
		if f.Severity > finding.Note && (isOfFile || check.Has(f.Code, check.ShortLog)) {
			brokers = Union(brokers, BrokerNamed(f.At.Broker)...)
		}
	}
	return brokers
}
