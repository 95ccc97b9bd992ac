package query

import (
	"encoding/json"
	"math"
	"strconv"
	"time"

	"kafsck/internal/parse"
)

// Type is the type of a field or subexpression.
type Type uint8

// The types. A time is held as milliseconds since 1970.
const (
	Number Type = iota + 1
	Text
	Bool
	Time
	// Open is the type of a value whose real type is known only when it is read, such as a path into a decoded record
	// or a table cell. The value is converted to the type that it is compared with.
	Open
	null // the literal nil
)

// String returns the name of the type as used in messages.
func (t Type) String() string {
	switch t {
	case Number:
		return "a number"
	case Text:
		return "text"
	case Bool:
		return "true or false"
	case Time:
		return "a time"
	case null:
		return "nil"
	}
	return "of no fixed type"
}

// value is the value of a field on one line. ok is false if the line lacks it.
type value struct {
	n     int64
	float float64 // replaces n unless it is 0
	s     string
	b     bool
	ok    bool
}

func number(n int64) value { return value{n: n, ok: true} }
func text(s string) value  { return value{s: s, ok: true} }
func truth(b bool) value   { return value{b: b, ok: true} }

var absent value

// of converts a decoded value to a type. A value that cannot be converted counts as missing.
func of(v any, shown string, as Type) value {
	switch as {
	case Bool:
		if b, ok := v.(bool); ok {
			return truth(b)
		}
	case Number:
		if n, ok := integer(v); ok {
			return number(n)
		}
	case Time:
		switch v := v.(type) {
		case time.Time:
			return number(v.UnixMilli())
		case string:
			if t, ok := parse.Date(v); ok {
				return number(t.First)
			}
		}
		if n, ok := integer(v); ok {
			return number(n)
		}
	case Text:
		switch v := v.(type) {
		case nil:
			return absent
		case string:
			return text(v)
		case time.Time:
			return text(v.UTC().Format(time.RFC3339Nano))
		case bool:
			return text(strconv.FormatBool(v))
		case json.Number:
			return text(v.String())
		case map[string]any, []any:
			return absent
		}
		if n, ok := integer(v); ok && shown == "" {
			return text(strconv.FormatInt(n, 10))
		}
		return text(shown)
	default: // only test for presence
		if v != nil {
			return value{ok: true}
		}
	}
	return absent
}

// integer converts v to an int64. A fraction, which a size in a table may have, is rounded down.
func integer(v any) (int64, bool) {
	switch n := v.(type) {
	case int:
		return int64(n), true
	case int8:
		return int64(n), true
	case int16:
		return int64(n), true
	case int32:
		return int64(n), true
	case int64:
		return n, true
	case uint8:
		return int64(n), true
	case uint16:
		return int64(n), true
	case uint32:
		return int64(n), true
	case uint64:
		return int64(min(n, math.MaxInt64)), true
	case float64:
		if f := math.Floor(n); f >= -1<<63 && f < 1<<63 {
			return int64(f), true
		}
	case json.Number:
		if i, err := n.Int64(); err == nil {
			return i, true
		}
		if f, err := n.Float64(); err == nil {
			return integer(f)
		}
	case string:
		// Kafka's own tools print an int64 beyond 2⁵³ as a string.
		if i, err := strconv.ParseInt(n, 10, 64); err == nil {
			return i, true
		}
	case time.Duration:
		return n.Milliseconds(), true
	}
	return 0, false
}

// length is how many elements a list or an object has.
func length(v any) value {
	switch v := v.(type) {
	case []any:
		return number(int64(len(v)))
	case map[string]any:
		return number(int64(len(v)))
	case string:
		return number(int64(len(v)))
	}
	return absent
}
