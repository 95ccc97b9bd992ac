package check

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"kafsck/finding"
	"kafsck/internal/base/lists"
)

// Message leads from Kafka's own words to the findings that cause them. `kafsck explain`, the judgement of a server log
// and docs/reference/messages.md all use the one table of them.
type Message struct {
	Says    string // a typical wording
	pattern string // matches the wordings of all releases, in any case
	Codes   []finding.Code
	Cause   string
	Do      string
	Keep    string // what not to delete
}

// Messages returns the table. A text belongs to the first row that matches it.
func Messages() []Message {
	return slices.Concat(causeMessages, runningMessages, effectMessages, []Message{gaveUp})
}

var messagePatterns = sync.OnceValue(func() map[string]*regexp.Regexp {
	compiled := map[string]*regexp.Regexp{}
	for _, m := range Messages() {
		compiled[m.pattern] = regexp.MustCompile("(?i)" + m.pattern)
	}
	return compiled
})

func (m Message) matches(text string) bool { return messagePatterns()[m.pattern].MatchString(text) }

// minFragment is the length below which a part of a message could be a part of any.
const minFragment = 10

// LookupMessage finds the row for a pasted message or stack trace, or for a part of a typical wording.
func LookupMessage(text string) (Message, bool) {
	text = strings.Join(strings.Fields(text), " ")
	if m, ok := matchMessage(Messages(), text); ok || len(text) < minFragment {
		return m, ok
	}
	return lists.Find(Messages(), func(m Message) bool { return strings.Contains(strings.ToLower(m.Says), strings.ToLower(text)) })
}

func matchMessage(table []Message, text string) (Message, bool) {
	return lists.Find(table, func(m Message) bool { return m.matches(text) })
}

// quote returns the innermost line of an error that matches the row, or else the innermost one.
func (m Message) quote(lines []string) string {
	for _, line := range slices.Backward(lines) {
		if m.matches(line) {
			return line
		}
	}
	return lists.Last(lines)
}

// codes shortens the rows of the table.
func codes(c ...finding.Code) []finding.Code { return c }
