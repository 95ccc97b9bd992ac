package visible

import (
	"strings"

	"kafsck/internal/lazy"
)

var negativeNumber = lazy.Regexp(`^-\d[\d,]*(\.\d+)?$`)

const (
	formulaSigns = "=+-@"
	// otherSeparators begin a new cell or row in a spreadsheet that does not split at commas, as in many locales. Quotes
	// around the cell then protect nothing.
	otherSeparators = ";\t\r\n"
)

// Cell puts an apostrophe before each part of a CSV cell that a spreadsheet would run as a formula. Negative numbers are
// left unchanged.
func Cell(s string) string {
	text := strings.TrimLeft(s, " \t\r\n")
	if text != "" && strings.Contains(formulaSigns, text[:1]) && !negativeNumber().MatchString(s) {
		s = "'" + s
	}
	var guarded strings.Builder
	for at := innerFormula(s); at >= 0; at = innerFormula(s) {
		guarded.WriteString(s[:at] + "'")
		s = s[at:]
	}
	return guarded.String() + s
}

// HasInnerFormula reports whether a part of a cell becomes a formula if the file is split at semicolons or tabs.
func HasInnerFormula(s string) bool { return innerFormula(s) >= 0 }

// innerFormula returns the position of the first such part, or -1.
func innerFormula(s string) int {
	for rest := s; ; {
		at := strings.IndexAny(rest, otherSeparators)
		if at < 0 {
			return -1
		}
		rest = strings.TrimLeft(rest[at:], otherSeparators+` "`)
		if rest != "" && strings.Contains(formulaSigns, rest[:1]) {
			return len(s) - len(rest)
		}
	}
}

var (
	// exactInteger matches the numbers that a spreadsheet shows exactly as they were written.
	exactInteger = lazy.Regexp(`^(0|-?[1-9]\d{0,10})$`)
	// convertible matches what a spreadsheet may turn into a number, a date or a truth value.
	convertible = lazy.Regexp(`(?i)^\s*([$€£(]?[\d.][\d\s.,:/%)-]*(e[+-]?\d+|[ap]m)?|(\d+[ /-]?)?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*([ /-]?\d+)+|\d+[ /-]?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*|true|false)\s*$`)
)

// TextCell is Cell for keys and values, which a spreadsheet must not change at all: 007 would become 7,
// and a long id would lose its last digits. Text that begins with an apostrophe gets another, so that
// removing one leading apostrophe gives the original, unless HasInnerFormula holds.
func TextCell(s string) string {
	const longestConvertible = 400 // spreadsheets have no number above 1e308
	switch {
	case exactInteger().MatchString(s):
		return s
	case strings.HasPrefix(s, "'"), negativeNumber().MatchString(s), len(s) <= longestConvertible && convertible().MatchString(s):
		s = "'" + s
	}
	return Cell(s)
}
