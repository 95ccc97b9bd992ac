package visible

import (
	"regexp"
	"strings"
)

var negativeNumber = regexp.MustCompile(`^-\d[\d,]*(\.\d+)?$`)

// Cell keeps a spreadsheet from running a CSV cell as a formula, by an apostrophe in front.
// Negative numbers stay numbers.
func Cell(s string) string {
	text := strings.TrimLeft(s, " \t\r\n")
	if text == "" || !strings.Contains("=+-@", text[:1]) || negativeNumber.MatchString(s) {
		return s
	}
	return "'" + s
}
