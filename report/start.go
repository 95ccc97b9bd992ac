package report

import (
	"kafsck/incident/model"
	"kafsck/report/jsonline"
)

// BrokerStart writes what happens to a broker and its metadata log at the next start.
func (j *JSON) BrokerStart(s *model.BrokerStart) {
	j.Line(jsonline.BrokerStartOf(s))
	for _, d := range s.Dirs {
		if d.Metadata != nil && d.Metadata.Loaded != nil {
			j.Line(jsonline.MetadataStartOf(s, d))
		}
	}
}

// Start writes what the next start does to the directories of a partition.
func (j *JSON) Start(p *model.Partition) {
	for _, ps := range p.Starts {
		if ps.Loaded == nil {
			continue // the read failed, which an error line reports
		}
		j.Line(jsonline.StartOf(p, ps))
	}
}
