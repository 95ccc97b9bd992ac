package tui_test

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/tui"
	"kafsck/verdict/narrate"
)

// lostOffsets is what one output says about a partition.
type lostOffsets struct {
	closed  []replica.Span
	open    []int64 // the starts of ranges without an end
	records int64
}

func (l *lostOffsets) String() string {
	list := l.closed
	for _, from := range l.open {
		list = append(list, replica.Span{From: from, To: math.MaxInt64})
	}
	return fmt.Sprint(spans.Merge(list), l.records)
}

func offsetsInJSON(t *testing.T, dir string) map[string]*lostOffsets {
	_, text := run("loss", "--json", dir)
	all := map[string]*lostOffsets{}
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, `{"type":"loss"`) {
			continue
		}
		var l struct {
			Partition, Committed string
			Acknowledged         string
			From, To             *int64
			UncountedFrom        *int64
			Records              int64
		}
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			t.Fatal(err)
		}
		if l.Committed == "no" && l.Acknowledged != "leader" {
			continue
		}
		l.From = cmp.Or(l.UncountedFrom, l.From) // the views begin at the fork
		x := cmp.Or(all[l.Partition], new(lostOffsets))
		all[l.Partition] = x
		x.records += l.Records
		switch {
		case l.From == nil:
		case l.To == nil:
			x.open = append(x.open, *l.From)
		default:
			x.closed = append(x.closed, replica.Span{From: *l.From, To: *l.To})
		}
	}
	return all
}

// addRow adds the ranges of a CSV row, and returns them as text.
func (l *lostOffsets) addRow(offsets string) (texts []string) {
	for text := range strings.FieldsSeq(offsets) {
		var first, last int64
		switch n, _ := fmt.Sscanf(text, "%d..%d", &first, &last); n {
		case 1:
			l.open = append(l.open, first)
			text = fmt.Sprint(first, " and above")
		case 2:
			l.closed = append(l.closed, replica.Span{From: first, To: last + 1})
			text = words.Inclusive(first, last)
		}
		texts = append(texts, text)
	}
	return narrate.FewRanges(texts)
}

// checkSameOffsets compares the table, the CSV, the JSON and the browser.
func checkSameOffsets(t *testing.T, dir string) {
	want := offsetsInJSON(t, dir)
	_, text := run("loss", "--csv", dir)
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	rows = slices.DeleteFunc(rows, func(row []string) bool { return row[4] == "" || row[4] == "offsets" })
	if len(rows)+len(want) == 0 {
		return
	}
	t.Logf("%d rows", len(rows))
	_, table := run("loss", "--topic", "*", dir)
	table = strings.Join(strings.Fields(table), " ")
	browser := tui.LostCells(t, dir)
	got := map[string]*lostOffsets{}
	for _, row := range rows {
		name := row[0] + "-" + row[1]
		isWorst := got[name] == nil
		got[name] = cmp.Or(got[name], new(lostOffsets))
		records, _ := strconv.ParseInt(row[5], 10, 64)
		others, _ := strconv.ParseInt(row[8], 10, 64)
		got[name].records += records + others
		ranges := got[name].addRow(row[4])
		hasOtherCause := func(other []string) bool { return other[0]+"-"+other[1] == name && !slices.Equal(other[13:], row[13:]) }
		if slices.ContainsFunc(rows, hasOtherCause) {
			continue // The table and the browser join the rows of several elections.
		}
		count := words.When(records > 0, words.When(row[9] == "about", "~")+words.Comma(records))
		if cells := browser[name]; isWorst && (!strings.HasPrefix(cells[0], count) || cells[1] != strings.Join(ranges, ", ")) {
			t.Errorf("the CSV has %q, the browser %q", row, cells)
		}
		// A partition that is alone in its class has a headline in place of a row.
		known := lists.Without(ranges, func(r string) bool { return r == "unknown" })
		inHeadline := strings.Contains(table, " of "+name) && strings.Contains(table, words.List(known))
		if !inHeadline && !strings.Contains(table, name+" "+strings.Join(ranges, ", ")+" "+count) {
			t.Errorf("the CSV has %q, the table:\n%s", row, table)
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) || len(browser) != len(want) {
		t.Errorf("the CSV has %v, the JSON %v, the browser %v", got, want, browser)
	}
}

func TestSameOffsetsInEveryView(t *testing.T) {
	names := []string{"divergence", "unclean-three-replicas"}
	if fixture.Exhaustive() {
		names, _ = filepath.Glob(filepath.Join(fixture.Root(t), "testdata", "fixtures", "*.tar.zst"))
	}
	if len(names) == 0 {
		t.Fatal("no recordings")
	}
	for _, name := range names {
		name = strings.TrimSuffix(filepath.Base(name), ".tar.zst")
		t.Run(name, func(t *testing.T) {
			root := t.TempDir() // not every archive has a folder of its own name
			fixture.UnpackTo(t, name, root)
			for _, dir := range tui.StagesIn(t, root) {
				t.Run(strings.TrimPrefix(dir, filepath.Join(root, name)+"/"), func(t *testing.T) { checkSameOffsets(t, dir) })
			}
		})
	}
}
