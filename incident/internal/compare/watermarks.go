package compare

import "kafsck/incident/internal/model"

// dropStaleWatermarks leaves out the high watermark of a live replica that is older than the
// topic it has now. replication-offset-checkpoint knows topics by name and is written every
// five seconds: after a topic was deleted and made anew under its name, with another id, the
// line of the old one can still be there.
func dropStaleWatermarks(p *model.Partition) {
	for _, c := range p.Live() {
		if c.Readable() && c.Log.HighWatermark != nil && c.Log.HighWatermarkFile != nil && olderThanTopic(p, c) {
			c.Log.HighWatermark = nil
		}
	}
}

// olderThanTopic reports whether the file with the high watermarks was certainly written
// before the topic of this id was created, by the metadata, or before partition.metadata was
// written, which a broker does when it makes the directory. That file's own time counts only
// if the copy kept it: then it is no later than the newest record and the end of the disk's
// metadata.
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
