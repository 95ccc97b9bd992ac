package registry

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/avro"

	"kafsck/internal/formats/wire"
)

// avroReader turns Avro's binary encoding straight into JSON. The library's decoder would lose
// the order of fields, and it bounds each array but not their total.
type avroReader struct {
	*wire.Reader
	out   *output
	named map[string]*avro.SchemaNode
}

func decodeAvro(out *output, payload []byte, root *avro.SchemaNode, named map[string]*avro.SchemaNode) error {
	r := avroReader{wire.New(payload), out, named}
	if root.Type == "bytes" { // Confluent's serializers write these without a length
		r.bytes(root, r.Bytes(r.Remaining()))
	} else {
		r.value(root, "", 0)
	}
	if r.Remaining() > 0 {
		r.Fail("more bytes follow the value")
	}
	return r.Err()
}

func (r *avroReader) value(n *avro.SchemaNode, namespace string, depth int) {
	if err := cmp.Or(r.Err(), r.out.check(depth)); err != nil {
		r.Fail(err.Error())
		return
	}
	switch n.Type {
	case "null":
		r.out.WriteString("null")
	case "boolean":
		r.out.scalar(r.Bool())
	case "int", "long":
		r.out.scalar(logicalInteger(n.LogicalType, r.Varlong()))
	case "float":
		r.out.scalar(math.Float32frombits(bits.ReverseBytes32(r.Uint32())))
	case "double":
		r.out.scalar(math.Float64frombits(bits.ReverseBytes64(uint64(r.Int64()))))
	case "string":
		r.out.scalar(r.string())
	case "bytes":
		r.bytes(n, r.Bytes(r.Varlong()))
	case "fixed":
		r.bytes(n, r.Bytes(int64(n.Size)))
	case "enum":
		if i, ok := r.choice("enum", len(n.Symbols)); ok {
			r.out.scalar(n.Symbols[i])
		}
	case "union":
		if i, ok := r.choice("union", len(n.Branches)); ok {
			r.value(&n.Branches[i], namespace, depth)
		}
	case "array":
		r.out.WriteByte('[')
		for range r.items {
			r.out.next()
			r.value(n.Items, namespace, depth+1)
		}
		r.out.WriteByte(']')
	case "map":
		r.out.WriteByte('{')
		for range r.items {
			r.out.field(r.string())
			r.value(n.Values, namespace, depth+1)
		}
		r.out.WriteByte('}')
	case "record", "error":
		r.out.WriteByte('{')
		for i := 0; i < len(n.Fields) && r.Err() == nil; i++ {
			r.out.field(n.Fields[i].Name)
			r.value(&n.Fields[i].Type, n.Namespace, depth+1)
		}
		r.out.WriteByte('}')
	default:
		if target := cmp.Or(r.named[fullName(namespace, n.Type)], r.named[n.Type]); target != nil {
			r.value(target, namespace, depth)
		} else {
			r.Fail("unknown type " + n.Type)
		}
	}
}

// items yields once for each item in the blocks of an array or map.
func (r *avroReader) items(yield func() bool) {
	for count := r.Varlong(); count != 0; count = r.Varlong() {
		if count < 0 {
			count = -count
			r.Varlong() // the block's size in bytes
		}
		for range uint64(count) {
			if r.Err() != nil || !yield() {
				return
			}
		}
	}
}

func (r *avroReader) choice(kind string, choices int) (int64, bool) {
	i := r.Varlong()
	if i < 0 || i >= int64(choices) {
		r.Fail(fmt.Sprintf("%s index %d is out of range", kind, i))
	}
	return i, r.Err() == nil
}

func (r *avroReader) string() string {
	b := r.Bytes(r.Varlong())
	if !utf8.Valid(b) {
		r.Fail("a string is not UTF-8")
	}
	return string(b)
}

func (r *avroReader) bytes(n *avro.SchemaNode, b []byte) {
	switch {
	case n.LogicalType == "decimal":
		if err := r.out.decimal(b, n.Scale); err != nil {
			r.Fail(err.Error())
		}
	case n.LogicalType == "uuid" && len(b) == 16:
		r.out.scalar(formatUUID(b))
	default:
		r.out.scalar(b)
	}
}

// logicalInteger returns dates and times in ISO 8601. Other numbers, and times out of range,
// stay numbers.
func logicalInteger(logical string, n int64) any {
	const day = 24 * 60 * 60
	var t time.Time
	kind, unit, _ := strings.Cut(strings.TrimPrefix(logical, "local-"), "-")
	switch {
	case logical == "date" && n == int64(int32(n)):
		t = time.Unix(n*day, 0)
	case unit == "millis":
		t = time.UnixMilli(n)
	case unit == "micros":
		t = time.UnixMicro(n)
	case unit == "nanos":
		t = time.Unix(0, n)
	default:
		return n
	}
	switch t = t.UTC(); {
	case t.Year() < 0 || t.Year() > 9999:
	case kind == "date":
		return t.Format(time.DateOnly)
	case kind == "time" && n >= 0 && t.Unix() < day:
		return t.Format("15:04:05.999999999")
	case strings.HasPrefix(logical, "local-timestamp"):
		return t.Format("2006-01-02T15:04:05.999999999")
	case kind == "timestamp":
		return t.Format(time.RFC3339Nano)
	}
	return n
}
