package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// tableIndent is less than that of other rows, so that a table of partitions fits 80 columns.
const tableIndent = "  "

func byPartition(items []item) []item {
	return slices.SortedStableFunc(slices.Values(items), func(a, b item) int {
		return cmp.Or(verdict.UsersFirst(a.topic, b.topic), cmp.Compare(a.topic, b.topic), cmp.Compare(a.number, b.number))
	})
}

// lossTable has a row for each item with a loss.
func lossTable(items []item) []string {
	title, period := periodColumn(items)
	table := page.Table{Header: []string{"PARTITION", "OFFSETS", ">RECORDS", title, "STILL ON"}}
	var legend []string
	explain := func(isUsed bool, text string) {
		if isUsed {
			legend = lists.AppendNew(legend, text)
		}
	}
	for _, it := range byPartition(items) {
		r := &it.lost
		count := r.Totals.Lost()
		isUnproved := r.Totals.Unproven.All() > 0
		table.Add(it.name, r.Offsets(), count.Cell()+words.When(isUnproved, "*"), period(r), r.Holders())
		explain(count.AtLeast && count.All() > 0, "N+: at least N")
		explain(count.About, "~: an estimate, as are its times")
		explain(isUnproved, "*: not all are known to have been committed")
		explain(count.Aborted+count.Markers > 0, "aborted records and transaction markers have offsets, but are not counted")
	}
	if len(legend) == 0 {
		return table.Lines(tableIndent)
	}
	return append(table.Lines(tableIndent), page.Wrap(tableIndent, "("+strings.Join(legend, "; ")+")")...)
}

// periodColumn returns the title and the formatter for the time spans. If all are on one day, the date goes in the title.
func periodColumn(items []item) (title string, cell func(*narrate.LossRow) string) {
	format := func(ms int64, layout string) string { return time.UnixMilli(ms).UTC().Format(layout) }
	// As in narrate.Span, the end is rounded up, so that a replay of the span includes the last record.
	endMs := func(r *narrate.LossRow) int64 { return verdict.Sum(r.LastMs, 999) }
	var days []string
	for _, it := range items {
		if it.lost.FirstMs >= 0 {
			days = append(days, format(it.lost.FirstMs, time.DateOnly), format(endMs(&it.lost), time.DateOnly))
		}
	}
	days = lists.Distinct(days)
	title = "WRITTEN"
	if len(days) == 1 {
		title = days[0] + " (UTC)"
	}
	return title, func(r *narrate.LossRow) string {
		switch {
		case r.FirstMs < 0:
			return "unknown"
		case len(days) > 1:
			return words.Period(r.FirstMs, endMs(r))
		}
		return format(r.FirstMs, time.TimeOnly) + "–" + format(endMs(r), time.TimeOnly)
	}
}

// forkRow says at which offsets the replicas of a partition begin to differ, and how.
type forkRow struct {
	partition string
	offsets   []int64
	problem   string
}

func forkTable(rows []forkRow) []string {
	const shownOffsets = 4
	if len(rows) == 0 {
		return nil
	}
	table := page.Table{Header: []string{"PARTITION", "DIFFERS FROM OFFSET", "PROBLEM"}, Wrap: true}
	for _, r := range rows {
		table.Add(r.partition, cmp.Or(words.Some(words.Each(lists.Distinct(r.offsets)), shownOffsets), "-"), r.problem)
	}
	return table.Lines(tableIndent)
}
