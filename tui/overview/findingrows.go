package overview

import (
	"cmp"
	"strconv"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/report/jsonline"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

func severityColumn(get func(row int) finding.Severity) ui.Column {
	return ui.TextColumn("severity", 0, func(i int) string { return get(i).String() }).Valued(func(i int) any { return int64(get(i)) })
}

func groupRows(list []findingGroup) *ui.Rows {
	meaning := ui.TextColumn("what it means", 90, func(i int) string { c, _ := check.Lookup(list[i].code); return c.Meaning })
	meaning.Min = 20
	return &ui.Rows{Count: len(list), Severity: func(i int) narrate.Level { return narrate.LevelOf(list[i].severity) }, Columns: []ui.Column{
		severityColumn(func(i int) finding.Severity { return list[i].severity }),
		ui.TextColumn("code", 40, func(i int) string { return string(list[i].code) }),
		ui.CountColumn("findings", func(i int) int { return list[i].n }),
		ui.CountColumn("facts", func(i int) int { return list[i].facts }),
		ui.CountColumn("partitions", func(i int) int { return list[i].partitions }),
		meaning.Growing(),
	}}
}

// findingRows lists the findings of one code.
func findingRows(w *state.Session, list []*state.FindingRef) *ui.Rows {
	dropped := &finding.Finding{Summary: state.NotKept}
	full := func(i int) *finding.Finding { return cmp.Or(list[i].Full, dropped) }
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return narrate.LevelOf(list[i].Severity) },
		Path:     func(i int) string { return w.Quoted(full(i).At.File) },
		JSON:     func(i int) any { return findingJSON(list[i], w.PartitionOf(list[i])) },
		Columns: []ui.Column{
			severityColumn(func(i int) finding.Severity { return list[i].Severity }),
			ui.TextColumn("partition", 40, func(i int) string { return w.PartitionOf(list[i]) }),
			ui.TextColumn("broker", 0, func(i int) string { return list[i].Broker }),
			ui.CountColumn("facts", func(i int) int32 { return list[i].Count }),
			ui.OptionalColumn("offset", ui.Itoa, "", func(i int) int64 { return list[i].From }),
			ui.OptionalColumn("position", ui.Itoa, "", func(i int) int64 { return list[i].Position }),
			ui.TextColumn("finding", 100, func(i int) string { return full(i).Summary }).Growing(),
			ui.TextColumn("file", 80, func(i int) string { return full(i).At.File }),
		},
	}
}

// findingJSON returns the line of check --json, as far as the finding is in memory.
func findingJSON(found *state.FindingRef, partition string) any {
	at := finding.Location{Partition: partition, Broker: found.Broker, Position: found.Position, From: found.From, Length: -1, To: -1, Epoch: -1}
	f := cmp.Or(found.Full, &finding.Finding{Code: found.Code, Severity: found.Severity, Count: int(found.Count), At: at})
	line := jsonline.FindingOf(f, func(name string) jsonline.BrokerID {
		if id, err := strconv.ParseInt(name, 10, 32); err == nil {
			return id
		}
		return name
	})
	line.Partition, line.Count = jsonline.Text(partition), int(found.Count)
	return line
}
