package recordlist

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"kafsck/batch"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/visible"
	"kafsck/query"
	"kafsck/segment"
	"kafsck/tui/internal/record"
	"kafsck/tui/internal/ui"
)

// Query is what a search looks for: a text, a key or a condition.
type Query struct {
	text      string
	keys      [][]byte // the forms in which a key may be stored
	condition *query.Condition
	// pattern is set for a text with special characters. Any other text is found faster without it.
	pattern *regexp.Regexp
}

var errEmptyQuery = errors.New("type what to look for")

// TextQuery finds a text in keys and values, as [ui.Pattern] reads it. A text that starts with "=" is a condition.
func TextQuery(text string) (Query, error) {
	if expression, is := strings.CutPrefix(text, "="); is {
		return WhereQuery(expression)
	}
	if text == "" {
		return Query{}, errEmptyQuery
	}
	q := Query{text: text}
	if regexp.QuoteMeta(text) != text {
		q.pattern = ui.Pattern(text)
	}
	return q, nil
}

// KeyQuery finds the records with a key, typed as the list shows it: text, JSON, or 0x and hex. In Kafka's own logs it
// also finds the records about a group, a topic or a partition of that name.
func KeyQuery(text string) (Query, error) {
	if text == "" {
		return Query{}, errEmptyQuery
	}
	q := Query{text: text, keys: [][]byte{[]byte(text)}}
	if digits, is := strings.CutPrefix(text, "0x"); is {
		if key, err := hex.DecodeString(digits); err == nil {
			q.keys = append(q.keys, key)
		}
	}
	if len(text) >= 2 && text[0] == '"' && text[len(text)-1] == '"' {
		q.keys = append(q.keys, []byte(text[1:len(text)-1]))
	}
	return q, nil
}

func exactKey(key []byte) Query { return Query{text: record.Cell(key), keys: [][]byte{key}} }

// WhereQuery finds the records that match a condition in the language of --where.
func WhereQuery(expression string) (Query, error) {
	if expression = strings.TrimSpace(expression); expression == "" {
		return Query{}, errEmptyQuery
	}
	c, err := query.Compile(expression, []*query.Kind{query.Record, query.LegacyRecord})
	if err != nil {
		return Query{}, ui.WhereProblem(err)
	}
	return Query{text: expression, condition: c}, nil
}

func (q Query) isKey() bool  { return q.keys != nil }
func (q Query) isText() bool { return q.keys == nil && q.condition == nil }

// ignoresCase reports whether a text has letters, but no capitals.
func (q Query) ignoresCase() bool {
	return strings.ContainsFunc(q.text, unicode.IsLower) && !strings.ContainsFunc(q.text, unicode.IsUpper)
}

// phrase completes "3 records …".
func (q Query) phrase() string {
	switch {
	case q.isKey():
		return "with key " + q.text
	case q.isText():
		return `with "` + q.text + `"`
	}
	return "where " + q.text
}

// expression returns the query as a --where expression.
func (q Query) expression() string {
	switch text := strconv.Quote(q.text); {
	case q.isKey():
		return "key == " + strconv.Quote(string(lists.Last(q.keys)))
	case q.pattern != nil:
		return fmt.Sprintf("key matches %q || value matches %[1]q", q.pattern)
	case q.isText() && q.ignoresCase():
		return "lower(key) contains " + text + " || lower(value) contains " + text
	case q.isText():
		return "key contains " + text + " || value contains " + text
	}
	return q.text
}

// matcher applies a query to the records of one log after another. It is for one goroutine.
type matcher struct {
	Query
	decoder record.Decoder
	needle  []byte  // what every match of a text begins with
	fold    *folder // nil if the case matters

	where *query.Matcher
	line  query.Line
	// undecodable counts the records that could not be decoded to test a condition.
	undecodable int64
	cause       string // why the first of them could not be decoded
}

func (q Query) matcher() *matcher {
	needle := q.text
	if q.pattern != nil {
		needle, _ = regexp.MustCompile(strings.TrimPrefix(q.pattern.String(), ui.IgnoreCase)).LiteralPrefix()
	}
	m := &matcher{Query: q, needle: []byte(needle)}
	if q.condition != nil {
		m.where = q.condition.Matcher()
	} else if q.isText() && q.ignoresCase() {
		m.fold = newFolder(needle)
	}
	return m
}

// begin prepares for the records of a source.
func (m *matcher) begin(s *source) {
	m.decoder, m.line.At = s.decoder, s.at
	if c := m.condition; c != nil && !c.NeedsSchemas() && !c.ReadsKeyOrValue() {
		m.decoder = m.decoder.WithoutSchemas()
	}
}

