package repair

import (
	"slices"

	"kafsck/incident"
)

// recoverLogStart is where a log starts of which log-start-offset-checkpoint cannot be read. Without the line,
// records that DeleteRecords removed are served again; with too high a one, others are deleted. So two must
// agree: the first entry of its own epoch file, which a broker cuts at the log start
// (LeaderEpochFileCache.truncateFromStart), and the line of another replica, which is not below that.
func recoverLogStart(p *incident.Partition, c *incident.Copy) (offset int64, known bool) {
	l := c.Log
	if f := l.Partition.LogDir.LogStarts; f == nil || f.Malformed == nil || len(l.Checkpoint) == 0 || l.Partition.Epochs.Malformed != nil {
		return 0, false
	}
	offset = l.Checkpoint[0].StartOffset
	return offset, offset > l.LogStartOffset && offset <= l.LogEndOffset && slices.ContainsFunc(p.Live(), func(o *incident.Copy) bool {
		return o != c && o.Err == nil && o.Log != nil && o.Log.LogStartSource == "checkpoint" && o.Log.LogStartOffset >= offset
	})
}
