package search

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"kafsck/internal/logtest"
)

// generator makes logs and queries from the same few words, so that they often match and often nearly do.
type generator struct{ *rand.Rand }

// vocabulary has the letters whose case folds across the border of ASCII, and what JSON has to escape.
var vocabulary = []string{
	"refund", "REFUND", "chargeback", "chargebac\u212a", "Kiss", "ki\u017fs", "kİss", "kıss", "Zoë", "ZOË", "ΣΊΣΥΦΟΣ", "σίσυφος",
	`say "hi"`, "a/b", "two\nlines", "😀", "\xff", "\ufffd", "17", "-", " ", "k", "@[", "`{", "true", "", strings.Repeat("0123456789", 8),
}

func (g generator) oneOf(list ...string) string { return list[g.IntN(len(list))] }
func (g generator) word() string                { return g.oneOf(vocabulary...) }
func (g generator) validWord() string           { return strings.ToValidUTF8(g.word(), "\ufffd") }

func (g generator) text() string {
	if g.IntN(2) == 0 {
		return g.word()
	}
	return strings.Repeat(".", g.IntN(40)) + g.word() + g.word() + strings.Repeat(".", g.IntN(2)*g.IntN(300))
}

// quoted writes a JSON string, sometimes with needless escapes.
func (g generator) quoted(s string) string {
	if g.IntN(4) > 0 {
		return `"` + strings.NewReplacer(`"`, `\"`, "\n", `\n`, "/", `\/`).Replace(s) + `"`
	}
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(s)) {
		fmt.Fprintf(&b, `\u%04x`, unit)
	}
	return `"` + b.String() + `"`
}

// The symbols of the enum are not in the stored bytes.
const avroSchema = `{"type":"record","name":"R","fields":[{"name":"name","type":{"type":"enum","name":"E","symbols":["refund","Kiss"]}},{"name":"n","type":"long"}]}`

func (g generator) payload() []byte {
	switch g.IntN(12) {
	case 0:
		return nil
	case 1: // Schema 2 is unknown.
		return binary.AppendVarint([]byte{0, 0, 0, 0, byte(1 + g.IntN(2)), byte(2 * g.IntN(2))}, int64(16+g.IntN(2)))
	case 2: // A worker will find this batch, which is not part of the log.
		return logtest.Batch{BaseOffset: g.Int64N(100), Records: logtest.Values(g.text())}.Encode()
	case 3, 4, 5, 6:
		number := g.oneOf("17", "1.7e1", `"17"`, "18", "true", " 17 ", "\n170e-1", `"1\u0037"`, "16.99999999999999999", "16.5", "-3", "1e999", `{"n":17}`)
		return fmt.Appendf(nil, `{%s:%s,%s:%s%s`, g.quoted("name"), g.quoted(g.text()), g.quoted("n"), number, g.oneOf("}", "}", `,"n":17}`, ""))
	}
	return []byte(g.text())
}

// frame returns a batch or a message with count offsets.
func (g generator) frame(base int64, count int) []byte {
	kind := g.IntN(10)
	if kind == 0 {
		return logtest.Marker{Offset: base, ProducerID: 1, Commit: true}.Batch().Encode()
	}
	b := logtest.Batch{BaseOffset: base, Epoch: int32(base / 20)}
	var messages []logtest.Message
	for i := range count {
		r := logtest.Record{Timestamp: g.Int64N(100), Key: g.payload(), Value: g.payload()}
		if g.IntN(3) == 0 {
			r.Headers = []logtest.Header{{Key: g.oneOf("trace", g.word()), Value: []byte(g.text())}}
		}
		b.Records = append(b.Records, r)
		messages = append(messages, logtest.Message{Magic: int8(base % 2), Offset: base + int64(i), Timestamp: r.Timestamp, Key: r.Key, Value: r.Value})
	}
	switch kind {
	case 1:
		return messages[0].Encode()
	case 2:
		return logtest.Wrapper(logtest.Codec(1+g.IntN(3)), messages...).Encode()
	case 3, 4, 5:
		b.Codec = logtest.Codec(1 + g.IntN(4))
	}
	return b.Encode()
}

func (g generator) segment(base int64) (file []byte) {
	for range g.IntN(25) {
		count := 1 + g.IntN(4)
		file = append(file, g.frame(base, count)...)
		base += int64(count)
	}
	for faults := g.IntN(4); faults > 0 && len(file) > 0; faults-- {
		at := g.IntN(len(file))
		switch g.IntN(6) {
		case 0:
			clear(file[at:min(at+g.IntN(900), len(file))])
		case 1:
			file = slices.Insert(file, at, g.payload()...)
		case 2:
			file = append(file[:max(at, len(file)-50)], make([]byte, g.IntN(2)*500)...)
		default:
			file[at] ^= 1 << g.IntN(8)
		}
	}
	return file
}

func (g generator) expression(depth int) string {
	if depth == 0 || g.IntN(4) == 0 {
		if g.IntN(4) > 0 {
			return regexp.QuoteMeta(g.validWord())
		}
		return g.oneOf(".", "^", "$", `\b`, `\B`, "(?m:^)", "(?m:$)", "[0-9]", "[kK]", "[^.]", "(?s:.*)", `[\x{fffd}a]`, `[^\s\S]`)
	}
	form := g.oneOf("A|B", "(A|B)", "AB", "AB", "(?i:A)", "(?i)AB", "(A)?B", "(A)+B", "(A)*B", "(A){0,2}B", "A(B){2}")
	return strings.NewReplacer("A", g.expression(depth-1), "B", g.expression(depth-1)).Replace(form)
}

func (g generator) condition(depth int) string {
	if depth > 0 && g.IntN(2) == 0 {
		return fmt.Sprintf(g.oneOf("(%s && %s)", "(%s || %s)", "(%s and !(%s))"), g.condition(depth-1), g.condition(depth-1))
	}
	field := g.oneOf("key", "value", "value.name", "value.name", "decodedKey.name", "value.n", `header("trace")`)
	word := g.validWord()
	return g.oneOf(
		field+g.oneOf(" == ", " != ", " contains ", " contains ", " not contains ", " startsWith ", " endsWith ")+strconv.Quote(word),
		strconv.Quote(word)+g.oneOf(" == ", " contains ")+field,
		fmt.Sprintf("%s in [%q, %q]", field, word, g.validWord()),
		fmt.Sprintf("%s matches %q", field, g.expression(2)),
		fmt.Sprintf("lower(%s) contains %q", field, strings.ToLower(word)),
		fmt.Sprintf("upper(%s) contains %q", field, strings.ToUpper(word)),
		g.oneOf("value.n", "value.n.n", "len(value.name)")+g.oneOf(" == ", " != ", " < ", " >= ")+g.oneOf("17", "16.5", "6"),
		g.oneOf("epoch == 1", `codec == "lz4"`, "value == nil", `controlType == "COMMIT"`),
	)
}

func (g generator) someRange(below int64) Range {
	first := g.Int64N(below)
	return Range{Given: g.IntN(6) == 0, First: first, Last: first + g.Int64N(below)}
}
