package dump

import (
	"errors"
	"slices"
	"strings"

	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/query"
	"kafsck/records/search"
	"kafsck/report/dumptext"
	"kafsck/segment"
	"kafsck/segment/indexrows"
)

// whereFilter applies --where and --key to each line before it is shown or counted. A nil filter matches everything.
type whereFilter struct {
	*query.Condition
	matcher *query.Matcher
	at      query.Place
	records bool
	line    query.Line           // reused, to avoid an allocation for each line
	lacking map[*query.Kind]bool // kinds of lines that were skipped because they lack a field of the condition

	comparesBatchTime bool

	keys *keySet
	flag string // by which messages name the filter

	schemas  *Schemas
	search   *search.Search // tests the records
	doubts   search.Doubts
	exported exportedRecords
}

// Expression is the value of --where.
type Expression string

func (w *Expression) String() string { return string(*w) }
func (w *Expression) Type() string   { return "EXPR" }

// Set refuses an empty expression, which usually comes from an unset shell variable and would match
// everything.
func (w *Expression) Set(s string) error {
	if strings.TrimSpace(s) == "" {
		return errors.New("the expression is empty")
	}
	*w = Expression(s)
	return nil
}

// shownNames is the number of field names that an error message suggests.
const shownNames = 8

// newWhereFilter compiles --where and --key. It returns nil if there is neither. A field that only records have
// sets opt.Records.
func newWhereFilter(opt *Options) (*whereFilter, error) {
	if !opt.testsContent() {
		return nil, nil
	}
	keys := newKeySet(opt.Keys)
	compile := func(expression string, kinds []*query.Kind) (*query.Condition, error) {
		return query.CompileWithKeys(expression, keys.searched, kinds, opt.Values == ValueFormat(dumptext.ValueBase64))
	}
	c, err := compile(string(opt.Where), dumpedKinds(opt.Records))
	if err != nil && !opt.Records {
		ofRecords, recordsErr := compile(string(opt.Where), dumpedKinds(true))
		if recordsErr == nil {
			opt.Records = true
			c = ofRecords
			err = nil
		} else if _, anyKindErr := compile(string(opt.Where), query.DumpKinds); anyKindErr != nil {
			err = anyKindErr // This error does not call a record's field unknown.
		}
	}
	if err != nil {
		return nil, expressionError("--where", err)
	}
	w := &whereFilter{Condition: c, matcher: c.Matcher(), keys: keys, records: opt.Records, lacking: map[*query.Kind]bool{}}
	w.flag = words.If(opt.Where == "", "--key", "--where")
	w.comparesBatchTime = c.ComparesTime(query.Batch)
	w.search = search.New(search.Query{Where: c})
	return w, nil
}

// dumpedKinds returns the kinds of lines that --where applies to. With --records it tests records
// instead of batches, and a batch is printed only as the heading of its matching records.
func dumpedKinds(records bool) []*query.Kind {
	return lists.Without(query.DumpKinds, func(k *query.Kind) bool {
		if records {
			return k == query.Batch || k == query.Message
		}
		return k == query.Record || k == query.LegacyRecord
	})
}

// CompileGrouping compiles --by, or returns nil without it.
func CompileGrouping(by Expression) (*query.Grouping, error) {
	if by == "" {
		return nil, nil
	}
	g, err := query.CompileGrouping(string(by))
	switch {
	case err != nil:
		return nil, expressionError("--by", err)
	case g.Uses(query.KeyEffect):
		return nil, exit.Usagef("--by: only kafsck export --lost knows the field %s", query.KeyEffect)
	}
	return g, nil
}

// expressionError turns a compile error into a usage error that points at the faulty part of a flag's expression.
func expressionError(flag string, err error) error {
	e, ok := errors.AsType[*query.Error](err)
	if !ok {
		return err
	}
	line, carets := e.Pointer(visible.Escape)
	u := exit.Usagef("%s, %s\n  %s\n  %s", flag, visible.Escape(e.Error()), line, carets)
	if len(e.Names) > 0 {
		u.Hint("known names: %s", words.Some(e.Names, shownNames))
	}
	return u.Hint("kafsck dump --help-all lists all fields, with examples")
}

// WhereHelp returns the summary of the --where language for --help.
func WhereHelp() string {
	return `--where takes a condition on the fields of a line, by their names in --json:

  epoch == 7 && codec == "zstd" && offset >= 1000    == != < <= > >= && || ! + - * / %
  offset in 1000..1999     codec in ["lz4", "zstd"]   both ends included; not in
  time > "2026-10-29T12:00Z"                          or a date; date("…") is the same
  maxTimestamp - baseTimestamp > duration("1h")
  key == "order-17" or value contains "refund"        startsWith, endsWith; lower(key), len(value)
  key matches "^order-[0-9]+$"                        a regular expression
  key == "\x00\xc8"        key == 0x00c8              binary data, as it is printed
  header("trace") == "a"   value == nil               last header with that name; null
  value.customer.id == 17 && value.total > 9.5        in Avro, Protobuf and JSON records
  decoded.key.group == "billing"                      in records of Kafka's own topics
  3 in metadata.data.isr                              membership in a list

It applies to batches, index entries and files. With --records, or if it uses a field that
only records have, it applies to records instead of batches. A line does not match if it
lacks a field that the condition uses. Fields of a batch:
` + nameList(query.Batch) + `Fields of a record, in addition to those of its batch:
` + nameList(query.Record, query.Batch.Names()...) + `The output of --json shows the fields of the other lines.

`
}

