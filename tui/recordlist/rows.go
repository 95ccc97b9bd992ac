package recordlist

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// row is a record, or a gap between records. It does not change once a screen has it.
type row struct {
	source *source
	at     place
	// record is nil in a gap. Unless complete is set, it lacks key, value and headers.
	record          *record.Record
	complete        bool
	key, value      string // cell texts; for one of Kafka's own records, value includes the key
	valueStart      string // more of the value than its cell, unless complete is set
	level           narrate.Level
	lost, tombstone bool
	isFailedRead    bool // the row of a merged list stands for that, and for no bytes

	// holders are all logs in which a search found this record, source being the first.
	holders []*source
	// newest says where each replica has its newest record with the key that was searched for.
	newest string
}

// rowID identifies a row across windows.
type rowID struct {
	source *source
	at     place
}

func (r *row) id() rowID { return rowID{r.source, r.at} }

// placeAfter returns where the rows after this one begin.
func (r *row) placeAfter() place {
	if r.at.nth < 0 { // the note on a bundle
		return place{position: 1}
	}
	return r.at.next()
}

// precedes reports whether a row comes before a place in the same list.
func (r *row) precedes(s *source, at place) bool {
	return cmp.Or(r.source.index-s.index, r.at.compare(at)) < 0
}

// isIn reports whether a search found the row in the log and the offsets of a source.
func (r *row) isIn(s *source) bool {
	return s.covers(r.record.Offset) && slices.ContainsFunc(r.holders, func(x *source) bool { return x.id() == s.id() })
}

// recordRow makes a row. The row holds the complete record only if the record has at most keep bytes.
func recordRow(s *source, at place, rec *record.Record, keep int64) *row {
	r := &row{source: s, at: at, complete: rec.Len <= keep, lost: s.isLost(rec.Offset), tombstone: rec.Value == nil, level: levelOf(rec)}
	if s.decoder.IsOwn() {
		r.value = s.decoder.Line(rec)
	} else {
		r.key, r.value = s.decoder.KeyCell(rec), s.decoder.ValueCell(rec)
	}
	if r.complete {
		r.record = rec.Clone()
	} else {
		r.record = rec.Outline()
		r.valueStart = s.decoder.LongCell(rec, int(keep))
	}
	return r
}

func levelOf(r *record.Record) narrate.Level {
	return max(narrate.LevelDamage.When(r.Frame.Damage != nil || r.BadCRC), narrate.LevelWarning.When(r.Frame.Kind == segment.Embedded))
}

func gapRow(s *source, at place, g gap) *row {
	return &row{source: s, at: at, value: g.text, level: g.level}
}

func (r *row) severity() narrate.Level {
	return cmp.Or(r.level, narrate.LevelLoss.When(r.lost))
}

// file returns the shown path of the row's segment.
func (r *row) file() string { return r.source.log.Segments[r.at.segment].Log.Path }

// json returns the line of dump for the row's record, which must be complete.
func (r *row) json(complete *record.Record) any {
	return r.source.decoder.JSON(complete, r.source.log.AtSegment(r.at.segment).Place())
}

// brokersOf returns the brokers of some logs, each once.
func brokersOf(logs []*source) (brokers []string) {
	for _, s := range logs {
		brokers = lists.AppendNew(brokers, s.holder())
	}
	return brokers
}

func brokersText(brokers []string) string {
	return words.Plural(len(brokers), "broker ", "brokers ") + words.Some(brokers, 6)
}

// columns says which optional columns a table has.
type columns struct {
	partition, brokers bool
	// details adds the milliseconds and the size where there is room. Copied and saved rows lack them, so that they do not
	// depend on the window.
	details bool
	// size adds the size in any case.
	size bool
}

// The value keeps this much room before the details get any. That of Kafka's own records includes their type and key.
const (
	usefulValue    = 24
	usefulOwnValue = 56
)

