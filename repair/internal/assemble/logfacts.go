package assemble

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/replica"
)

// RecoverLogStart determines the log start if log-start-offset-checkpoint is malformed. A value that is too low serves
// deleted records again, and one that is too high deletes valid records, so two sources must agree. One is the first
// entry of the epoch file, which a broker cuts at the log start (LeaderEpochFileCache.truncateFromStart). The other is
// another replica's line, which must not be lower.
func RecoverLogStart(p *incident.Partition, c *incident.Copy) (offset int64, known bool) {
	l := c.Log
	if f := l.Partition.LogDir.LogStarts; f == nil || f.Malformed == nil || len(l.Checkpoint) == 0 || l.Partition.Epochs.Malformed != nil {
		return 0, false
	}
	offset = l.Checkpoint[0].StartOffset
	return offset, offset > l.LogStartOffset && offset <= l.LogEndOffset && slices.ContainsFunc(p.Live(), func(o *incident.Copy) bool {
		return o != c && o.Readable() && o.Log.LogStartSource == "checkpoint" && o.Log.LogStartOffset >= offset
	})
}

// DescribeRevival describes the deleted keys and the transactional records that a less compacted copy would bring back.
// It returns "" if there are none.
func DescribeRevival(r diff.Revival, who string) string {
	var list words.Phrases
	if r.Keys > 0 {
		list.Add(words.Count(r.Keys, "deleted key comes", "deleted keys come") + " back")
	} else if r.Unsure {
		list.Add("deleted keys may come back")
	}
	if r.Transactions > 0 {
		list.Add("records of " + words.Transactions(r.Transactions) + " come back without their markers")
	}
	if len(list) == 0 {
		return ""
	}
	return who + " is less compacted, so if its batches are used, " + words.List(list)
}

// ActiveBase returns the base offset of the newest segment, which is never cleaned.
func ActiveBase(l *replica.Log) int64 { return lists.Last(l.Segments).BaseOffset }
