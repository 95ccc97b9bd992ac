package clients

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// firstLogColumn and lastLogColumn delimit the table columns that are omitted if no log is known.
const firstLogColumn, lastLogColumn = 2, 4

// positionTable returns a table with a row for each position, followed by the pending commits.
func positionTable(v *topics.GroupView, shown []*topics.GroupPosition, allAbsent bool) []string {
	tab := page.Table{Header: []string{"PARTITION", ">OFFSET", ">LOG START", ">LOG END", ">LAG", ">LEADER EPOCH", "COMMITTED", ""}, Wrap: true}
	known := false
	add := func(p *topics.GroupPosition, note string) {
		cells := row(p, allAbsent)
		if note != "" {
			cells[7] = note
		}
		tab.Add(cells...)
		known = known || p.Meeting.LogEnd >= 0
	}
	for _, p := range shown {
		add(p, "")
	}
	for p := range v.Pending() {
		add(&p, fmt.Sprintf("pending: in an open transaction of producer %d", p.ProducerID))
	}
	if len(tab.Rows) == 0 {
		return nil
	}
	if !known {
		tab.Header = slices.Delete(tab.Header, firstLogColumn, lastLogColumn+1)
		for i := range tab.Rows {
			tab.Rows[i] = slices.Delete(tab.Rows[i], firstLogColumn, lastLogColumn+1)
		}
	}
	return tab.Lines("  ")
}

// topicTable adds up the positions of a group by topic, in the order of their first positions.
func topicTable(positions []*topics.GroupPosition) []string {
	var names lists.Groups[string, *topics.GroupPosition]
	for _, p := range positions {
		names.Add(p.Topic, p)
	}
	tab := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">AFFECTED", ">LAG", "LAST COMMIT"}}
	for topic, list := range names.All {
		var lag int64
		for _, p := range list {
			lag = verdict.Sum(lag, max(p.Meeting.Lag, 0))
		}
		unknown := len(lists.Filter(list, func(p *topics.GroupPosition) bool { return p.Meeting.Lag < 0 }))
		affected := lists.Filter(list, func(p *topics.GroupPosition) bool { return trouble(p) <= 1 })
		last := lists.MaxBy(list, func(p *topics.GroupPosition) int64 { return p.CommitMs })
		lagCell := words.If(unknown == len(list), "?", words.Comma(lag)+words.When(unknown > 0, "+"))
		tab.Add(topic, words.Comma(len(list)), words.Comma(len(affected)), lagCell, words.TimeOr(last.CommitMs, ""))
	}
	return tab.Top("  ", "topic", "topics")
}

// chosen returns the positions to show, the affected ones first.
func (t *Groups) chosen(v *topics.GroupView) (out []*topics.GroupPosition) {
	for p := range v.Positions() {
		if !p.Deleted || t.All {
			out = append(out, &p)
		}
	}
	lists.SortStableBy(out, trouble)
	return out
}

func trouble(p *topics.GroupPosition) int {
	switch {
	case p.Deleted:
		return 3
	case p.Meeting.Harmful():
		return 0
	case p.Meeting.Kind == topics.BelowStart || p.Meeting.Affected() || len(p.Movements.List) > 0:
		return 1
	}
	return 2
}

func row(p *topics.GroupPosition, allAbsent bool) []string {
	known := func(n int64) string {
		return words.NumberOr(n, "?")
	}
	m := &p.Meeting
	cells := []string{visible.Escape(PartitionName(p.Topic, p.Partition)), known(p.Offset), known(m.LogStart), known(m.LogEnd), known(m.Lag), words.NumberOr(p.LeaderEpoch, "-"), "", ""}
	ms := p.CommitMs
	if p.Deleted {
		ms = p.AtMs
		cells[1], cells[2], cells[3], cells[4] = "-", "", "", ""
	}
	cells[6] = words.TimeOr(ms, "")
	if m.Kind == topics.BeyondEnd || m.Kind == topics.CommitLost {
		cells[4] = "-" // the lag does not exist here, rather than being unknown
	}
	cells[7] = strings.Join(narrate.PositionNotes(p, allAbsent), ", ")
	return cells
}

// explanations says what the notes of a group's positions mean: each cause once, with the partitions it applies to.
func explanations(v *topics.GroupView, positions []*topics.GroupPosition) (out page.Lines) {
	var bySentence lists.Groups[string, string]
	for _, p := range positions {
		for _, s := range narrate.ExplainPosition(v, p) {
			bySentence.Add(s, visible.Clip(visible.Escape(PartitionName(p.Topic, p.Partition)), page.MaxCell))
		}
	}
	shown := 0
	for s, partitions := range bySentence.All {
		if shown++; shown <= shownPositions {
			out.Wrap("  ", words.Some(partitions, 3)+": "+s)
		}
	}
	return out
}
