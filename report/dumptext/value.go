package dumptext

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/jsonpath"
	"kafsck/records/readable"
	"kafsck/records/registry"
)

// ValueFormat selects how text output shows keys, values and header values. JSON output uses base64
// for the stored bytes, unless the format is ValueRedacted.
type ValueFormat string

// The values of --value-format.
const (
	ValueAuto     ValueFormat = "auto" // JSON objects and arrays as they are, other text in quotes, anything else as hex
	ValueText     ValueFormat = "text"
	ValueHex      ValueFormat = "hex"
	ValueBase64   ValueFormat = "base64"
	ValueRedacted ValueFormat = "redacted" // size and SHA-256 only
	ValueSchema   ValueFormat = "schema"   // Schema Registry framing as JSON, anything else like auto
)

// ValueFormats lists the values that --value-format accepts.
var ValueFormats = []ValueFormat{ValueAuto, ValueText, ValueHex, ValueBase64, ValueRedacted, ValueSchema}

// Show formats b on one line that is safe for a terminal. It shows at most max bytes, followed by
// the full size if there are more. A max of 0 means no limit. A nil b is shown as "null".
func (f ValueFormat) Show(b []byte, max int) string { return string(f.append(nil, b, max)) }

// ShowDecoded is Show for a key or value that may have a decoded or a readable form.
func (f ValueFormat) ShowDecoded(b []byte, v *registry.Value, form *readable.Form, max int) string {
	return string(f.appendDecoded(nil, b, v, form, max))
}

// append appends the result of Show to dst.
func (f ValueFormat) append(dst, b []byte, max int) []byte {
	if b == nil {
		return append(dst, "null"...)
	}
	if f == ValueAuto || f == ValueSchema {
		f = guess(b)
	}
	if f == ValueRedacted {
		return fmt.Appendf(dst, "(%s, sha256 %s…)", words.ExactBytes(len(b)), Sha256Hex(b)[:16])
	}
	shown := b
	if max > 0 && len(b) > max {
		shown = b[:max]
		if f == ValueText || f == valueBare {
			shown = visible.WholeRunes(shown)
		}
	}
	switch f {
	case ValueHex:
		dst = hex.AppendEncode(append(dst, "0x"...), shown)
		if len(shown) == len(b) {
			dst = append(dst, ' ')
			return appendSize(dst, b)
		}
	case ValueBase64:
		dst = base64.StdEncoding.AppendEncode(dst, shown[:len(shown)-excessForBase64(shown, b)])
	case valueBare:
		dst = appendEscaped(dst, shown)
	default:
		dst = append(appendInQuotes(append(dst, '"'), shown), '"')
	}
	if len(shown) < len(b) {
		dst = appendSize(append(dst, "… "...), b)
	}
	return dst
}

// appendDecoded shows the decoded or the readable form of b if there is one, and says which it is.
func (f ValueFormat) appendDecoded(dst, b []byte, v *registry.Value, form *readable.Form, max int) []byte {
	switch {
	case f == ValueRedacted:
		return f.append(dst, b, max)
	case v.JSON() != nil:
		return appendLabel(valueBare.append(dst, v.JSON(), max), v.Label())
	}
	dst = f.append(dst, form.Or(b), max)
	if form != nil {
		dst = appendLabel(dst, form.Label)
	}
	if v != nil {
		dst = appendLabel(dst, v.Label())
	}
	return dst
}

func appendLabel(dst []byte, label string) []byte {
	if label == "" {
		return dst
	}
	return fmt.Appendf(dst, " (%s)", visible.Escape(label))
}

func appendSize(dst, b []byte) []byte {
	return append(append(append(dst, '('), words.ExactBytes(len(b))...), ')')
}

// appendEscaped appends b after visible.Escape, with a fast path for printable ASCII.
func appendEscaped(dst, b []byte) []byte {
	for _, c := range b {
		if c < 0x20 || c > 0x7e {
			return append(dst, visible.Escape(string(b))...)
		}
	}
	return append(dst, b...)
}

// appendInQuotes is appendEscaped for text between double quotes.
func appendInQuotes(dst, b []byte) []byte {
	if bytes.IndexByte(b, '"') < 0 && bytes.IndexByte(b, '\\') < 0 {
		return appendEscaped(dst, b)
	}
	return append(dst, visible.EscapeQuoted(string(b))...)
}

// valueBare is an internal format that shows text without quotes.
const valueBare ValueFormat = "bare"

func guess(b []byte) ValueFormat {
	if !visible.IsText(b) {
		return ValueHex
	}
	if isBareJSON(b) {
		return valueBare
	}
	return ValueText
}

// isBareJSON reports whether b is JSON that a search finds again if it is printed without quotes.
func isBareJSON(b []byte) bool {
	trimmed := bytes.TrimRight(b, "\r\n")
	if len(trimmed) < 2 || !strings.Contains("{[", string(trimmed[:1])) || !strings.Contains("}]", string(trimmed[len(trimmed)-1:])) {
		return false
	}
	hasBackslash := bytes.IndexByte(b, '\\') >= 0
	return jsonpath.Valid(b) && !(hasBackslash && visible.IsAmbiguous(string(b)))
}

// excessForBase64 returns how many bytes to drop from a shortened value so that its length is a
// multiple of three. Otherwise base64 padding would appear in the middle of the value.
func excessForBase64(shown, whole []byte) int {
	if len(shown) == len(whole) {
		return 0
	}
	return len(shown) % 3
}

// Sha256Hex returns the SHA-256 of b in hexadecimal.
func Sha256Hex(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
