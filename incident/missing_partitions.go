package incident

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/internal/words"
	"kafsck/logdir"
)

// MissingPartitions names the selected partitions that had records and are still assigned to
// brokers among the inputs, but have no directory on any of them. They were removed or left out
// of the copy; either way no verdict covers them. There is at most one error for each cluster.
func (inc *Inputs) MissingPartitions() (out []logdir.PathError) {
	for _, cl := range inc.Clusters {
		if cl.Metadata == nil {
			continue
		}
		present, dirs := map[string]bool{}, map[int32][]*logdir.LogDir{}
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				for _, p := range d.Partitions {
					present[p.Name()] = true
				}
				if b.IDKnown && !d.Partial && !d.Incomplete && d.HighWatermarks != nil && d.HighWatermarks.OffsetFile != nil {
					dirs[b.ID] = append(dirs[b.ID], d)
				}
			}
		}
		watermarks := map[string]int64{}
		for id, p := range cl.Metadata.Partitions {
			t := cl.Metadata.Topics[id.Topic]
			if t == nil || t.RemovedAt >= 0 || inc.opt.Match != nil && !inc.opt.Match(t.Name, id.Partition) {
				continue
			}
			name := fmt.Sprintf("%s-%d", t.Name, id.Partition)
			for _, node := range p.Changes[len(p.Changes)-1].Replicas {
				for _, d := range dirs[node] {
					if hw, _ := d.HighWatermarks.Lookup(t.Name, id.Partition); !present[name] && hw > watermarks[name] {
						watermarks[name] = hw
					}
				}
			}
		}
		if len(watermarks) == 0 {
			continue
		}
		names := slices.Sorted(maps.Keys(watermarks))
		more := ""
		if len(names) > 1 {
			more = "; likewise " + words.Some(names[1:], 3)
		}
		out = append(out, logdir.PathError{Path: names[0], Err: fmt.Errorf("no directory on any broker here, although it is still assigned and its high watermark is %d%s. It was removed, and a start creates it empty; or it was left out of the copy: then select what you copied with --topic", watermarks[names[0]], more)})
	}
	return out
}