// tableRows turns rows into the content of a table.
func tableRows(rows []*row, with columns, quoted func(paths ...string) string) *ui.Rows {
	isGap := func(i int) bool { return rows[i].record == nil }
	var list []ui.Column
	if with.partition {
		list = append(list, ui.TextColumn("partition", 24, func(i int) string { return rows[i].source.at.Partition }))
	}
	list = append(list, ui.IntColumn("offset", func(i int) int64 { return rows[i].record.Offset }).Unless(isGap, ""))
	afterOffset := len(list)
	list = append(list, ui.OptionalColumn("epoch", ui.Itoa, "-", func(i int) int64 { return int64(rows[i].record.Header().PartitionLeaderEpoch) }).Unless(isGap, ""))
	when := ui.TimeColumn("time", shortTime, func(i int) int64 { return rows[i].record.Timestamp }).Unless(isGap, "")
	if with.details {
		when = when.ShownAs(func(i int) string { return exactTime(rows[i].record.Timestamp) }).Unless(isGap, "").MillisIfRoom()
	}
	when.Min = 0
	when.Unit = "(UTC)"
	list = append(list, when)
	own := len(rows) > 0 && !slices.ContainsFunc(rows, func(r *row) bool { return !r.source.decoder.IsOwn() })
	if !own {
		list = append(list, ui.TextColumn("key", 24, func(i int) string { return rows[i].key }))
	}
	if with.brokers {
		list = append(list, ui.TextColumn("brokers", 14, func(i int) string { return strings.Join(brokersOf(rows[i].holders), ", ") }))
	}
	// The preview also shows the outcome, and the row of an offset commit needs the room.
	if !own && slices.ContainsFunc(rows, func(r *row) bool { return r.record != nil && r.record.Header().Attributes.Transactional() }) {
		outcome := ui.TextColumn("transaction", 0, func(i int) string { return transactionCell(rows[i]) })
		list = append(list, outcome.Coloured(func(i int) narrate.Level { return rows[i].transactionLevel() }))
	}
	switch size := ui.CountColumn("size", func(i int) int64 { return rows[i].record.Len }).Unless(isGap, ""); {
	case with.size: // beside the offset, where the narrowest window has it too
		list = slices.Insert(list, afterOffset, size)
	case with.details:
		list = append(list, size.IfRoom())
	}
	value := ui.TextColumn("value", 200, func(i int) string { return rows[i].valueCell() }).Growing().ContentWith(usefulValue)
	if own {
		value = value.ContentWith(usefulOwnValue)
	}
	return &ui.Rows{
		Count:    len(rows),
		Columns:  append(list, value.Coloured(func(i int) narrate.Level { return rows[i].level })),
		Severity: func(i int) narrate.Level { return rows[i].severity() },
		Faded:    func(i int) string { return rows[i].fadedAs() },
		Path:     func(i int) string { return quoted(rows[i].file()) },
		JSON:     func(i int) any { return rows[i].json(rows[i].record) },
	}
}

// valueCell begins the value of a match with its marks. The outcome of a transaction has a column of its own, and a
// lost record has its sign before the row.
func (r *row) valueCell() string {
	facts := r.facts()
	facts.Transaction = ""
	facts.NotOnLeader = facts.NotOnLeader && !r.lost
	marks := facts.Marks()
	if facts.compacted {
		marks = append(marks, "removed by compaction")
	}
	if len(marks) > 0 && len(r.holders) > 0 {
		return "(" + strings.Join(marks, ", ") + ") " + r.value
	}
	return r.value
}

// shortTime leaves out the year and the milliseconds, which the preview has.
func shortTime(ms int64) string {
	if t := time.UnixMilli(ms).UTC(); ms >= 0 && t.Year() <= 9999 {
		return t.Format("Jan 02 15:04:05")
	}
	return ui.Timestamp(ms)
}

// exactTime adds the milliseconds to shortTime.
func exactTime(ms int64) string {
	if t := time.UnixMilli(ms).UTC(); ms >= 0 && t.Year() <= 9999 {
		return t.Format("Jan 02 15:04:05.000")
	}
	return ui.Timestamp(ms)
}

// bracket shows where the batch of a record begins and ends.
func (r *row) bracket() string {
	if r.record == nil {
		return " "
	}
	isLast := r.at.nth == int(r.record.Header().RecordCount)-1
	if r.record.Legacy != nil { // A wrapper has the offset of its last message.
		isLast = r.record.Offset == r.record.Frame.Legacy.Offset
	}
	if r.at.nth == 0 {
		return words.If(isLast, "╶", "┌")
	}
	return words.If(isLast, "└", "│")
}

func transactionCell(r *row) string {
	switch {
	case r.record != nil && r.record.IsControl():
		return "marker"
	case !r.inTransaction():
		return ""
	}
	return cmp.Or(string(r.outcome()), "…")
}
