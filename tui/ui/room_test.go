package ui

import (
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
)

func TestDetailsNeedRoom(t *testing.T) {
	theme, _ := ThemeNamed("plain")
	for _, c := range []struct {
		width, column int
		want          string
	}{
		{36, 0, "› 7 08:33:01.250 52 abcdefghi…"},
		{35, 0, "› 7 08:33:01 52 abcdefghijkl…"},
		{31, 0, "› 7 08:33:01 abcdefghijklmn…"},
		{31, 1, "› 7 08:33:01.250 abcdefghij…"},
		{31, 2, "› 7 08:33:01 52 abcdefgh…"},
	} {
		table := NewTable(&Rows{Count: 1, Columns: []Column{
			IntColumn("n", func(int) int { return 7 }),
			TextColumn("time", 0, func(int) string { return "08:33:01.250" }).OfTimes().MillisIfRoom(),
			IntColumn("size", func(int) int { return 52 }).IfRoom(),
			TextColumn("value", 0, func(int) string { return "abcdefghijklmnopqrstuvwxyz" }).Growing().ContentWith(10),
		}}, 1)
		table.Col = c.column
		_, row, _ := strings.Cut(ansi.Strip(table.ViewTable(c.width, 2, theme)), "\n")
		if got := strings.Join(strings.Fields(row), " "); got != c.want {
			t.Errorf("%d cells, column %d: got %s, want %s", c.width, c.column, got, c.want)
		}
	}
}
