package logtest

import "encoding/binary"

// The types of metadata records, from Kafka's MetadataRecordType.
const (
	registerBroker     = 0
	topicRecord        = 2
	partitionRecord    = 3
	partitionChange    = 5
	registrationChange = 17
	noOp               = 20
)

// NoTags ends a record without tagged fields.
const NoTags = byte(0)

// The tags of a BrokerRegistrationChangeRecord.
const (
	TagFenced             = 0
	TagControlledShutdown = 1
)

// The tags of a PartitionChangeRecord.
const (
	TagISR          = 0
	TagLeader       = 1
	TagReplicas     = 2
	TagAdding       = 4
	TagELR          = 6
	TagLastKnownELR = 7
)

// MetadataRecord returns the value of a record of the metadata log.
func MetadataRecord(kind, version byte, fields ...any) []byte {
	const frameVersion = 1
	return append([]byte{frameVersion, kind, version}, Join(fields...)...)
}

// NoOp returns the record that an idle controller writes.
func NoOp() []byte { return MetadataRecord(noOp, 0, NoTags) }

// RegisterBroker returns the record of a new process, which is still fenced. epoch is the offset of the record.
func RegisterBroker(id int32, epoch int64) []byte {
	const emptyList, nullRack, fenced = byte(1), byte(0), true
	return MetadataRecord(registerBroker, 0, id, [2]int64{1, epoch}, epoch, emptyList, emptyList, nullRack, fenced, NoTags)
}

// ChangeBroker returns the record that sets a flag of a registration to 1 or -1.
func ChangeBroker(id int32, epoch int64, tag byte, value int8) []byte {
	return MetadataRecord(registrationChange, 1, id, epoch, byte(1), tag, byte(1), value)
}

// CreateTopic returns the record of a new topic, whose name has fewer than 127 bytes.
func CreateTopic(name string, id []byte) []byte {
	return MetadataRecord(topicRecord, 0, byte(len(name)+1), []byte(name), id, NoTags)
}

// CreatePartition returns the record of a new partition, which the first replica leads.
func CreatePartition(topicID []byte, partition int32, replicas ...int32) []byte {
	all := CompactIDs(replicas)
	none := CompactIDs([]int32{})
	const firstEpoch = int32(0)
	return MetadataRecord(partitionRecord, 0, partition, topicID, all, all, none, none, replicas[0], firstEpoch, firstEpoch, NoTags)
}

// ChangePartition returns the record that sets some fields of a partition, which are given by their tags.
func ChangePartition(topicID []byte, partition int32, fields map[byte][]byte) []byte {
	var tagged []byte
	for tag := range byte(TagLastKnownELR + 1) {
		if payload, isSet := fields[tag]; isSet {
			tagged = Join(tagged, tag, byte(len(payload)), payload)
		}
	}
	return MetadataRecord(partitionChange, 2, partition, topicID, byte(len(fields)), tagged)
}

// Join joins values of fixed size, big-endian.
func Join(values ...any) (out []byte) {
	for _, v := range values {
		var err error
		if out, err = binary.Append(out, binary.BigEndian, v); err != nil {
			panic(err)
		}
	}
	return out
}

// CompactIDs is Kafka's compact encoding of a list of fewer than 127 ids.
func CompactIDs(ids []int32) []byte { return Join(byte(len(ids)+1), ids) }
