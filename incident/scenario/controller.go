package scenario

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/logtest"
)

// The types of metadata records, from Kafka's MetadataRecordType.
const (
	topicRecord     = 2
	partitionRecord = 3
	configRecord    = 4
	removeTopic     = 9
	featureLevel    = 12
	producerIDs     = 15
)

const (
	firstTopicID  = "hF7bEvJ3TEm5wvFBX5mlPw"
	kafka40       = int16(25) // metadata.version 4.0-IV3
	topicResource = int8(2)
	noTags        = logtest.NoTags
)

// controller is the metadata log so far. It records what it is given, and decides nothing.
type controller struct {
	topicID      []byte
	metadata     []logtest.Batch
	brokerEpochs map[int32]int64
	electedMs    []int64 // by leader epoch
	zeroed       []int64 // the offsets of the batches that cannot be read
}

// controllerFact reports whether a fact is one that the controller records.
func (b *builder) controllerFact(word string, args []string) bool {
	switch word {
	case "create":
		b.create(b.numbers(args[0]), args[1:])
	case "leader":
		b.electedMs = append(b.electedMs, b.nowMs)
		b.change(append(args[1:], "leader="+strings.Replace(args[0], "none", "-1", 1)))
	case "change":
		b.change(args)
	case "fence":
		b.setBroker(b.number(args[0]), logtest.TagFenced, 1)
	case "unfence":
		b.setBroker(b.number(args[0]), logtest.TagFenced, -1)
	case "stop":
		b.setBroker(b.number(args[0]), logtest.TagControlledShutdown, 1)
		b.setBroker(b.number(args[0]), logtest.TagFenced, 1)
	case "start":
		b.start(b.number(args[0]))
	case "delete":
		b.record(removeTopic, 0, b.topicID, noTags)
	case "producers":
		b.record(producerIDs, 0, int32(1), b.brokerEpochs[1], int64(b.number(args[0])), noTags)
	case "gap":
		b.zeroed = append(b.zeroed, int64(len(b.metadata)))
		b.write(logtest.NoOp())
		b.write(logtest.NoOp())
	case "wait":
		b.nowMs += 10 * minuteMs
		b.write(logtest.NoOp())
	default:
		return false
	}
	return true
}

func (b *builder) create(replicas []int32, settings []string) {
	if len(b.metadata) > 0 {
		b.topicID[0]++ // a topic that is created again gets a new id
	}
	b.brokerEpochs, b.electedMs = map[int32]int64{}, []int64{b.nowMs}
	b.record(featureLevel, 0, text("metadata.version"), kafka40, noTags)
	for _, id := range replicas {
		b.start(id)
	}
	b.record(topicRecord, 0, text("t"), b.topicID, noTags)
	for _, setting := range settings {
		if name, value, ok := strings.Cut(setting, "="); ok {
			b.record(configRecord, 0, topicResource, text("t"), text(name), text(value), noTags)
		} else {
			b.record(featureLevel, 0, text("eligible.leader.replicas.version"), int16(1), noTags)
		}
	}
	all := logtest.CompactIDs(replicas)
	none := logtest.CompactIDs(nil)
	b.record(partitionRecord, 0, int32(0), b.topicID, all, all, none, none, replicas[0], int32(0), int32(0), noTags)
}

func (b *builder) start(id int32) {
	epoch := int64(len(b.metadata))
	b.brokerEpochs[id] = epoch
	b.write(logtest.RegisterBroker(id, epoch))
	b.setBroker(id, logtest.TagFenced, -1)
}

func (b *builder) setBroker(id int32, tag byte, value int8) {
	b.write(logtest.ChangeBroker(id, b.brokerEpochs[id], tag, value))
}

var partitionTags = map[string]byte{
	"isr": logtest.TagISR, "leader": logtest.TagLeader, "replicas": logtest.TagReplicas, "adding": logtest.TagAdding,
	"elr": logtest.TagELR, "last": logtest.TagLastKnownELR,
}

func (b *builder) change(options []string) {
	fields := map[byte][]byte{}
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		tag, isKnown := partitionTags[name]
		switch {
		case !isKnown:
			b.t.Fatalf("a partition has no field %q", name)
		case tag == logtest.TagLeader:
			fields[tag] = logtest.Join(b.number(value))
		default:
			fields[tag] = logtest.CompactIDs(b.numbers(value))
		}
	}
	b.write(logtest.ChangePartition(b.topicID, 0, fields))
}

func (b *builder) record(kind, version byte, fields ...any) {
	b.write(logtest.MetadataRecord(kind, version, fields...))
}

func (b *builder) write(value []byte) {
	b.metadata = append(b.metadata, logtest.Batch{BaseOffset: int64(len(b.metadata)), Epoch: 1, Records: []logtest.Record{{Timestamp: b.nowMs, Value: value}}})
}

func (c *controller) metadataLog() string {
	var data []byte
	for _, batch := range c.metadata {
		encoded := batch.Encode()
		if slices.Contains(c.zeroed, batch.BaseOffset) {
			clear(encoded)
		}
		data = append(data, encoded...)
	}
	return fmt.Sprintf("topic __cluster_metadata-0 ; segment 0 ; raw hex=%x", data)
}

// epochBegan returns the time of an election. An epoch that the metadata lack begins a minute after the one before.
func (c *controller) epochBegan(epoch int64) int64 {
	switch {
	case epoch <= 0:
		return logtest.T0
	case epoch < int64(len(c.electedMs)):
		return c.electedMs[epoch]
	}
	return c.epochBegan(epoch-1) + minuteMs
}

// text is Kafka's compact encoding of fewer than 127 bytes.
func text(s string) []byte { return logtest.Join(byte(len(s)+1), []byte(s)) }
