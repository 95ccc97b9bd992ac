package tui

import (
	"time"

	"kafsck/internal/visible"
	"kafsck/query"
)

// rows is the content of a table. All text is raw: the table escapes it. Long lists are sorted,
// filtered and saved in the background, so the functions must read only data that no longer changes.
type rows struct {
	count   int
	columns []column
	// severity gives a row its letter and decides whether it counts as a fault. Optional.
	severity func(row int) level
	// json returns the row as --json would print it. The default is an object of the cells.
	json func(row int) any
	// path returns the row's file or directory as a user would type it. Optional.
	path func(row int) string
	// kinds and describe are set for rows that dump prints too. A condition then uses dump's field
	// names instead of the column names. describe returns false if the row cannot be decoded.
	kinds    []*query.Kind
	describe func(row int, l *query.Line) bool
	// untyped lets conditions treat any cell that looks like a number as one.
	untyped bool
}

func (r *rows) levelOf(row int) level {
	if r.severity == nil {
		return levelNone
	}
	return r.severity(row)
}

// cells returns the escaped cells of a row.
func (r *rows) cells(row int) []string {
	out := make([]string, len(r.columns))
	for i := range out {
		out[i] = visible.Escape(r.columns[i].text(row))
	}
	return out
}

func (r *rows) names() (names []string) {
	for _, c := range r.columns {
		names = append(names, c.name)
	}
	return names
}

func (r *rows) object(row int) any {
	if r.json != nil {
		return r.json(row)
	}
	m := map[string]any{}
	for _, c := range r.columns {
		if m[c.name] = c.value(row); m[c.name] == nil {
			m[c.name] = c.text(row)
		}
	}
	return m
}

// column is a heading with the functions that give its cells.
type column struct {
	name     string
	min, max int // width; max 0 means maxCell
	right    bool
	grow     bool
	quiet    bool // a filter matches it only by name
	text     func(row int) string
	// value is what sorting and comparisons use: a number, time.Time, level or string; nil if unknown.
	value   func(row int) any
	sortKey func(row int) any // replaces value for sorting
	level   func(row int) level
}

const maxCell = 48

// textColumn returns a column of at most maxWidth cells; 0 selects the default.
func textColumn(name string, maxWidth int, get func(row int) string) column {
	return column{name: name, max: maxWidth, text: get, value: func(i int) any { return get(i) }}
}

// numberColumn returns a right-aligned column that sorts by value.
func numberColumn[N int | int16 | int32 | int64](name string, format func(int64) string, get func(row int) N) column {
	return column{name: name, right: true, text: func(i int) string { return format(int64(get(i))) }, value: func(i int) any { return int64(get(i)) }}
}

// optionalColumn is numberColumn for numbers that are negative when unknown.
func optionalColumn(name string, format func(int64) string, unknown string, get func(row int) int64) column {
	return numberColumn(name, format, get).unless(func(i int) bool { return get(i) < 0 }, unknown)
}

// timeColumn returns a column of milliseconds since 1970.
func timeColumn(name string, format func(int64) string, get func(row int) int64) column {
	return column{name: name, min: 24, text: func(i int) string { return format(get(i)) }, value: func(i int) any {
		if ms := get(i); ms >= 0 {
			return time.UnixMilli(ms)
		}
		return nil
	}}
}

// unless shows a placeholder, which sorts last, in the rows that lack a value.
func (c column) unless(lacks func(row int) bool, placeholder string) column {
	return c.shownAs(func(i int) string {
		if lacks(i) {
			return placeholder
		}
		return c.text(i)
	}).valued(func(i int) any {
		if lacks(i) {
			return nil
		}
		return c.value(i)
	})
}

// allUnless applies column.unless to several columns.
func allUnless(lacks func(row int) bool, placeholder string, columns ...column) []column {
	for i, c := range columns {
		columns[i] = c.unless(lacks, placeholder)
	}
	return columns
}

// shownAs replaces the text of the cells.
func (c column) shownAs(text func(row int) string) column { c.text = text; return c }

// valued replaces the value that the cells are sorted and compared by.
func (c column) valued(value func(row int) any) column { c.value = value; return c }

// coloured gives each cell the colour of a level.
func (c column) coloured(l func(row int) level) column { c.level = l; return c }

// growing gives the column the room that the others leave.
func (c column) growing() column { c.grow = true; return c }
