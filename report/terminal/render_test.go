package terminal

import (
	"slices"
	"strings"
	"testing"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

func TestRenderEscapesEveryPartOfABlock(t *testing.T) {
	const hostile = "a\x1b[2J\nb\u202e"
	var item, b narrate.Blocks
	item.Text(0, "%s", hostile)
	b.Headline(hostile, "%s", hostile)
	b.Row(2, hostile, "%s", hostile)
	b.Command(0, hostile, hostile)
	b.List(item, narrate.NoLimit, "%s")
	b.Table(0, narrate.Table{Header: []string{"A"}, Rows: []narrate.TableRow{{Cells: []string{hostile}, Notes: []string{hostile}}}, Total: []string{hostile}})
	lines := Render(b)
	if len(lines) != 8 {
		t.Errorf("%d lines, want 8: %q", len(lines), lines)
	}
	for _, line := range lines {
		if strings.ContainsAny(line, "\x1b\n\u202e") {
			t.Errorf("not escaped: %q", line)
		}
	}
}

func TestRenderWrapsProseButNoCommand(t *testing.T) {
	long := strings.Repeat("word ", 60)
	var prose, command narrate.Blocks
	prose.Headline("LOST", "%s", long)
	prose.Row(2, "cause", "%s", long)
	prose.Text(4, "%s", long)
	for _, line := range Render(prose) {
		if visible.Width(line) > words.Width() {
			t.Errorf("too wide: %q", line)
		}
	}
	command.Command(0, "Next: ", long)
	if got := Render(command); !slices.Equal(got, []string{"Next: " + long}) {
		t.Errorf("the command became %q", got)
	}
}

func TestRenderFoldsAndSeparates(t *testing.T) {
	var items, b narrate.Blocks
	table := narrate.Table{Header: []string{"N"}, Limit: 1, More: "%s more", Total: []string{"sum"}}
	for _, name := range []string{"a", "b", "c"} {
		items.Text(1, "%s", name)
		table.Add(name)
	}
	b.Gap()
	b.List(items, 2, "+%s")
	b.Gap()
	b.Table(0, narrate.Table{Header: []string{"EMPTY"}})
	b.Gap()
	b.Table(0, table)
	b.Gap()
	if got, want := Render(b), []string{" a", " b", " +1", "", "N", "a", "sum", "2 more"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
