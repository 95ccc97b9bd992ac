package input

import (
	"kafsck/cli/internal/console"
	"kafsck/logdir"
)

// DiscoverForRepair is Discover with the evidence that lies beside a partition PATH, so that a repair gives the same
// result as on its log directory. It keeps in from selecting that evidence.
func DiscoverForRepair(a *console.App, paths []string, in *Options) (*logdir.Case, error) {
	c, err := DiscoverSelected(a, paths, &Options{Brokers: in.Brokers, withEvidence: true})
	if err != nil {
		return nil, err
	}
	named := map[PartitionID]bool{}
	hasEvidence := false
	for _, d := range c.LogDirs() {
		hasEvidence = hasEvidence || (d.Metadata != nil && d.Metadata.OnlyEvidence)
		for _, p := range d.Partitions {
			if p.OnlyEvidence {
				hasEvidence = true
			} else {
				named[PartitionID{p.Topic, p.Partition}] = true
			}
		}
	}
	in.named = nil
	if hasEvidence {
		in.named = named
	}
	return c, nil
}
