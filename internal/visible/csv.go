package visible

import (
	"strings"

	"kafsck/internal/lazy"
)

var negativeNumber = lazy.Regexp(`^-\d[\d,]*(\.\d+)?$`)

// Cell prefixes an apostrophe to a CSV cell that a spreadsheet would run as a formula. Negative
// numbers are left unchanged.
func Cell(s string) string {
	text := strings.TrimLeft(s, " \t\r\n")
	if text == "" || !strings.Contains("=+-@", text[:1]) || negativeNumber().MatchString(s) {
		return s
	}
	return "'" + s
}

var (
	// exactInteger matches the numbers that a spreadsheet shows exactly as they were written.
	exactInteger = lazy.Regexp(`^(0|-?[1-9]\d{0,10})$`)
	// convertible matches what a spreadsheet may turn into a number, a date or a truth value.
	convertible = lazy.Regexp(`(?i)^\s*([$€£(]?[\d.][\d\s.,:/%)-]*(e[+-]?\d+|[ap]m)?|(\d+[ /-]?)?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*([ /-]?\d+)+|\d+[ /-]?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*|true|false)\s*$`)
)

// TextCell is Cell for keys and values, which a spreadsheet must not change at all: 007 would become 7,
// and a long id would lose its last digits. Text that begins with an apostrophe gets another, so that
// removing one leading apostrophe always gives the original.
func TextCell(s string) string {
	const longestConvertible = 400 // spreadsheets have no number above 1e308
	switch {
	case exactInteger().MatchString(s):
		return s
	case strings.HasPrefix(s, "'"), negativeNumber().MatchString(s), len(s) <= longestConvertible && convertible().MatchString(s):
		return "'" + s
	}
	return Cell(s)
}
