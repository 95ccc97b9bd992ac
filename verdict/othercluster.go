package verdict

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// OtherCluster lists the logs that another cluster seems to have written.
type OtherCluster struct {
	Topics, Partitions []string
	// Internal are the partitions of Kafka's own topics, which cannot be adopted. They are not in Partitions.
	Internal []string
	Brokers  []model.BrokerRef
}

func (x *OtherCluster) add(p *model.Partition) {
	for _, f := range lists.Filter(p.Findings, finding.Finding.WarnsOfOtherCluster) {
		x.Brokers = Union(x.Brokers, BrokerNamed(f.At.Broker)...)
		if IsInternal(p.Topic) {
			x.Internal = lists.AppendNew(slices.Clip(x.Internal), p.Name)
			continue
		}
		x.Topics = lists.AppendNew(slices.Clip(x.Topics), p.Topic)
		x.Partitions = lists.AppendNew(slices.Clip(x.Partitions), p.Name)
	}
}

// showsOlderMetadata reports whether a partition's logs are newer than the metadata, and not from another cluster.
func showsOlderMetadata(p *model.Partition) bool {
	return p.Stale && len(p.Live()) > 0 && !slices.ContainsFunc(p.Findings, finding.Finding.WarnsOfOtherCluster)
}
