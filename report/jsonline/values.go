package jsonline

import (
	"fmt"
	"time"
	"unicode/utf8"

	"kafsck/epoch"
	"kafsck/incident/model"
)

// BrokerID identifies a broker in JSON. It is the broker's id if that is known, and otherwise the
// name of its folder.
type BrokerID any

// BrokerOf returns the id of a broker, or its name if the id is not known.
func BrokerOf(b model.BrokerRef) BrokerID {
	if b.Known {
		return b.ID
	}
	return b.Name
}

// Text returns nil, which JSON shows as null, for an empty string.
func Text(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// RawBytes returns the bytes of a name that a JSON string cannot represent exactly.
func RawBytes(s string) []byte {
	if utf8.ValidString(s) {
		return nil
	}
	return []byte(s)
}

// Hex32 formats a CRC.
func Hex32(n uint32) string { return fmt.Sprintf("0x%08x", n) }

// AtLeast0 returns nil, which JSON shows as null, for a negative number. Negative numbers stand for
// unknown values.
func AtLeast0[N int32 | int64](n N) *N {
	if n < 0 {
		return nil
	}
	return &n
}

// OrEmpty makes a nil list encode as [] instead of null.
func OrEmpty[T any](list []T) []T { return append([]T{}, list...) }

// BrokersOf is BrokerOf for a list. It never returns nil.
func BrokersOf(refs []model.BrokerRef) []BrokerID {
	ids := make([]BrokerID, len(refs))
	for i, b := range refs {
		ids[i] = BrokerOf(b)
	}
	return ids
}

// Timestamp converts milliseconds since 1970 to RFC 3339 text, and also returns the number itself.
// Both results are nil if the number is negative. Only the text is nil if RFC 3339 cannot express
// the year.
func Timestamp(ms int64) (*string, *int64) {
	if ms < 0 {
		return nil, nil
	}
	t := time.UnixMilli(ms).UTC()
	if t.Year() > 9999 {
		return nil, &ms
	}
	s := t.Format("2006-01-02T15:04:05.000Z")
	return &s, &ms
}

// Epochs writes entries as [epoch, start offset].
func Epochs(entries []epoch.Entry) [][2]int64 { return Pairs(entries[:min(len(entries), MaxEpochs)]) }

// Pairs writes entries as [epoch, start offset], without a limit.
func Pairs(c epoch.Cache) [][2]int64 {
	out := make([][2]int64, 0, len(c))
	for _, e := range c {
		out = append(out, [2]int64{int64(e.Epoch), e.StartOffset})
	}
	return out
}

// MaxEpochs limits the length of each list in an epochs line. Each election adds only one entry, so
// only a damaged or crafted file exceeds the limit.
const MaxEpochs = 100_000

// Subject is how every line about one partition begins.
type Subject struct {
	Type      string  `json:"type"`
	Partition string  `json:"partition"`
	TopicID   *string `json:"topicId"`
}

// About begins a line of the given type. An empty topic id becomes null.
func About(lineType, partition, topicID string) Subject {
	return Subject{Type: lineType, Partition: partition, TopicID: Text(topicID)}
}

// AboutPartition is About with the name and the topic id of p.
func AboutPartition(lineType string, p *model.Partition) Subject {
	return About(lineType, p.Name, p.TopicID)
}

// BrokerOrNull is BrokerOf, but returns nil if there is no broker.
func BrokerOrNull(b *model.BrokerRef) BrokerID {
	if b == nil {
		return nil
	}
	return BrokerOf(*b)
}

// Copy is how a line about one copy of a partition begins.
type Copy struct {
	Subject
	Broker BrokerID `json:"broker"`
	Dir    string   `json:"dir"`
}

// AboutCopy begins a line of the given type about c.
func AboutCopy(lineType string, p *model.Partition, c *model.Copy) Copy {
	return Copy{Subject: AboutPartition(lineType, p), Broker: BrokerOf(c.Broker), Dir: c.Dir}
}
