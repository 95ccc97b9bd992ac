package check

import (
	"slices"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/incident/finding"
)

// Message leads from Kafka's own words to the findings that cause them. `kafsck explain`, the judgement of a server log
// and docs/reference/messages.md all use the one table of them.
type Message struct {
	Says    string // a typical wording
	pattern matcher
	Codes   []finding.Code
	Cause   string
	Do      string
	Keep    string // what not to delete
}

// Messages returns the table. A text belongs to the first row that matches it.
func Messages() []Message {
	return slices.Concat(causeMessages, generalMessages, runningMessages, effectMessages, fetcherMessages, routineMessages, []Message{gaveUp, corruptSomewhere})
}

// minPart is the length below which a part of a message could be a part of any.
const minPart = 10

// rowForPart returns the only row whose typical wording contains an entry.
func rowForPart(e *serverlog.Entry) (Message, bool) {
	if len(e.Lines) == 1 && gaveUp.pattern.matches(oneLine(e, " ")) {
		return gaveUp, true
	}
	if m, found := rowFor([]Message{corruptSomewhere}, e); found {
		return m, true
	}
	part := strings.ToLower(oneLine(e, " "))
	rows := slices.DeleteFunc(Messages(), func(m Message) bool { return !strings.Contains(strings.ToLower(m.Says), part) })
	if len(part) < minPart || len(rows) != 1 {
		return Message{}, false
	}
	lacksContext := rows[0].pattern.appearsIn(part)
	return rows[0], !lacksContext
}

// quote returns the innermost line of an error that has the message, or "".
func (m Message) quote(lines []string) string {
	for _, line := range slices.Backward(lines) {
		if m.pattern.appearsIn(line) {
			return strings.TrimSpace(line[:min(len(line), 2*serverlog.MaxText)])
		}
	}
	return ""
}

// isLeftToFiles reports whether the row has no advice beyond checking the files.
func (m Message) isLeftToFiles() bool {
	return slices.Contains([]string{planIt, planWithReplicas, askAllNodes, askVerdict}, m.Do)
}

// DisksAnswer reports whether a verdict on the disks says all that the row can: it only advises checking them, or it is
// about a loss, which the verdict counts.
func (m Message) DisksAnswer() bool {
	return m.isLeftToFiles() || slices.Contains(m.Codes, finding.AckedRecordsOnlyOn)
}

// NamesNoCause reports whether the message stands for an error that is unknown, or that says nothing of its cause.
func (m Message) NamesNoCause() bool { return m.Do == readFirstError }

// codes shortens the rows of the table.
func codes(c ...finding.Code) []finding.Code { return append([]finding.Code{}, c...) }
