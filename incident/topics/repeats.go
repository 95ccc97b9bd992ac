package topics

import (
	"kafsck/format/internaltopic"
	"kafsck/internal/budget"
	"kafsck/logdir"
)

// maxRepeats bounds the keys that the collectors of all jobs remember, under the default budget.
var maxRepeats = budget.Threshold(1<<16, 8)

// lastCommit is the newest commit with one key, and its row.
type lastCommit struct {
	commit internaltopic.OffsetCommit
	file   *logdir.File
	row    commitRow
}

func (c *groupCollector) remember(oc *internaltopic.OffsetCommit, r *internalRecord, row commitRow) {
	if len(c.last) >= budget.PerJob(maxRepeats) {
		clear(c.last)
	}
	c.last[string(r.RawKey)] = &lastCommit{*oc, r.file, row}
}

// repeat is a shortcut for a commit whose key has been decoded before, as nearly all have. It returns false if it
// cannot handle the record. r gives only the record's place.
func (c *groupCollector) repeat(key, value []byte, r *internalRecord) bool {
	last := c.last[string(key)]
	if last == nil || r.timeMs < 0 {
		return false
	}
	oc, row := &last.commit, &last.row
	metadata, id := oc.Metadata, oc.TopicID
	if !oc.ReadValue(value) {
		return false
	}
	if oc.Metadata != metadata || oc.TopicID != id || r.file != last.file {
		last.row, last.file = c.newRow(oc, r), r.file
	}
	row.offset, row.epoch, row.commitMs, row.expireMs, row.deleted = oc.Offset, oc.LeaderEpoch, oc.CommitMs, oc.ExpireMs, false
	c.commit(*row, r)
	return true
}
