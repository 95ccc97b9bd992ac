package analysis

import (
	"fmt"

	"kafsck/internal/answer/jsonline"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/ui"
)

func (f *changeList) severity(row int) narrate.Level {
	if k, ok := f.unclean[row]; ok {
		return narrate.ElectionLevel(&f.x.Unclean[k])
	}
	if len(f.enables[row]) > 0 {
		return narrate.LevelWarning
	}
	return narrate.LevelNone
}

// happened says what a change did, and what it has to do with a loss.
func (f *changeList) happened(row int) string {
	text := f.descriptions[row] + words.If(len(f.enables[row]) > 0, "; this made the loss possible", "")
	if k, ok := f.unclean[row]; ok {
		text += fmt.Sprintf("; unclean, lost: %s", f.x.Unclean[k].Lost)
	}
	return text
}

func leaderID(id int64) string { return words.If(id < 0, "none", ui.Itoa(id)) }

// isrColumn sorts by the size of the ISR.
func isrColumn(get func(row int) []int32) ui.Column {
	return ui.TextColumn("ISR", 20, func(i int) string { return idsText(get(i)) }).Valued(func(i int) any { return int64(len(get(i))) })
}

// clockColumn shows a time, but compares as milliseconds.
func clockColumn(name string, get func(row int) int64) ui.Column {
	return ui.TextColumn(name, 24, func(i int) string { return ui.Clock(get(i)) }).Valued(func(i int) any { return ui.OrNil(get(i)) })
}

// historyRows lists the changes of a partition.
func historyRows(f *changeList) *ui.Rows {
	list := f.x.Changes
	return &ui.Rows{Count: len(list), Severity: f.severity, Columns: []ui.Column{
		ui.NumberColumn("metadata", ui.Itoa, func(i int) int64 { return list[i].Offset }),
		clockColumn("time", func(i int) int64 { return list[i].TimeMs }),
		ui.NumberColumn("epoch", ui.Itoa, func(i int) int32 { return list[i].LeaderEpoch }),
		ui.NumberColumn("leader", leaderID, func(i int) int32 { return list[i].Leader }),
		isrColumn(func(i int) []int32 { return list[i].ISR }),
		ui.TextColumn("what happened", 120, f.happened).Growing(),
		ui.TextColumn("ELR", 16, func(i int) string { return idsText(list[i].ELR) }),
		ui.TextColumn("replicas", 20, func(i int) string { return idsText(list[i].Replicas) }),
		ui.NumberColumn("partition epoch", ui.Itoa, func(i int) int32 { return list[i].PartitionEpoch }),
	}, JSON: func(i int) any {
		return ui.Extended(jsonline.LeadershipOf(f.x, i), map[string]any{"time": ui.Clock(list[i].TimeMs)})
	}}
}
