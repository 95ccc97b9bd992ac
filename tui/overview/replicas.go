package overview

import (
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/report/jsonline"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// copyRows lists the copies of a partition.
func copyRows(w *state.Session, p *model.Partition, lanes []lane) *ui.Rows {
	list, worst := p.Copies, make([]string, len(p.Copies))
	for i, c := range list {
		if f := lanes[i].status.Worst; c.Err != nil {
			worst[i] = "not read: " + c.Err.Error()
		} else if f != nil {
			worst[i] = f.Severity.String() + " " + string(f.Code)
		}
	}
	findingLevel := func(i int) narrate.Level {
		if f := lanes[i].status.Worst; f != nil {
			return narrate.LevelOf(f.Severity)
		}
		return narrate.LevelUnread.When(list[i].Err != nil)
	}
	severity := func(i int) narrate.Level { return lanes[i].level }
	return &ui.Rows{
		Count:    len(list),
		Severity: severity,
		Path:     func(i int) string { return w.Quoted(list[i].Dir) },
		JSON:     func(i int) any { return jsonline.ReplicaOf(p, list[i]) },
		Columns: slices.Concat([]ui.Column{
			state.BrokerColumn(func(i int) model.BrokerRef { return list[i].Broker }),
			ui.TextColumn("state", 0, func(i int) string { return string(list[i].State) }).ShownAs(func(i int) string { return state.Role(p, list[i]) }),
		}, ui.AllUnless(func(i int) bool { return !list[i].Readable() }, "?",
			ui.IntColumn("log start", func(i int) int64 { return list[i].Log.LogStartOffset }),
			ui.IntColumn("log end", func(i int) int64 { return list[i].Log.LogEndOffset }),
			ui.IntColumn("high watermark", func(i int) int64 { return *list[i].Log.HighWatermark }).
				Unless(func(i int) bool { return list[i].Log.HighWatermark == nil }, "none"),
			ui.TextColumn("epochs", 24, func(i int) string { return epochsText(list[i].Log.Lineage) }),
			ui.CountColumn("segments", func(i int) int { return len(list[i].Log.Segments) }),
			ui.NumberColumn("size", ui.HumanBytes, func(i int) int64 { return list[i].Log.Bytes }),
		), []ui.Column{
			ui.TextColumn("worst finding", 40, func(i int) string { return worst[i] }).Valued(func(i int) any { return findingLevel(i) }).
				Coloured(findingLevel).Growing(),
			ui.TextColumn("directory", 80, func(i int) string { return list[i].Dir }),
		}),
	}
}

// epochsText lists the epochs of a log, the newest last. Of many, it keeps the first and the last three.
func epochsText(l epoch.Lineage) string {
	if len(l) > 7 {
		return epochsText(l[:3]) + " … " + epochsText(l[len(l)-3:])
	}
	var names []string
	for _, r := range l {
		names = append(names, ui.IDOrNone(r.Epoch))
	}
	return strings.Join(names, ",")
}
