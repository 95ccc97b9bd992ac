package verdict

import (
	"kafsck/incident/model"
	"kafsck/logdir"
)

// UncomparedDirs returns the directories of a partition's only replica and of a leftover with records, or nil.
func UncomparedDirs(p *model.Partition) []string {
	if p.Facts != nil { // the logs of a shard no longer show this
		return p.Facts.UncomparedDirs
	}
	live := p.ReadableLive()
	if len(live) != 1 || live[0].Log.FromBundle() {
		return nil
	}
	for _, c := range p.Copies {
		hasRecords := c.Log != nil && c.Log.Batches > 0 && !c.Log.FromBundle()
		isUncompared := !c.IsCompared() && !c.State.IsSetAside()
		if hasRecords && isUncompared && c.Log.Partition.State != logdir.Live {
			return []string{live[0].Dir, c.Dir}
		}
	}
	return nil
}
