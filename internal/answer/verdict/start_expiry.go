package verdict

import "kafsck/incident"

// Expiring adds up the logs that retention empties soon after a start.
type Expiring struct {
	Partitions int
	// Records are counted for one replica of each partition.
	Records int64
	// Example names the first partition, and Limit is the setting that its records exceed.
	Example string
	Limit   incident.Setting
}

// add takes in those replicas of a partition that expire by Kafka's default, or those that do not.
func (e *Expiring) add(p *incident.Partition, byDefault bool) {
	most := int64(0)
	for _, ps := range p.Starts {
		if x := &ps.Expiry; x.Records > most && x.ByDefault == byDefault {
			if most = x.Records; e.Partitions == 0 {
				e.Example, e.Limit = p.Name, x.Limit
			}
		}
	}
	if most > 0 {
		e.Partitions, e.Records = e.Partitions+1, e.Records+most
	}
}
