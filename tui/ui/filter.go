package ui

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/pattern"
	"kafsck/verdict/narrate"
)

// filter is the parsed text after "/". All terms must hold:
//
//	word        some cell matches it; see Pattern
//	!word       no cell does
//	"two words" as one, and not as a regular expression; 'a&&b' too
//	col>=10     comparison of a column (== = != < <= > >=) by number, size or text;
//	            && between terms may be written and means nothing more
//
// A column is named by its heading without spaces, in any case. A leading "=" starts a condition in
// the language of --where instead.
type filter struct {
	text  string
	terms []filterTerm
	where *whereFilter
}

// Empty reports whether every row passes.
func (f *filter) Empty() bool { return len(f.terms) == 0 && f.where == nil }

// matchIn returns the position of a filter word in a cell; to is 0 if there is none.
func (f *filter) matchIn(cell string) (from, to int) {
	if f == nil {
		return 0, 0
	}
	for _, t := range f.terms {
		if t.not || t.pattern == nil {
			continue
		}
		if at := t.pattern.FindIndex([]byte(strings.TrimRight(cell, " "))); at != nil {
			return at[0], at[1]
		}
	}
	return 0, 0
}

type filterTerm struct {
	not     bool
	pattern *pattern.Pattern // nil in a comparison, which has the other fields
	text    string
	column  int
	op      string
	number  float64
	isNum   bool
}

// ParseFilter parses a filter for rows with the columns of r.
func ParseFilter(text string, r *Rows) (*filter, error) {
	if isWhere(text) {
		return parseWhere(text, r)
	}
	f, columns := &filter{text: text}, r.Columns
	items := splitWords(text)
	for i := 0; i < len(items); i++ {
		w := items[i]
		if w.text == "&&" && !w.quoted {
			continue
		}
		if (w.text == "||") && !w.quoted {
			return nil, fmt.Errorf("to use ||, start the filter with =")
		}
		// "epoch == 7" with spaces is one term.
		if !w.quoted && i+2 < len(items) && slices.Contains(operators, items[i+1].text) && columnOf(columns, w.text) >= 0 {
			w.text += items[i+1].text + items[i+2].text
			i += 2
		}
		f.terms = append(f.terms, w.term(columns))
	}
	return f, nil
}

// Pattern matches a text as it is typed and, if it is a valid regular expression, also what that describes.
func Pattern(text string) *pattern.Pattern {
	opt := pattern.Options{IgnoreCase: IgnoresCase(text), Grep: true, JSON: true}
	if either, err := pattern.Compile([]string{text}, []string{text}, opt); err == nil {
		return either
	}
	plain, _ := pattern.Compile([]string{text}, nil, opt) // A text of one line is never too large.
	return plain
}

// IgnoresCase reports whether the Pattern for a text matches in any case, which it does if the text has no capitals.
func IgnoresCase(text string) bool { return !strings.ContainsFunc(text, unicode.IsUpper) }

type filterWord struct {
	text        string
	not, quoted bool
}

func splitWords(s string) (out []filterWord) {
	for {
		s = strings.TrimLeft(s, " ")
		if s == "" {
			return out
		}
		w := filterWord{}
		if s[0] == '!' && len(s) > 1 && s[1] != '=' {
			w.not, s = true, s[1:]
		} else if s == "!" {
			return out // the user is still typing
		}
		if s[0] == '"' || s[0] == '\'' {
			w.quoted = true
			w.text, s, _ = strings.Cut(s[1:], s[:1]) // the closing quote is missing while the user is still typing
		} else {
			w.text, s, _ = strings.Cut(s, " ")
		}
		if w.text != "" {
			out = append(out, w)
		}
	}
}

var operators = []string{"==", "!=", ">=", "<=", "=", "<", ">"}

// term returns the comparison that a word spells, or else a search for the word.
func (w filterWord) term(columns []Column) filterTerm {
	if at := strings.IndexAny(w.text, "=<>!"); at > 0 && !w.quoted {
		column := columnOf(columns, w.text[:at])
		for _, op := range operators {
			if rest, found := strings.CutPrefix(w.text[at:], op); found && column >= 0 {
				t := filterTerm{column: column, op: op, text: strings.Trim(rest, `"'`), not: w.not}
				t.number, t.isNum = numberOf(t.text)
				return t
			}
		}
	}
	return filterTerm{not: w.not, pattern: Pattern(words.If(w.quoted, regexp.QuoteMeta(w.text), w.text))}
}

func columnOf(columns []Column, name string) int {
	plain := func(s string) string { return strings.ToLower(strings.ReplaceAll(s, " ", "")) }
	return slices.IndexFunc(columns, func(c Column) bool { return c.name != "" && plain(c.name) == plain(name) })
}

// numberOf reads a number or a size ("10", "1.5KiB", "1,000").
func numberOf(s string) (float64, bool) {
	if n, err := strconv.ParseFloat(strings.ReplaceAll(s, ",", ""), 64); err == nil {
		return n, true
	}
	n, err := parse.Size(s)
	return n, err == nil
}

// Matches reports whether a row passes.
func (f *filter) Matches(r *Rows, row int) bool {
	if f.where != nil {
		return f.where.matches(r, row)
	}
	for i := range f.terms {
		if f.terms[i].matches(r, row) == f.terms[i].not {
			return false
		}
	}
	return true
}

func (t *filterTerm) matches(r *Rows, row int) bool {
	if t.op != "" {
		return t.compares(r, row)
	}
	return slices.ContainsFunc(r.Columns, func(c Column) bool { return !c.Quiet && t.pattern.Match([]byte(visible.Escape(c.text(row)))) })
}

func (t *filterTerm) compares(r *Rows, row int) bool {
	if t.text == "" {
		return true // the user is still typing
	}
	cell, value := r.Columns[t.column].text(row), r.Columns[t.column].value(row)
	var order int
	n, isNum := asNumber(value)
	if !isNum {
		n, isNum = numberOf(cell)
	}
	switch {
	case t.isNum && isNum:
		order = cmp.Compare(n, t.number)
	case t.isNum:
		return t.op == "!=" // a cell without a number matches only "!="
	default:
		if when, ok := value.(time.Time); ok {
			cell = when.UTC().Format(time.RFC3339)
		}
		order = cmp.Compare(strings.ToLower(cell), strings.ToLower(t.text))
	}
	switch t.op {
	case "==", "=":
		return order == 0
	case "!=":
		return order != 0
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	default:
		return order >= 0
	}
}

func asNumber(v any) (float64, bool) {
	switch n := v.(type) {
	case int32:
		return float64(n), true
	case int64:
		return float64(n), true
	case float64:
		return n, true
	case narrate.Level:
		return float64(n), true
	}
	return 0, false
}
