package search

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"unicode"
	"unicode/utf16"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
	"kafsck/records/pattern"
	"kafsck/records/query"
)

// escaped writes a JSON string in which each character has any of its spellings.
func (g generator) escaped(s string) string {
	short := map[rune]string{'"': `\"`, '\\': `\\`, '/': `\/`, '\b': `\b`, '\f': `\f`, '\n': `\n`, '\r': `\r`, '\t': `\t`}
	var b strings.Builder
	for _, r := range s {
		mustEscape := r < ' ' || r == '"' || r == '\\'
		switch {
		case !mustEscape && g.IntN(3) > 0:
			b.WriteRune(r)
		case short[r] != "" && g.IntN(2) == 0:
			b.WriteString(short[r])
		default:
			for _, unit := range utf16.AppendRune(nil, r) {
				fmt.Fprintf(&b, `\u`+g.oneOf("%02x", "%02X")+g.oneOf("%02x", "%02X"), unit>>8, unit&0xff)
			}
		}
	}
	return `"` + b.String() + `"`
}

// anyText has characters of all planes, and many of those that escapes consist of.
func (g generator) anyText() string {
	common := []rune("\\\\\"/\n\tu00fcnüÜKkſ東😀{&")
	text := make([]rune, 1+g.IntN(8))
	for i := range text {
		text[i] = common[g.IntN(len(common))]
		if g.IntN(2) == 0 {
			text[i] = g.Int32N(1 << (6 + g.IntN(15)))
		}
	}
	return string(text)
}

// queriesFor returns the ways to search for a text, by name.
func queriesFor(t *testing.T, text string) map[string]Query {
	t.Helper()
	queries := map[string]Query{}
	add := func(name string, texts, expressions []string, anyCase bool) {
		p, err := pattern.Compile(texts, expressions, pattern.Options{JSON: true, IgnoreCase: anyCase})
		if err != nil {
			t.Fatalf("%s for %q: %v, want a pattern", name, text, err)
		}
		queries[name] = Query{Pattern: p}
	}
	var ids []string
	for i := range 20 {
		ids = append(ids, strings.Repeat("x", 9+i))
	}
	otherCase := strings.Map(unicode.SimpleFold, text)
	add("-F", []string{text}, nil, false)
	add("-i", []string{otherCase}, nil, true)
	add("-f", append(ids, text), nil, false)
	add("-i -f", append(ids, otherCase), nil, true)
	add("an expression", nil, []string{"<(" + regexp.QuoteMeta(text) + ")+."}, false)
	where, err := query.Compile("value contains "+strconv.Quote(text), []*query.Kind{query.Record})
	if err != nil {
		t.Fatalf("--where for %q: %v, want a condition", text, err)
	}
	queries["--where"] = Query{Where: where}
	return queries
}

// searchValues searches a log with one batch for each value.
func searchValues(t *testing.T, q Query, values ...string) outcome {
	var content []byte
	for i, value := range values {
		content = append(content, logtest.Batch{BaseOffset: int64(i), Records: logtest.Values(value)}.Encode()...)
	}
	reader := New(q).Reader(t.Context(), 1)
	defer reader.Close()
	reader.SkipQuietBatches()
	return fastSearch(t, reader, filesOf(t, fstest.MapFS{"t-0/" + logtest.LogName(0): {Data: content}})[0])
}

