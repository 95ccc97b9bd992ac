package report

import (
	"kafsck/incident"
	"kafsck/internal/answer/jsonline"
)

// BrokerStart writes what becomes of a broker, and of its metadata log.
func (j *JSON) BrokerStart(s *incident.BrokerStart) {
	j.Line(jsonline.BrokerStartOf(s))
	for _, d := range s.Dirs {
		if d.Metadata != nil && d.Metadata.Loaded != nil {
			j.Line(jsonline.MetadataStartOf(s, d))
		}
	}
}

// Start writes what the next start does to the directories of a partition.
func (j *JSON) Start(p *incident.Partition) {
	for _, ps := range p.Starts {
		if ps.Loaded == nil {
			continue // a failed read: an error line tells
		}
		j.Line(jsonline.StartOf(p, ps))
	}
}
