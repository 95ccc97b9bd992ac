package verdict

import (
	"cmp"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
)

// Expiring adds up the logs that retention empties soon after a start.
type Expiring struct {
	Partitions int
	// Records are counted for one replica of each partition.
	Records int64
	// Example names the first partition with ordinary timestamps, and Limit is the setting that its records exceed.
	Example string
	Limit   clusterstate.Setting
	// InSeconds counts the partitions whose timestamps are in seconds, and SecondsExample names the first.
	InSeconds      int
	SecondsExample string
}

// add counts the replicas of a partition that expire. With byDefault it counts only those that
// expire by Kafka's default retention, and without it only those that expire by a configured
// setting.
func (e *Expiring) add(p *model.Partition, byDefault bool) {
	var most model.PartitionStart
	for _, ps := range p.Starts {
		if x := ps.Expiry; x.Records > most.Expiry.Records && x.ByDefault == byDefault {
			most.Expiry = x
		}
	}
	switch x := most.Expiry; {
	case x.Records == 0:
		return
	case x.InSeconds:
		e.InSeconds, e.SecondsExample = e.InSeconds+1, cmp.Or(e.SecondsExample, p.Name)
	case e.Example == "":
		e.Example, e.Limit = p.Name, x.Limit
	}
	e.Partitions, e.Records = e.Partitions+1, e.Records+most.Expiry.Records
}
