package scenario

import (
	"encoding/binary"
	"fmt"
	"strings"

	"kafsck/internal/testing/logtest"
)

// The types of metadata records, from Kafka's MetadataRecordType.
const (
	registerBroker     = 0
	topicRecord        = 2
	partitionRecord    = 3
	configRecord       = 4
	partitionChange    = 5
	removeTopic        = 9
	featureLevel       = 12
	registrationChange = 17
	noOp               = 20
)

const (
	firstTopicID  = "hF7bEvJ3TEm5wvFBX5mlPw"
	kafka40       = int16(25) // metadata.version 4.0-IV3
	topicResource = int8(2)
	noTags        = byte(0)
)

// controller is the metadata log so far. It records what it is given, and decides nothing.
type controller struct {
	topicID      []byte
	metadata     []logtest.Batch
	brokerEpochs map[int32]int64
	electedMs    []int64 // by leader epoch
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
		b.setBroker(b.number(args[0]), 0, 1)
	case "unfence":
		b.setBroker(b.number(args[0]), 0, -1)
	case "stop":
		b.setBroker(b.number(args[0]), 1, 1)
		b.setBroker(b.number(args[0]), 0, 1)
	case "start":
		b.start(b.number(args[0]))
	case "delete":
		b.record(removeTopic, 0, b.topicID, noTags)
	case "wait":
		b.nowMs += 10 * minuteMs
		b.record(noOp, 0, noTags)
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
	b.record(partitionRecord, 0, int32(0), b.topicID, list(replicas), list(replicas), list(nil), list(nil), replicas[0], int32(0), int32(0), noTags)
}

func (b *builder) start(id int32) {
	epoch := int64(len(b.metadata))
	b.brokerEpochs[id] = epoch
	const emptyList, nullRack, fenced = byte(1), byte(0), true
	b.record(registerBroker, 0, id, [2]int64{1, epoch}, epoch, emptyList, emptyList, nullRack, fenced, noTags)
	b.setBroker(id, 0, -1)
}

// setBroker changes a registration. Tag 0 is "fenced" and tag 1 is "inControlledShutdown".
func (b *builder) setBroker(id int32, tag byte, value int8) {
	b.record(registrationChange, 1, id, b.brokerEpochs[id], byte(1), tag, byte(1), value)
}

func (b *builder) change(options []string) {
	var fields []byte
	for tag, name := range []string{0: "isr=", 1: "leader=", 2: "replicas=", 6: "elr=", 7: "last="} {
		for _, option := range options {
			if value, ok := strings.CutPrefix(option, name); ok && name != "" {
				payload := list(b.numbers(value))
				if name == "leader=" {
					payload = encode(b.number(value))
				}
				fields = encode(fields, byte(tag), byte(len(payload)), payload)
			}
		}
	}
	b.record(partitionChange, 2, int32(0), b.topicID, byte(len(options)), fields)
}

func (b *builder) record(kind, version byte, fields ...any) {
	const frameVersion = 1
	value := append([]byte{frameVersion, kind, version}, encode(fields...)...)
	b.metadata = append(b.metadata, logtest.Batch{BaseOffset: int64(len(b.metadata)), Epoch: 1, Records: []logtest.Record{{Timestamp: b.nowMs, Value: value}}})
}

func (c *controller) metadataLog() string {
	var data []byte
	for _, batch := range c.metadata {
		data = append(data, batch.Encode()...)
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

// encode joins values of fixed size, big-endian.
func encode(values ...any) (out []byte) {
	for _, v := range values {
		var err error
		if out, err = binary.Append(out, binary.BigEndian, v); err != nil {
			panic(err)
		}
	}
	return out
}

// text and list are Kafka's compact encodings, for fewer than 127 elements.
func text(s string) []byte    { return encode(byte(len(s)+1), []byte(s)) }
func list(ids []int32) []byte { return encode(byte(len(ids)+1), ids) }
