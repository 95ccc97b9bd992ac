package registry

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/batch"
	"kafsck/internal/visible"
)

// part is the key or the value of a record.
type part struct {
	isKey   bool
	topic   string // empty if unknown
	data    []byte
	headers []batch.RecordHeader
}

// MayBeFramed is a quick test of a key or value. If it is false, and MayNameSchema is false for all headers, Decode
// returns nothing for it.
func MayBeFramed(b []byte) bool { return len(b) > 0 && framingStarts[b[0]] && beginsLikeFraming(b) }

// framingStarts has the first bytes of all framings.
var framingStarts = [256]bool{0: true, 1: true, 3: true, 0xc3: true, 'O': true}

func beginsLikeFraming(b []byte) bool {
	if b[0] == 0 {
		return len(b) >= 5 && !isSmallLong(b)
	}
	return b[0] <= 3 || bytes.HasPrefix(b, []byte(singleObjectMagic)) || bytes.HasPrefix(b, []byte(containerMagic))
}

// isSmallLong reports whether LongSerializer has written a number that would otherwise be taken for the schema id 0.
func isSmallLong(b []byte) bool { return len(b) == 8 && binary.BigEndian.Uint64(b) < 1<<24 }

// MayNameSchema is a quick test of the name of a header. See MayBeFramed.
func MayNameSchema(header []byte) bool {
	return len(header) > len(apicurioPrefix) && hasSchemaHeaderName(header)
}

func hasSchemaHeaderName(header []byte) bool {
	return bytes.HasSuffix(header, []byte("_schema_id")) || bytes.HasPrefix(header, []byte(apicurioPrefix))
}

const (
	apicurioPrefix    = "apicurio."
	singleObjectMagic = "\xc3\x01"
	containerMagic    = "Obj\x01"
)

// choose returns the first string for a key and the second for a value.
func (p *part) choose(forKey, forValue string) string {
	if p.isKey {
		return forKey
	}
	return forValue
}

// subject returns the subject that Confluent's serializers use by default.
func (p *part) subject() string { return p.topic + p.choose("-key", "-value") }

// idHeader returns the header in which Confluent's serializers can put the framing, or nil.
func (p *part) idHeader() (value []byte) {
	for _, h := range p.headers {
		if h.Key == p.choose("__key_schema_id", "__value_schema_id") {
			value = h.Value
		}
	}
	return value
}

// The framings that kafsck recognises but does not decode. These are the values of Value.Framing.
const (
	framingGlue         = "AWS Glue"
	framingApicurio     = "Apicurio"
	framingSingleObject = "Avro single-object"
	framingContainer    = "Avro container file"
)

// hasApicurioHeader reports whether a header names the schema in Apicurio's way. The payload then
// has no framing of its own.
func (p *part) hasApicurioHeader() bool {
	return slices.ContainsFunc(p.headers, func(h batch.RecordHeader) bool {
		name, ok := strings.CutPrefix(h.Key, p.choose("apicurio.key.", "apicurio.value."))
		return ok && (name == "globalId" || name == "contentId" || name == "contentHash" || name == "artifactId")
	})
}

// otherFraming names the framing of data that lacks Confluent's framing. It returns "" if it recognises none.
func (p *part) otherFraming() string {
	_, isGlue := GluePayload(p.data)
	switch b := p.data; {
	case p.hasApicurioHeader():
		if json.Valid(b) {
			return "" // JSON can be shown and filtered without its schema.
		}
		return framingApicurio
	case isGlue:
		return framingGlue
	case len(b) >= 9 && b[0] == 0 && isSmallID(binary.BigEndian.Uint64(b[1:])) && !p.mayBeNumbers():
		return framingApicurio // a zero byte and an id of eight bytes
	case len(b) >= 10 && bytes.HasPrefix(b, []byte(singleObjectMagic)) && !p.mayBeNumbers():
		return framingSingleObject
	case bytes.HasPrefix(b, []byte(containerMagic)):
		return framingContainer
	}
	return ""
}

// GluePayload returns what follows the framing of AWS Glue, which is a version, a codec and the UUID of a schema.
func GluePayload(b []byte) (payload []byte, isGlue bool) {
	const version, uncompressed, zlib, headerSize = 3, 0, 5, 18
	if len(b) < headerSize || b[0] != version {
		return nil, false
	}
	return b[headerSize:], b[1] == uncompressed || b[1] == zlib
}

func isSmallID(id uint64) bool { return id > 0 && id < 1<<32 }

// mayBeNumbers reports whether the data has the size of the binary numbers that Kafka's own
// serializers write. Those often start with a zero byte, just like the framing. A long has 8 bytes.
// A key may also be a UUID, or a long followed by the window times that Kafka Streams appends.
func (p *part) mayBeNumbers() bool {
	size := len(p.data)
	return size == 8 || p.isKey && (size == 16 || size == 20 || size == 24)
}

// isPlainNumber decides whether data that starts like Confluent's framing is in fact a number.
// v is the result of decoding it with one of the candidates.
func (r *Registry) isPlainNumber(p *part, v *Value, candidates []*schema) bool {
	switch {
	case !p.mayBeNumbers() || r.subjects[p.subject()]:
		return false
	case len(candidates) == 0:
		return true
	case len(p.data) != 8:
		return false // A known id is unlikely to appear by chance in the longer forms.
	}
	// A long of 2^24 or more can look like Confluent's framing with a small schema id. Its
	// remaining three bytes may then happen to be valid for that schema.
	return v.Failed() || p.isKey && p.topic != "" && belongsToOtherTopics(candidates[0], p)
}

// belongsToOtherTopics reports whether a schema is registered only for the keys or values of other
// topics. A mirrored topic, such as dc1.orders, counts as its original.
func belongsToOtherTopics(s *schema, p *part) bool {
	return !slices.ContainsFunc(s.subjects, func(subject string) bool {
		namedAfterTopic := strings.HasSuffix(subject, "-key") || strings.HasSuffix(subject, "-value")
		return !namedAfterTopic || strings.HasSuffix(p.subject(), "."+subject)
	})
}

// IsOpaque reports whether a key or value without a recognised framing is binary data that may
// have fields, such as Avro or Protobuf without a schema id. A filter cannot look into it. Text and
// plain numbers are not opaque.
func IsOpaque(b []byte) bool {
	mayHaveID := len(b) == 8 && b[0] == 0 && int32(binary.BigEndian.Uint32(b[1:])) > 0
	if isNumber := len(b) == 2 || len(b) == 4 || len(b) == 8; isNumber && !mayHaveID {
		return false
	}
	return hasControl(b) || (!utf8.Valid(b) && !visible.IsText(b))
}

// hasControl reports whether b has a control character that is unusual in text. A filter asks this of every record, so
// it passes over eight bytes at a time if none of them is below a space.
func hasControl(b []byte) bool {
	const ones = 0x0101010101010101
	isControl := func(c byte) bool { return c < ' ' && !strings.ContainsRune("\t\n\r\x1b", rune(c)) }
	for ; len(b) >= 8; b = b[8:] {
		word := binary.LittleEndian.Uint64(b)
		if (word-ones*' ')&^word&(ones*0x80) != 0 && slices.ContainsFunc(b[:8], isControl) {
			return true
		}
	}
	return slices.ContainsFunc(b, isControl)
}
