package internaltopic

import (
	"encoding/binary"

	"kafsck/internal/wire"
)

// ReadValue sets all fields but Group, Topic and Partition from the value of a commit, many times
// faster than [Topic.Decode]. It reads only what brokers since 2.1 usually write, and reports
// whether it could. If not, c is unchanged and the record needs Decode.
func (c *OffsetCommit) ReadValue(value []byte) bool {
	const head, timestamp = 14, 8 // version, offset and leader epoch; then metadata and the timestamp
	if len(value) < head+2+timestamp {
		return false
	}
	be := binary.BigEndian
	version := int16(be.Uint16(value))
	var length int
	var rest []byte
	switch version {
	case 3:
		length, rest = int(int16(be.Uint16(value[head:]))), value[head+2:]
	case 4:
		length, rest = int(int8(value[head]))-1, value[head+1:] // negative unless it is one byte
	}
	if length < 0 || length+timestamp > len(rest) {
		return false
	}
	const noTags, topicIDTag = "\x00", "\x01\x00\x10"
	switch tags := rest[length+timestamp:]; {
	case version == 3 && len(tags) == 0, version == 4 && string(tags) == noTags:
		c.TopicID = wire.UUID{}
	case version == 4 && len(tags) == len(topicIDTag)+len(c.TopicID) && string(tags[:len(topicIDTag)]) == topicIDTag:
		c.TopicID = wire.UUID(tags[len(topicIDTag):])
	default:
		return false
	}
	if c.Metadata != string(rest[:length]) {
		c.Metadata = string(rest[:length])
	}
	c.Version, c.Deleted, c.ExpireMs = version, false, -1
	c.Offset, c.LeaderEpoch, c.CommitMs = int64(be.Uint64(value[2:])), int32(be.Uint32(value[10:])), int64(be.Uint64(rest[length:]))
	return true
}
