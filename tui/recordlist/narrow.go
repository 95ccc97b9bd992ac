package recordlist

import (
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/query"
	"kafsck/report/record"
	"kafsck/report/statistics"
	"kafsck/tui/ui"
)

// narrowing limits a query to a key, a producer or both, which the user has chosen in a summary.
type narrowing struct {
	key      []byte // nil for any
	producer *int64
	// compiled also has the condition of the query. It is nil if nothing is narrowed.
	compiled *query.Condition
}

// narrowedTo returns the query for those of its records that a row of their summary counts.
func (q Query) narrowedTo(top statistics.Top) (_ Query, err error) {
	if top.Key != nil {
		q.only.key = top.Key
	} else {
		q.only.producer = &top.Producer
	}
	condition := q.only.producerCondition()
	if q.condition != nil {
		condition = allOf("("+q.text+")", condition)
	}
	var keys []string
	if q.only.key != nil {
		keys = []string{string(q.only.key)}
	}
	if q.only.compiled, err = query.CompileWithKeys(condition, keys, recordKinds, false); err != nil {
		return q, ui.WhereProblem(err)
	}
	return q, nil
}

// producerCondition leaves out the markers, as the summary does.
func (n narrowing) producerCondition() string {
	if n.producer == nil {
		return ""
	}
	return "producerId == " + ui.Itoa(*n.producer) + " && !control"
}

// condition returns the narrowing in the language of --where, or "".
func (n narrowing) condition() string {
	return allOf(words.When(n.key != nil, "key == "+visible.Quote(string(n.key))), n.producerCondition())
}

// phrase continues that of a query, or is "".
func (n narrowing) phrase() (text string) {
	if n.key != nil {
		text = " with key " + record.Cell(n.key)
	}
	if n.producer != nil {
		text += words.If(*n.producer == -1, " without a producer id", " of producer "+ui.Itoa(*n.producer))
	}
	return text
}

// allOf joins the conditions that are not empty.
func allOf(conditions ...string) string {
	var given []string
	for _, c := range conditions {
		if c != "" {
			given = append(given, c)
		}
	}
	return strings.Join(given, " && ")
}
