package registry

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"strings"
	"time"
	"unicode/utf8"

	"kafsck/internal/wire"
)

// avroReader turns Avro's binary encoding straight into JSON. That keeps the order of the fields,
// and lets one limit bound the whole output.
type avroReader struct {
	*wire.Reader
	out   *output
	types avroTypes
}

func decodeAvro(out *output, payload []byte, root *avroType, types avroTypes) error {
	r := avroReader{wire.New(payload), out, types}
	if root.kind == "bytes" { // Confluent's serializers write these without a length
		r.bytes(root, r.Bytes(r.Remaining()))
	} else {
		r.value(root, 0)
	}
	if r.Remaining() > 0 {
		r.Fail("more bytes follow the value")
	}
	return r.Err()
}

func (r *avroReader) value(n *avroType, depth int) {
	out := r.out
	if err := cmp.Or(r.Err(), out.check(depth)); err != nil {
		r.Fail(err.Error())
		return
	}
	switch n = r.types.resolve(n); n.kind {
	case "null":
		out.WriteString("null")
	case "boolean":
		out.scalar(r.Bool())
	case "int", "long":
		out.scalar(logicalInteger(n.logical, r.Varlong()))
	case "float":
		out.scalar(math.Float32frombits(bits.ReverseBytes32(r.Uint32())))
	case "double":
		out.scalar(math.Float64frombits(bits.ReverseBytes64(uint64(r.Int64()))))
	case "string":
		out.scalar(r.string())
	case "bytes":
		r.bytes(n, r.Bytes(r.Varlong()))
	case "fixed":
		r.bytes(n, r.Bytes(int64(n.size)))
	case "enum":
		if i, ok := r.choice("enum", len(n.symbols)); ok {
			out.scalar(n.symbols[i])
		}
	case "union":
		if i, ok := r.choice("union", len(n.branches)); ok {
			r.value(n.branches[i], depth)
		}
	case "array":
		out.WriteByte('[')
		for range r.items {
			out.next()
			r.value(n.element, depth+1)
		}
		out.WriteByte(']')
	case "map":
		out.WriteByte('{')
		for range r.items {
			out.field(r.string())
			r.value(n.element, depth+1)
		}
		out.WriteByte('}')
	case "record", "error":
		out.WriteByte('{')
		for i := 0; i < len(n.fields) && r.Err() == nil; i++ {
			out.field(n.fields[i].name)
			r.value(n.fields[i].typ, depth+1)
		}
		out.WriteByte('}')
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

func (r *avroReader) bytes(n *avroType, b []byte) {
	switch {
	case n.logical == "decimal":
		r.decimal(b, n.scale)
	case n.logical == "big-decimal": // The bytes hold the unscaled number and the scale, in Avro's encoding.
		inner := wire.New(b)
		if unscaled, scale := inner.Bytes(inner.Varlong()), inner.Varlong(); inner.Err() != nil || inner.Remaining() > 0 {
			r.Fail("a big-decimal is malformed")
		} else {
			r.decimal(unscaled, int(scale))
		}
	case n.logical == "uuid" && len(b) == 16:
		r.out.scalar(formatUUID(b))
	default:
		r.out.scalar(b)
	}
}

func (r *avroReader) decimal(unscaled []byte, scale int) {
	if err := r.out.decimal(unscaled, scale); err != nil {
		r.Fail(err.Error())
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