// mayMatch reports false for a batch that is sure to have no match, without decoding its records.
func (m *matcher) mayMatch(f *segment.Frame) bool {
	switch {
	case f.Kind != segment.Batch || f.Damage != nil || f.Raw == nil:
		return true
	case m.condition != nil && m.condition.OfBatch():
		m.line = query.Line{Kind: query.Record, At: m.line.At, Frame: f}
		return m.where.Match(&m.line)
	case m.isText() && !m.decoder.Decodes() && f.Batch.Attributes.Codec() == batch.None:
		return m.needleIn(f.Raw) >= 0
	}
	return true
}

func (m *matcher) matches(r *record.Record) bool {
	switch {
	case m.condition != nil:
		m.decoder.Describe(r, &m.line)
		if cause := m.condition.UndecodableCause(&m.line); cause != "" {
			m.undecodable, m.cause = m.undecodable+1, cmp.Or(m.cause, cause)
		}
		return m.where.Match(&m.line)
	case r.IsControl():
		return false
	case m.isKey() && m.hasKey(r):
		return true
	case m.isText() && (m.contains(r.Key) || !m.decoder.IsSecret(&r.Record) && m.contains(r.Value)):
		return true
	}
	switch own := m.decoder.Own(r); {
	case m.isKey():
		return own != nil && own.IsAbout(m.text)
	case own != nil && m.contains([]byte(own.String())):
		return true
	}
	return m.decoder.Decodes() && (m.contains(m.decoder.DecodedKey(r)) || m.contains(m.decoder.DecodedValue(r)))
}

func (m *matcher) hasKey(r *record.Record) bool {
	if r.Key == nil {
		return false
	}
	for _, key := range m.keys {
		if bytes.Equal(r.Key, key) {
			return true
		}
	}
	decoded := m.decoder.DecodedKey(r)
	if decoded == nil {
		return false
	}
	var text string
	return string(decoded) == m.text || decoded[0] == '"' && json.Unmarshal(decoded, &text) == nil && text == m.text
}

func (m *matcher) contains(b []byte) bool { return m.index(b) >= 0 }

// index returns where the text matches in b, or -1. Null matches nothing.
func (m *matcher) index(b []byte) int {
	at := m.needleIn(b)
	if at < 0 || m.pattern == nil {
		return at
	}
	if found := m.pattern.FindIndex(b); found != nil && b != nil {
		return found[0]
	}
	return -1
}

func (m *matcher) needleIn(b []byte) int {
	if m.fold != nil {
		return m.fold.index(b)
	}
	return bytes.Index(b, m.needle)
}

// excerpt returns a cell that shows the value from shortly before the match, or "" if the usual cell already shows the
// match.
func (m *matcher) excerpt(r *record.Record) string {
	const lead = 12
	if !m.isText() || m.decoder.IsOwn() {
		return ""
	}
	value := m.decoder.DecodedValue(r)
	if value == nil {
		value = r.Value
	}
	at := min(m.index(value), len(value))
	if at <= lead || !visible.IsText(value) {
		return ""
	}
	for at -= lead; at > 0 && !utf8.RuneStart(value[at]); at-- {
	}
	return "…" + string(visible.WholeRunes(value[at:min(at+160, len(value))]))
}

// folder finds a lower-case text in any case.
type folder struct {
	needle  []byte
	rough   []byte // needle with bit 5 set in every byte; nil if it has letters outside ASCII
	scratch []byte
}

func newFolder(text string) *folder {
	f := &folder{needle: []byte(text)}
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf && unicode.IsLower(r) }) {
		f.rough = setCaseBit(nil, f.needle)
	}
	return f
}

// index returns the approximate position of the text in b, or -1. Setting bit 5 lowers ASCII capitals eight bytes at a
// time. That also makes some other bytes equal, so each candidate is compared again.
func (f *folder) index(b []byte) int {
	if f.rough == nil {
		return bytes.Index(bytes.ToLower(b), f.needle)
	}
	f.scratch = setCaseBit(f.scratch, b)
	for at := 0; ; at++ {
		i := bytes.Index(f.scratch[at:], f.rough)
		if i < 0 {
			return -1
		}
		if at += i; bytes.EqualFold(b[at:at+len(f.needle)], f.needle) {
			return at
		}
	}
}

// setCaseBit returns b with bit 5 set in every byte, reusing buffer.
func setCaseBit(buffer, b []byte) []byte {
	if cap(buffer) < len(b) {
		buffer = make([]byte, len(b))
	}
	out, i := buffer[:len(b)], 0
	for ; i+8 <= len(b); i += 8 {
		binary.LittleEndian.PutUint64(out[i:], binary.LittleEndian.Uint64(b[i:])|0x2020202020202020)
	}
	for ; i < len(b); i++ {
		out[i] = b[i] | 0x20
	}
	return out
}
