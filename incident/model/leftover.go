package model

import "slices"

// IsEmptyLeftover reports whether a partition is only directories without records or a topic id, of a topic that KRaft's metadata
// lack. Volumes from the time of ZooKeeper have those. A start renames them to -stray, which loses nothing.
func (p *Partition) IsEmptyLeftover() bool {
	isUnknown := p.TopicID == "" && p.Metadata.Topic == nil && p.Cluster.Metadata != nil
	return isUnknown && !slices.ContainsFunc(p.Copies, func(c *Copy) bool {
		return !c.Readable() || c.Log.Bytes > 0 || c.Log.EndsBelowHighWatermark()
	})
}
