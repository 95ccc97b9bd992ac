package page

import (
	"time"

	"kafsck/internal/words"
	"kafsck/report/terminal"
	"kafsck/verdict"
)

// Table aligns cells in columns.
type Table = terminal.Table

// The limits of a table.
const (
	MaxCell    = terminal.MaxCell
	FoldedRows = terminal.FoldedRows
)

// ClockColumn returns the title and the formatter of a column of times. If all times are on one day, the date goes
// in the title.
func ClockColumn(times []int64) (title string, cell func(int64) string) {
	day, same := "", true
	for _, ms := range times {
		if ms < 0 {
			continue
		}
		d := time.UnixMilli(ms).UTC().Format(time.DateOnly)
		if day == "" {
			day = d
		}
		same = same && d == day
	}
	format := time.DateOnly + " 15:04:05.000"
	title = "TIME (UTC)"
	if same && day != "" {
		format, title = "15:04:05.000", day+" (UTC)"
	}
	return title, func(ms int64) string {
		if ms < 0 {
			return "-"
		}
		return time.UnixMilli(ms).UTC().Format(format)
	}
}

// TableCount returns the number that a table shows for one topic: its user records, or its internal records.
func TableCount(c verdict.Count) int64 { return verdict.Sum(c.Records, c.Internal) }

// TableCell formats TableCount, with a ~ before an estimate and a + after a lower bound.
func TableCell(c verdict.Count) string {
	return words.When(c.About, "~") + words.Comma(TableCount(c)) + words.If(c.AtLeast, "+", "")
}