func TestATextIsFoundHoweverJSONEscapesIt(t *testing.T) {
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(200, 3_000)) {
		g := generator{rand.New(rand.NewPCG(seed, 3))}
		text := g.anyText()
		value := fmt.Sprintf(g.oneOf("%s", `{"a":%s}`, "{%s:1}"), g.escaped(g.anyText()+"<"+text+">"))
		queries := queriesFor(t, text)
		if g.IntN(4) == 0 {
			if strings.Contains(text, `\`) || strings.Count(value, `\\`)+strings.Count(strings.ToLower(value), `\u005c`) > 0 {
				delete(queries, "--where") // A condition sees the outermost and the innermost level, and a backslash may add one.
			}
			value = fmt.Sprintf(g.oneOf("%s", `{"event":%s}`), g.escaped(value))
		}
		if !json.Valid([]byte(value)) {
			t.Fatalf("seed %d: made %s, want valid JSON", seed, value)
		}
		for name, q := range queries {
			hits := searchValues(t, q, "", value, "").Hits
			if !slices.ContainsFunc(hits, func(hit string) bool { return strings.HasSuffix(hit, value) }) {
				t.Fatalf("seed %d: %s for %q found %q, want %s", seed, name, text, hits, value)
			}
		}
	}
}

func TestAMatchCoversItsEscapes(t *testing.T) {
	for _, c := range []struct{ text, value, want string }{
		{"Zürich", `{"\t":"\ud83d\ude00 Z\u00FCrich"}`, `Z\u00FCrich`},
		{`Z\u00fcrich`, `"Z\u00fcrich"`, `Z\u00fcrich`},
		{"ü", `{"event":"{\"city\":\"Z\\u00fcrich\"}"}`, `\\u00fc`},
		{"ü", `{"note":"write \\u00fc"}`, `\\u00fc`},
		{"ü", `{"list":"[1,\"\\u00fc\"]"}`, `\\u00fc`},
		{"\n", `{"path":"C:\\new"}`, ""},
		{"\n", `C:\new`, ""},
		{"ü", `"\ud83d\u00fc\u00f`, `\u00fc`},
	} {
		got := ""
		if at := queriesFor(t, c.text)["-F"].Pattern.FindIndex([]byte(c.value)); at != nil {
			got = c.value[at[0]:at[1]]
		}
		if got != c.want {
			t.Errorf("%q in %s: matched %q, want %q", c.text, c.value, got, c.want)
		}
	}
}

func TestACompressedValueIsSearchedOrCounted(t *testing.T) {
	value := string(logtest.Compress(logtest.Zstd, bytes.Repeat([]byte(`"<Z\u00fcrich>"`), 20)))
	for name, q := range queriesFor(t, "Zürich") {
		got := searchValues(t, q, "", value, "", value[:8], "\xfd7zXZ\x00", "x^2")
		if len(got.Hits) != 1 || got.Untested != 2 {
			t.Errorf("%s: %d matches and %d not searched, want 1 and 2", name, len(got.Hits), got.Untested)
		}
	}
}

func TestRevealDecodesOnlyTheMatches(t *testing.T) {
	for _, c := range []struct{ text, value, want string }{
		{"Müller", `{"name":"M\u00fcller","city":"K\u00f6ln"}`, `{"name":"Müller","city":"K\u00f6ln"}`},
		{"😀", `"\"\\ud83d\\ude00\""`, `"\"😀\""`},
		{"a/b", `["a\/b","a/b"]`, `["a/b","a/b"]`},
		{`M\u00fcller`, `"M\u00fcller"`, `"M\u00fcller"`},
		{"name", `{"name":"\n"}`, `{"name":"\n"}`},
	} {
		if got := queriesFor(t, c.text)["-F"].Pattern.Reveal([]byte(c.value)); string(got) != c.want {
			t.Errorf("%q in %s: shown as %s, want %s", c.text, c.value, got, c.want)
		}
	}
}

func TestAPathFindsJSONAfterAByteOrderMarkOrInAString(t *testing.T) {
	where, err := query.Compile(`value.body.city == "Zürich"`, []*query.Kind{query.Record})
	if err != nil {
		t.Fatalf("%v, want a condition", err)
	}
	const plain = `{"body":{"city":"Z\u00fcrich"}}`
	for _, value := range []string{plain, "\ufeff" + plain, strconv.Quote(plain), `{"body":"{\"city\":\"Z\\u00fcrich\"}"}`} {
		if got := searchValues(t, Query{Where: where}, `{"body":"Zürich"}`, value, `"{"`).Hits; len(got) != 1 {
			t.Errorf("%s: found %q, want only that value", value, got)
		}
	}
}
