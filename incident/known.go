package incident

import (
	"kafsck/incident/known"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// ApplyKnown does what Options.Known does, for a partition that another run has judged.
func ApplyKnown(list *knownfile.List, p *model.Partition) {
	known.Losses(list, p)
	known.Rest(list, p)
}

// ForeignKnown names the files of a list that are of another cluster than these inputs.
func (inc *Incident) ForeignKnown(list *knownfile.List) []logdir.PathError {
	return known.Foreign(list, inc.Clusters)
}
