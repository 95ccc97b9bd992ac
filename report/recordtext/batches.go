package recordtext

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"kafsck/batch"
	"kafsck/internal/words"
)

// Flags describes the producer and the attributes of a batch.
func Flags(h *batch.Header) string {
	var parts []string
	if h.HasProducer() {
		producer := fmt.Sprintf("producer %d epoch %d", h.ProducerID, h.ProducerEpoch)
		if h.BaseSequence != -1 {
			producer += " sequence " + words.Inclusive(int64(h.BaseSequence), int64(h.LastSequence()))
		}
		parts = append(parts, producer)
	}
	a := h.Attributes
	if a.Transactional() {
		parts = append(parts, "transactional")
	}
	if a.Control() {
		parts = append(parts, "control")
	}
	if a.TimestampType() == batch.LogAppendTime {
		parts = append(parts, "LogAppendTime")
	}
	if a.DeleteHorizon() {
		parts = append(parts, "delete horizon "+Time(h.BaseTimestamp))
	}
	return strings.Join(parts, ", ")
}

// Control describes a control record.
func Control(c *batch.Control) string {
	switch c.Type {
	case batch.ControlAbort, batch.ControlCommit:
		return fmt.Sprintf("%s, coordinator epoch %d", c.Type, c.CoordinatorEpoch)
	case batch.ControlLeaderChange:
		return fmt.Sprintf("%s: leader %d, voters %s, granted by %s", c.Type, c.LeaderID, Voters(c.Voters), Voters(c.GrantingVoters))
	case batch.ControlSnapshotHeader:
		return fmt.Sprintf("%s, last contained log timestamp %s", c.Type, Time(c.LastContainedLogTimestamp))
	case batch.ControlKRaftVersion:
		return fmt.Sprintf("%s %d", c.Type, c.KRaftVersion)
	}
	return c.Type.String()
}

// Voters lists the ids of a quorum's voters.
func Voters(list []batch.Voter) string {
	ids := make([]int32, len(list))
	for i, v := range list {
		ids[i] = v.ID
	}
	return IDs(ids, 20)
}

// IDs formats at most limit ids in brackets; 0 means all.
func IDs(ids []int32, limit int) string {
	if limit > 0 && len(ids) > limit {
		return fmt.Sprintf("[%s, … (%d)]", words.Join(ids[:limit], ", "), len(ids))
	}
	return "[" + words.Join(ids, ", ") + "]"
}

// Time formats milliseconds since 1970 in UTC. It returns "-" for -1, which means no timestamp.
func Time(ms int64) string { return string(AppendTime(nil, ms)) }

// endOfYear9999 is the last millisecond that has a four-digit year.
const endOfYear9999 = 253402300799999

// AppendTime appends the result of Time to dst.
func AppendTime(dst []byte, ms int64) []byte {
	switch {
	case ms == -1:
		return append(dst, '-')
	case ms < 0 || ms > endOfYear9999:
		return append(strconv.AppendInt(dst, ms, 10), " ms"...)
	}
	return time.UnixMilli(ms).UTC().AppendFormat(dst, "2006-01-02T15:04:05.000Z")
}
