package plan

import (
	"encoding/binary"
	"slices"

	"kafsck/batch"
	"kafsck/format/kraft"
	"kafsck/internal/wire"
)

// The apiKeys of the metadata records that are written (MetadataRecordType).
const (
	topicRecord        = 2
	partitionRecord    = 3
	configRecord       = 4
	featureLevelRecord = 12
	producerIDsRecord  = 15
	aclRecord          = 18
	noOpRecord         = 20
)

// directoriesSince is the metadata.version from which a PartitionRecord has directories (3.7-IV2).
const directoriesSince = 17

// recordsPerBatch keeps batches far below the 8 MiB that a controller reads.
const recordsPerBatch = 500

// Snapshot returns the content of the file SnapshotName: a header, the voters of a dynamic quorum, the records, and a
// footer. The bytes depend only on the plan, so all controllers get the same file.
func (r *Rebuilt) Snapshot() (file []byte) {
	h := batchHeader{timeMs: r.TimeMs, leaderEpoch: r.Epoch, producerID: -1, producerEpoch: -1}
	add := func(attributes uint16, records ...record) {
		h.attributes = attributes
		file = appendBatch(file, h, records...)
		h.offset += int64(len(records))
	}
	add(controlBatch, record{controlKey(batch.ControlSnapshotHeader), message{}.int16(0).int64(r.TimeMs).end()})
	if r.Dynamic() {
		add(controlBatch, record{controlKey(batch.ControlKRaftVersion), message{}.int16(0).int16(1).end()})
		add(controlBatch, record{controlKey(batch.ControlKRaftVoters), r.voters()})
	}
	for records := range slices.Chunk(r.records(), recordsPerBatch) {
		add(0, records...)
	}
	add(controlBatch, record{controlKey(batch.ControlSnapshotFooter), message{}.int16(0).end()})
	return file
}

// Log returns the content of the file LogName. It has one record without effect, because a metadata directory
// with snapshots alone looks as if its segments were lost.
func (r *Rebuilt) Log() []byte {
	h := batchHeader{offset: r.Offset, timeMs: r.TimeMs, leaderEpoch: r.Epoch, producerID: -1, producerEpoch: -1}
	return appendBatch(nil, h, record{value: metadataRecord(noOpRecord, 0).end()})
}

// voters encodes a VotersRecord.
func (r *Rebuilt) voters() []byte {
	var set VoterSet
	for _, c := range r.Controllers {
		set.Voters = append(set.Voters, Voter{ID: c.ID, DirectoryID: c.DirectoryID, Endpoints: []Endpoint{{c.Listener, c.Host, c.Port}}})
	}
	return set.encode()
}

// records encodes the metadata in the order of a snapshot, which begins with metadata.version.
func (r *Rebuilt) records() (out []record) {
	add := func(m message) { out = append(out, record{value: m.end()}) }
	setting := func(resourceType int8, resource, name, value string) {
		add(metadataRecord(configRecord, 0).int8(resourceType).text(resource).text(name).text(value))
	}
	level := r.Feature(MetadataVersion)
	add(metadataRecord(featureLevelRecord, 0).text(MetadataVersion).int16(level))
	for _, f := range r.Features {
		if f.Name != MetadataVersion {
			add(metadataRecord(featureLevelRecord, 0).text(f.Name).int16(f.Level))
		}
	}
	for _, t := range r.Topics {
		add(metadataRecord(topicRecord, 0).text(t.Name).uuid(t.ID))
		for i := range t.Partitions {
			add(t.Partitions[i].record(t.ID, int32(i), level >= directoriesSince))
		}
		for _, s := range t.Settings {
			setting(kraft.ResourceTopic, t.Name, s.Name, s.Value)
		}
	}
	for _, s := range r.Settings {
		setting(s.ResourceType, s.Resource, s.Name, s.Value)
	}
	add(metadataRecord(producerIDsRecord, 0).int32(-1).int64(-1).int64(r.NextProducerID))
	for _, a := range r.ACLs {
		add(metadataRecord(aclRecord, 0).uuid(a.ID).int8(a.ResourceType).text(a.ResourceName).int8(a.PatternType).
			text(a.Principal).text(a.Host).int8(a.Operation).int8(a.PermissionType))
	}
	return out
}

func (p *RebuiltPartition) record(topic wire.UUID, number int32, withDirectories bool) message {
	m := metadataRecord(partitionRecord, 0)
	if withDirectories {
		m = metadataRecord(partitionRecord, 1)
	}
	m = m.int32(number).uuid(topic).int32s(p.Replicas...).int32s(p.Leader).int32s().int32s() // no reassignment is under way
	// The controller elects the in-sync replica when its broker has registered. If it were named as the leader here, a
	// follower of Kafka 3 that starts earlier would find no address for it, and never fetch.
	const noLeader = -1
	m = m.int32(noLeader).int32(p.LeaderEpoch).int32(p.LeaderEpoch) // the partition epoch is never lower than the leader epoch
	if withDirectories {
		m = m.length(len(p.Directories))
		for _, id := range p.Directories {
			m = m.uuid(id)
		}
	}
	return m
}

// message is a Kafka message in the flexible encoding (KIP-482), to which each method appends a field.
type message []byte

// metadataRecord begins a record with its frame version, type and version.
func metadataRecord(apiKey, version byte) message { return message{1, apiKey, version} }

func (m message) int8(v int8) message       { return append(m, byte(v)) }
func (m message) int16(v int16) message     { return binary.BigEndian.AppendUint16(m, uint16(v)) }
func (m message) int32(v int32) message     { return binary.BigEndian.AppendUint32(m, uint32(v)) }
func (m message) int64(v int64) message     { return binary.BigEndian.AppendUint64(m, uint64(v)) }
func (m message) uuid(id wire.UUID) message { return append(m, id[:]...) }
func (m message) length(n int) message      { return binary.AppendUvarint(m, uint64(n)+1) }
func (m message) text(s string) message     { return append(m.length(len(s)), s...) }

func (m message) int32s(values ...int32) message {
	m = m.length(len(values))
	for _, v := range values {
		m = m.int32(v)
	}
	return m
}

// end closes a message or a nested structure that has no tagged fields.
func (m message) end() message { return append(m, 0) }
