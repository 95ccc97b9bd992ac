package tui

import (
	"fmt"
	"strings"

	"kafsck/incident"
	"kafsck/internal/words"
)

func (f *changeList) severity(row int) level {
	if k, ok := f.unclean[row]; ok {
		switch f.x.Unclean[k].Lost {
		case incident.LostYes, incident.LostMaybe:
			return levelLoss
		case incident.LostUnknown:
			return levelWarning
		}
		return levelNote
	}
	if len(f.enables[row]) > 0 {
		return levelWarning
	}
	return levelNone
}

// noneOr is a number, "none" for 0.
func noneOr(n int) string {
	if n == 0 {
		return "none"
	}
	return words.Comma(n)
}

// happened says what a change did, and what it has to do with a loss.
func (f *changeList) happened(row int) string {
	text := f.descriptions[row] + words.If(len(f.enables[row]) > 0, "; made the loss possible", "")
	if k, ok := f.unclean[row]; ok && !strings.Contains(text, "unclean") {
		text += fmt.Sprintf("; unclean, lost: %s", f.x.Unclean[k].Lost)
	}
	return text
}

func leaderID(id int64) string { return words.If(id < 0, "none", itoa(id)) }

// isrColumn sorts by the size of the ISR.
func isrColumn(get func(row int) []int32) column {
	return textColumn("ISR", 20, func(i int) string { return idsText(get(i)) }).valued(func(i int) any { return int64(len(get(i))) })
}

// clockColumn shows a time, but compares as milliseconds.
func clockColumn(name string, get func(row int) int64) column {
	return textColumn(name, 24, func(i int) string { return clock(get(i)) }).valued(func(i int) any { return orNil(get(i)) })
}

// historyRows lists the changes of a partition.
func historyRows(f *changeList) *rows {
	list := f.x.Changes
	return &rows{count: len(list), severity: f.severity, columns: []column{
		numberColumn("metadata", itoa, func(i int) int64 { return list[i].Offset }),
		clockColumn("time", func(i int) int64 { return list[i].TimeMs }),
		numberColumn("epoch", itoa, func(i int) int32 { return list[i].LeaderEpoch }),
		numberColumn("leader", leaderID, func(i int) int32 { return list[i].Leader }),
		isrColumn(func(i int) []int32 { return list[i].ISR }),
		textColumn("what happened", 120, f.happened).growing(),
		textColumn("ELR", 16, func(i int) string { return idsText(list[i].ELR) }),
		textColumn("replicas", 20, func(i int) string { return idsText(list[i].Replicas) }),
		numberColumn("partition epoch", itoa, func(i int) int32 { return list[i].PartitionEpoch }),
	}, json: func(i int) any {
		c := &list[i]
		return map[string]any{
			"type": "leadership", "partition": f.x.Name, "topicId": f.x.Topic.ID.String(), "leader": c.Leader, "leaderEpoch": c.LeaderEpoch,
			"isr": c.ISR, "elr": c.ELR, "lastKnownElr": c.LastKnownELR, "recovering": c.Recovering, "unclean": c.Unclean,
			"metadataOffset": c.Offset, "timeMs": c.TimeMs, "time": clock(c.TimeMs),
		}
	}}
}
