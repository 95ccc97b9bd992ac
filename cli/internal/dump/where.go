package dump

import (
	"errors"
	"slices"
	"strings"

	"kafsck/export"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/registry"
	"kafsck/internal/logs/indexrows"
	"kafsck/query"
	"kafsck/report"
	"kafsck/segment"
)

// whereFilter applies --where to each line before it is shown or counted. A nil filter matches everything.
type whereFilter struct {
	*query.Condition
	matcher *query.Matcher
	at      query.Place
	records bool
	line    query.Line           // reused, to avoid an allocation for each line
	lacking map[*query.Kind]bool // kinds of lines that were skipped because they lack a field of the condition

	schemas     *Schemas      // nil unless the condition uses decoded keys or values
	undecodable failureCounts // records whose key or value could not be decoded for the condition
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

// newWhereFilter compiles the expression of --where. It returns nil if there is none.
func newWhereFilter(opt *Options) (*whereFilter, error) {
	if opt.Where == "" {
		return nil, nil
	}
	c, err := query.Compile(string(opt.Where), dumpedKinds(opt.Records))
	if err != nil {
		if all, e := query.Compile(string(opt.Where), query.DumpKinds); !opt.Records && e == nil && (all.Asks(query.Record) || all.Asks(query.LegacyRecord)) {
			return nil, exit.Usagef("--where uses a field that only records have").Hint("add --records; the condition can then use the fields of both records and batches")
		}
		return nil, whereUsageError(err)
	}
	return &whereFilter{Condition: c, matcher: c.Matcher(), records: opt.Records, lacking: map[*query.Kind]bool{}}, nil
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

// whereUsageError turns a compile error into a usage error that points at the faulty part of the
// expression.
func whereUsageError(err error) error {
	e, ok := errors.AsType[*query.Error](err)
	if !ok {
		return err
	}
	line, carets := e.Pointer(visible.Escape)
	u := exit.Usagef("--where, %s\n  %s\n  %s", visible.Escape(e.Error()), line, carets)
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
  header("trace") == "a"   value == nil               last header with that name; null
  value.customer.id == 17 && value.total > 9.5        in Avro, Protobuf and JSON records
  decoded.key.group == "billing"                      in records of Kafka's own topics
  3 in metadata.data.isr                              membership in a list

It applies to batches, or with --records to records, and to index entries and files. A line
does not match if it lacks a field that the condition uses. Fields of a batch:
` + nameList(query.Batch) + `Fields of a record (--records), in addition to those of its batch:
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
	w.at = query.Place{Partition: t.owner.partition, TopicID: t.owner.topicID, File: t.path}
	if b := t.owner.broker; b != nil {
		w.at.Broker, w.at.BrokerKnown = b.ID, b.Known
	}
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

// batch tests a batch or an old-format message. With --records the records are tested later, so a
// batch is rejected here only if its header already rules out all of them.
func (w *whereFilter) batch(f *segment.Frame) bool {
	switch {
	case w == nil:
		return true
	case !w.records:
		return w.frame(f)
	case f.Kind != segment.Batch:
		return true
	case !w.Asks(query.Record):
		w.lacking[query.Record] = true
		return false
	case w.OfBatch():
		return w.match(query.Line{Kind: query.Record, Frame: f})
	}
	return true
}

// filtersRecords reports whether a batch is shown only if one of its records matches.
func (w *whereFilter) filtersRecords() bool { return w != nil && w.records }

// record reports whether a record satisfies the condition.
func (w *whereFilter) record(r *report.DumpRecord) bool {
	if w == nil {
		return true
	}
	l := query.Line{Kind: query.Record, Frame: r.Frame, Record: r.Record, Control: r.Control, Why: r.Why, Legacy: r.Legacy, BadCRC: r.BadCRC}
	if r.Legacy != nil {
		l.Kind = query.LegacyRecord
	}
	if r.Metadata != nil {
		l.Metadata = r.Metadata
	}
	if r.Decoded != nil {
		l.Decoded = r.Decoded
	}
	l.Schema, l.ShowsDecoded = w.schemas.decode(w.at.Partition, r), w.schemas != nil && w.schemas.show
	if cause := w.UndecodableCause(&l); cause != "" {
		w.undecodable.add(registry.Cause(cause), w.at, r.Offset, l.Schema)
	}
	return w.match(l)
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

// printSkipped notes the lines that the expression could not be applied to.
func (w *whereFilter) printSkipped(out report.Dump) {
	if w == nil {
		return
	}
	var skipped lists.Groups[string, string] // by missing field, in the order of query.DumpKinds
	for _, k := range query.DumpKinds {
		if w.lacking[k] {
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

// RecordFilter is --where for kafsck export. A nil filter keeps all records.
type RecordFilter = whereFilter

// NewRecordFilter compiles the expression, or returns nil if it is empty.
func NewRecordFilter(expr Expression) (*RecordFilter, error) {
	f, err := newWhereFilter(&Options{Where: expr, Records: true})
	if f == nil || err != nil {
		return nil, err
	}
	if !f.Asks(query.Record) && !f.Asks(query.LegacyRecord) {
		return nil, exit.Usagef("--where uses a field that records do not have: %s", f.Lacks(query.Record)).Hint("kafsck export --help-all lists all fields, with examples")
	}
	return f, nil
}

// Keeps reports whether a record matches.
func (w *RecordFilter) Keeps(r *export.Record) bool {
	if w == nil {
		return true
	}
	w.at = query.Place{Partition: r.Partition, TopicID: r.TopicID, Broker: r.Broker, BrokerKnown: r.Broker >= 0, File: r.File}
	rec := dumpRecordOf(r)
	return w.record(&rec)
}