// nameList wraps the field names of a kind for --help.
func nameList(k *query.Kind, except ...string) string {
	names := lists.Without(k.Names(), func(name string) bool { return slices.Contains(except, name) })
	return strings.Join(visible.Wrap("  ", "  ", strings.Join(names, " "), 86), "\n") + "\n"
}

// setFile sets the file that the following lines belong to.
func (w *whereFilter) setFile(t *target) {
	if w == nil {
		return
	}
	w.at = t.place()
}

// match reports whether a line of any kind satisfies the condition.
func (w *whereFilter) match(l query.Line) bool {
	if w == nil {
		return true
	}
	w.line = l
	return w.matchLine()
}

// matchRow tests a row of an index file or snapshot.
func (w *whereFilter) matchRow(row *indexrows.Row) bool {
	if w == nil {
		return true
	}
	// The fields are set in place, because copying a Line for each entry is measurably slower.
	l := &w.line
	l.OutOfOrder, l.Damage = row.OutOfOrder, row.Damage
	switch row.Kind {
	case indexrows.OffsetIndex:
		l.Kind, l.Offset = query.IndexEntry, &row.Offset
	case indexrows.TimeIndex:
		l.Kind, l.Time = query.TimeEntry, &row.Time
	case indexrows.TxnIndex:
		l.Kind, l.Aborted = query.AbortedTxn, &row.Aborted
	case indexrows.Snapshot:
		l.Kind, l.Producer, l.Number = query.Producer, row.Producer, row.Number
	}
	return w.matchLine()
}

// matchLine reports whether w.line satisfies the condition.
func (w *whereFilter) matchLine() bool {
	w.line.At = w.at
	if !w.Asks(w.line.Kind) {
		w.lacking[w.line.Kind] = true
		return false
	}
	return w.matcher.Match(&w.line)
}

// frame tests the line of a frame itself.
func (w *whereFilter) frame(f *segment.Frame) bool {
	return w.match(query.Line{Kind: query.KindOfFrame(f), Frame: f})
}

// batch tests a batch or an old-format message. With --records it only says whether its records have the fields.
func (w *whereFilter) batch(f *segment.Frame) bool {
	if !w.filtersRecords() {
		return w.frame(f)
	}
	kind := query.Record
	if f.Kind == segment.Legacy {
		kind = query.LegacyRecord
	}
	if !w.Asks(kind) {
		w.lacking[kind] = true
		return false
	}
	return true
}

// filtersRecords reports whether a batch is shown only if one of its records matches.
func (w *whereFilter) filtersRecords() bool { return w != nil && w.records }

// searchesText reports whether the condition compares the key or the value with a string.
func (w *whereFilter) searchesText() bool {
	if w == nil {
		return false
	}
	key, value := w.SearchesText()
	return key || value
}

// asksRecords reports whether the condition can match a record.
func (w *whereFilter) asksRecords() bool {
	return w != nil && (w.Asks(query.Record) || w.Asks(query.LegacyRecord))
}

// asksBatches reports whether the condition can match a batch or an old-format message.
func (w *whereFilter) asksBatches() bool {
	return w != nil && (w.Asks(query.Batch) || w.Asks(query.Message))
}

// skippedKinds returns the kinds of lines that occurred but lack a field of the expression.
func (w *whereFilter) skippedKinds() (list []string) {
	if w == nil {
		return nil
	}
	for _, k := range query.DumpKinds {
		if w.lacking[k] {
			list = append(list, k.Name)
		}
	}
	return list
}

// printSkipped notes the lines that the expression could not be applied to. Nobody who looks for records expects
// other kinds of lines.
func (w *whereFilter) printSkipped(out dumptext.Dump) {
	if w == nil {
		return
	}
	var skipped lists.Groups[string, string] // by missing field, in the order of query.DumpKinds
	for _, k := range query.DumpKinds {
		isExpected := !w.asksRecords() || k == query.Record || k == query.LegacyRecord
		if w.lacking[k] && isExpected {
			skipped.Add(w.Lacks(k), k.Name)
		}
	}
	for name, kinds := range skipped.All {
		out.Note("--where skipped these kinds of lines, which have no field %s: %s.", visible.Escape(name), strings.Join(kinds, ", "))
	}
	if n := w.matcher.Failed; n > 0 {
		out.Note("--where could not be evaluated for %d lines: %s", n, visible.Escape(w.matcher.Err.Error()))
	}
}
