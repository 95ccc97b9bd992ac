package recordview

import (
	"regexp"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"kafsck/tui/ui"
)

func TestMarksFollowTheStoredBytes(t *testing.T) {
	theme, _ := ui.ThemeNamed("plain")
	reversed := regexp.MustCompile("\x1b\\[7m(.*?)\x1b\\[m")
	for name, c := range map[string]struct{ value, search, want string }{
		"short":                 {"a needle b", "needle", "needle"},
		"quoted":                {" needle", "needle", "needle"},
		"across indentation":    {`{"a":"\\","b":{"id":17}}`, `"id":17`, `"id":17`},
		"other white space":     {" {\"a\" : \"x\\\" y\" ,\r\n\t\"b\" : [ 1 , 22 ] } \n", "22", "22"},
		"across wrapped lines":  {strings.Repeat("x", 55) + "needle" + strings.Repeat("x", 55), "needle", "needle"},
		"after escapes":         {"\t日本\u202e needle\nx", "needle", "needle"},
		"beyond the usual part": {strings.Repeat("é ", maxShownBytes) + "needle", "needle", "needle"},
		"binary":                {strings.Repeat("\x00", maxShownBytes) + "ab", "ab", "61 62ab"},
		"twice":                 {`["Needle","needle"]`, "needle", "Needleneedle"},
	} {
		l := &layout{width: 60, theme: theme, pattern: ui.Pattern(c.search), matchLine: -1}
		l.bytes("value", []byte(c.value))
		got := ""
		first := -1
		for i, line := range l.lines {
			for _, m := range reversed.FindAllStringSubmatch(line, -1) {
				if got == "" {
					first = i
				}
				got += m[1]
			}
			if ui.Width(line) > l.width || strings.ContainsAny(ansi.Strip(line), "\t\r\u202e") {
				t.Errorf("%s: line %q is too wide or not escaped", name, line)
			}
		}
		if got != c.want || l.matchLine != first {
			t.Errorf("%s: marked %q from line %d, and opens at line %d; want %q", name, got, first, l.matchLine, c.want)
		}
	}
}
