package recordlist

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
	"unicode/utf8"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/pattern"
	"kafsck/records/query"
	"kafsck/records/readable"
	"kafsck/records/search"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
)

// Query is what a search looks for: a text, a key or a condition.
type Query struct {
	text      string
	keys      [][]byte // the forms in which a key may be stored
	condition *query.Condition
	pattern   *pattern.Pattern // set for a text
	after     *row             // unless it is nil, only the records after it match
	// largest keeps only the largest matches. If nothing else is set, all records match.
	largest bool
	// isOfColumns means that the condition was typed as comparisons of columns or fields.
	isOfColumns bool
	// byTime orders the matches as the list of a topic does.
	byTime bool
	only   narrowing
}

var errEmptyQuery = errors.New("type what to look for")

// TextQuery finds a text in keys, values and headers, as [ui.Pattern] reads it. A text that starts with "=" is a condition.
func TextQuery(text string) (Query, error) {
	if expression, is := strings.CutPrefix(text, "="); is {
		return WhereQuery(expression)
	}
	if text == "" {
		return Query{}, errEmptyQuery
	}
	return Query{text: text, pattern: ui.Pattern(text)}, nil
}

// KeyQuery finds the records with a key, typed as the list shows it: text, JSON, or 0x and hex. In Kafka's own logs it
// also finds the records about a group, a topic or a partition of that name.
func KeyQuery(text string) (Query, error) {
	if text == "" {
		return Query{}, errEmptyQuery
	}
	q := Query{text: text, keys: [][]byte{[]byte(text)}}
	if key, isHex := visible.ParseHex(text); isHex {
		q.keys = append(q.keys, []byte(key))
	}
	for _, form := range readable.PrintedKeys(text) {
		q.keys = append(q.keys, []byte(form.Key))
	}
	return q, nil
}

func exactKey(key []byte) Query { return Query{text: record.Cell(key), keys: [][]byte{key}} }

var recordKinds = []*query.Kind{query.Record, query.LegacyRecord}

// WhereQuery finds the records that match a condition in the language of --where.
func WhereQuery(expression string) (Query, error) {
	if expression = strings.TrimSpace(expression); expression == "" {
		return Query{}, errEmptyQuery
	}
	c, err := query.Compile(expression, recordKinds)
	if err != nil {
		return Query{}, ui.WhereProblem(err)
	}
	return Query{text: expression, condition: c}, nil
}

func (q Query) matchesAll() bool { return q.text == "" }
func (q Query) isKey() bool      { return q.keys != nil }
func (q Query) isText() bool     { return q.keys == nil && q.condition == nil }

// phrase completes "3 records …".
func (q Query) phrase() string { return strings.TrimPrefix(q.typedPhrase()+q.only.phrase(), " ") }

func (q Query) typedPhrase() string {
	switch {
	case q.matchesAll():
		return ""
	case q.isKey():
		return "with key " + q.text
	case q.isText():
		return `with "` + q.text + `"`
	}
	return "where " + q.text
}

// command returns the verb and the arguments that find the same records, if they have at least leastBytes.
func (q Query) command(leastBytes int64) (verb string, args []string) {
	size := words.When(leastBytes > 0, "recordBytes >= "+ui.Itoa(leastBytes))
	switch condition := q.asCondition(size); {
	case q.matchesAll() || !q.isText():
		return "dump", []string{"--records", "--full", "--where", cmp.Or(condition, "recordBytes > 0")}
	case condition != "":
		args = []string{"--where", condition}
	}
	if q.pattern != nil && ui.IgnoresCase(q.text) {
		args = append(args, "-i")
	}
	quoted := regexp.QuoteMeta(q.text)
	_, err := pattern.Compile(nil, []string{q.text}, pattern.Options{Grep: true})
	switch {
	case quoted != q.text && q.pattern != nil && err == nil: // Without a pattern, the text was typed as a key.
		args = append(args, "-e", quoted, "-e")
	case quoted != q.text:
		args = append(args, "-F", "-e")
	case strings.HasPrefix(q.text, "-"):
		args = append(args, "-e")
	}
	return "grep", append(args, q.text)
}

// asCondition returns all of the query but its text in the language of --where, with a further condition. Both may be "".
func (q Query) asCondition(further string) string {
	further = allOf(q.only.condition(), further)
	switch {
	case q.isKey():
		return allOf(q.keyCondition(), further)
	case q.condition != nil:
		return allOf(words.If(further == "", q.text, "("+q.text+")"), further)
	}
	return further
}

// keyCondition returns the condition for the keys. The text as it was typed is one of them only if it stands for no other.
func (q Query) keyCondition() string {
	var keys []string
	for _, key := range q.keys[min(1, len(q.keys)-1):] {
		keys = lists.AppendNew(keys, visible.Quote(string(key)))
	}
	if len(keys) == 1 {
		return "key == " + keys[0]
	}
	return "key in [" + strings.Join(keys, ", ") + "]"
}

// forSearch returns the query in the form of package search.
func (q Query) forSearch() search.Query {
	return search.Query{Pattern: q.pattern, Keys: q.keys, Where: cmp.Or(q.only.compiled, q.condition)}
}

// searchLog describes a source for a search. Kafka's own records also match by the line that the list shows for them.
func searchLog(s *source, q search.Query, typed string) search.Log {
	d := &s.decoder
	log := search.Log{At: s.at, Topic: d.Topic(), Metadata: d.IsMetadata(), Internal: d.Internal(), Schemas: d.Schemas(), ShowsDecoded: d.Schemas() != nil}
	if s.bounded() {
		log.Offsets = search.Range{Given: true, First: s.from, Last: s.to - 1}
	}
	log.Describes = func(r *segment.Record) bool {
		own := s.decoder.Own((*record.Record)(r))
		switch {
		case own == nil:
			return false
		case q.Pattern == nil:
			return own.IsAbout(typed)
		}
		return q.Pattern.Match([]byte(own.String()))
	}
	return log
}

// excerpt returns a cell that shows the value from shortly before the match, or "" if the usual cell will do.
func (q Query) excerpt(d *record.Decoder, r *record.Record) string {
	const lead = 12
	if q.pattern == nil || d.IsOwn() {
		return ""
	}
	value := d.DecodedValue(r)
	if value == nil {
		value = r.Value
	}
	size := len(value)
	value = q.pattern.Reveal(value)
	match := q.pattern.FindIndex(value)
	isInCell := match == nil || (match[0] <= lead && len(value) == size)
	if isInCell || !visible.IsText(value) {
		return ""
	}
	at := max(match[0]-lead, 0)
	for at > 0 && !utf8.RuneStart(value[at]) {
		at--
	}
	end := min(at+160, len(value))
	return words.When(at > 0, "…") + string(visible.WholeRunes(value[at:end])) + words.When(end < len(value), "…") + " (" + words.ExactBytes(size) + ")"
}
