package ui

import (
	"time"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/query"
	"kafsck/verdict/narrate"
)

// Rows is the content of a table. All text is raw: the table escapes it. Long lists are sorted,
// filtered and saved in the background, so the functions must read only data that no longer changes.
type Rows struct {
	Count   int
	Columns []Column
	// Severity gives a row its letter and decides whether it counts as a fault. Optional.
	Severity func(row int) narrate.Level
	// Faded returns a letter for a row that matters less, and else "". It stands where the row has no level. Optional.
	Faded func(row int) string
	// Bracket returns the sign that joins a row to the others of its group. Optional.
	Bracket func(row int) string
	// JSON returns the row as --json would print it. The default is an object of the cells.
	JSON func(row int) any
	// Path returns the row's files or directories, quoted for a shell. Optional.
	Path func(row int) string
	// Kinds and describe are set for rows that dump prints too. A condition then uses dump's field
	// names instead of the column names. describe returns false if the row cannot be decoded.
	Kinds    []*query.Kind
	Describe func(row int, l *query.Line) bool
	// Untyped lets conditions treat any cell that looks like a number as one.
	Untyped bool
}

func (r *Rows) LevelOf(row int) narrate.Level {
	if r.Severity == nil {
		return narrate.LevelNone
	}
	return r.Severity(row)
}

// Cells returns the escaped cells of a row.
func (r *Rows) Cells(row int) []string {
	out := make([]string, len(r.Columns))
	for i := range out {
		out[i] = visible.Escape(r.Columns[i].text(row))
	}
	return out
}

func (r *Rows) names() (names []string) {
	for _, c := range r.Columns {
		names = append(names, c.name)
	}
	return names
}

func (r *Rows) object(row int) any {
	if r.JSON != nil {
		return r.JSON(row)
	}
	m := map[string]any{}
	for _, c := range r.Columns {
		if m[c.name] = c.value(row); m[c.name] == nil {
			m[c.name] = c.text(row)
		}
	}
	return m
}

// Column is a heading with the functions that give its cells.
type Column struct {
	name     string
	Unit     string // follows the name in the heading
	Min, max int    // limits of the width; a max of 0 means maxCell
	Right    bool
	grow     bool
	isTime   bool
	Quiet    bool // filters match this column only if they name it
	text     func(row int) string
	// FullText, if set, continues a cell that shows only the start of a text. It is called only while the column scrolls
	// sideways, and never in the background.
	FullText func(row int) string
	// value is what sorting and comparisons use: a number, time.Time, level or string; nil if unknown.
	value   func(row int) any
	SortKey func(row int) any // replaces value for sorting
	level   func(row int) narrate.Level

	isOptional, hasSpareMillis bool // see IfRoom and MillisIfRoom
	enough                     int  // see ContentWith
}

const maxCell = 48

// TextColumn returns a column of at most maxWidth cells; 0 selects the default.
func TextColumn(name string, maxWidth int, get func(row int) string) Column {
	return Column{name: name, max: maxWidth, text: get, value: func(i int) any { return get(i) }}
}

// NumberColumn returns a right-aligned column that sorts by value.
func NumberColumn[N Integer](name string, format func(int64) string, get func(row int) N) Column {
	return Column{name: name, Right: true, text: func(i int) string { return format(int64(get(i))) }, value: func(i int) any { return int64(get(i)) }}
}

// IntColumn is a NumberColumn without thousands separators, for offsets, epochs and ids.
func IntColumn[N Integer](name string, get func(row int) N) Column {
	return NumberColumn(name, Itoa, get)
}

// CountColumn is a NumberColumn with thousands separators.
func CountColumn[N Integer](name string, get func(row int) N) Column {
	return NumberColumn(name, words.Comma, get)
}

// OptionalColumn is like NumberColumn, for numbers that are negative when unknown.
func OptionalColumn(name string, format func(int64) string, unknown string, get func(row int) int64) Column {
	return NumberColumn(name, format, get).Unless(func(i int) bool { return get(i) < 0 }, unknown)
}

// TimeColumn returns a column of milliseconds since 1970.
func TimeColumn(name string, format func(int64) string, get func(row int) int64) Column {
	return Column{name: name, Min: 24, isTime: true, text: func(i int) string { return format(get(i)) }, value: func(i int) any {
		if ms := get(i); ms >= 0 {
			return time.UnixMilli(ms)
		}
		return nil
	}}
}

// Unless shows a placeholder, which sorts last, in the rows that lack a value.
func (c Column) Unless(lacks func(row int) bool, placeholder string) Column {
	return c.ShownAs(func(i int) string {
		if lacks(i) {
			return placeholder
		}
		return c.text(i)
	}).Valued(func(i int) any {
		if lacks(i) {
			return nil
		}
		return c.value(i)
	})
}

// AllUnless applies Column.Unless to several columns.
func AllUnless(lacks func(row int) bool, placeholder string, columns ...Column) []Column {
	for i, c := range columns {
		columns[i] = c.Unless(lacks, placeholder)
	}
	return columns
}

// ShownAs replaces the text of the cells.
func (c Column) ShownAs(text func(row int) string) Column { c.text = text; return c }

// Valued replaces the value that the cells are sorted and compared by.
func (c Column) Valued(value func(row int) any) Column { c.value = value; return c }

// Coloured gives each cell the colour of a level.
func (c Column) Coloured(l func(row int) narrate.Level) Column { c.level = l; return c }

// OfTimes declares that the cells end with a time of day, which is kept if the column has to be cut.
func (c Column) OfTimes() Column { c.isTime = true; return c }

// Growing gives the column the room that the others leave.
func (c Column) Growing() Column { c.grow = true; return c }
