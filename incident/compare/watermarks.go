package compare

import "kafsck/incident/model"

// dropStaleWatermarks ignores a high watermark that is older than the replica's topic. replication-offset-checkpoint
// identifies topics by name, and is written only every five seconds. After a topic was deleted and created again, it
// can still have the line of the old topic.
func dropStaleWatermarks(p *model.Partition) {
	for _, c := range p.ReadableLive() {
		if c.Log.HighWatermark != nil && c.Log.HighWatermarkFile != nil && olderThanTopic(p, c) {
			c.Log.HighWatermark = nil
		}
	}
}

// olderThanTopic reports whether the file of high watermarks was certainly written before the topic was created. The
// time of the creation comes from the metadata, or from partition.metadata, which a broker writes when it creates the
// directory. That file's time is trusted only if it is no later than the newest record and the end of the disk's
// metadata, because copying may have reset it.
func olderThanTopic(p *model.Partition, c *model.Copy) bool {
	file := c.Disk.Window.Times.Of(c.Log.HighWatermarkFile)
	if file.IsZero() {
		return false
	}
	written := file.UnixMilli()
	if k := p.Metadata.Part; k != nil && len(k.Changes) > 0 && !k.Changes[0].FromSnapshot && !k.Changes[0].Uncertain && written < k.Changes[0].TimeMs-model.ClockMargin.Milliseconds() {
		return true
	}
	meta := c.Disk.Window.Times.Of(c.Log.Partition.MetaFile)
	if !file.Before(meta) {
		return false
	}
	made := meta.UnixMilli()
	m := c.Disk.Metadata
	return c.Log.MaxTimestamp >= made && (m == nil || made <= m.EndTimeMs)
}
