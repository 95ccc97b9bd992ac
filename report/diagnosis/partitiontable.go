package diagnosis

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// partitionRow is one state of a partition in the table of --full.
type partitionRow struct {
	state, offsets, records, holders string
	// reasons do not name the partition, so the legend gives each once.
	reasons narrate.Lines
}

func lossRow(state string, part verdict.Part) partitionRow {
	r := narrate.LossRowOf(part)
	return partitionRow{state, narrate.OffsetsCell(part.Losses), r.Totals.Lost().Cell(), r.Holders(), narrate.Reasons(part.Losses)}
}

// offlineRows has a row for the lack of a leader, and one for each election that would lose records.
func offlineRows(x *model.Partition) []partitionRow {
	first := partitionRow{state: verdict.NoLeader.Word()}
	var rows []partitionRow
	var harmless []model.BrokerRef
	for _, c := range x.Candidates {
		losses := narrate.Predicted(lists.Filter(c.Losses, func(l model.Loss) bool { return l.Counts() }))
		if len(losses) == 0 {
			harmless = append(harmless, c.Leader)
			continue
		}
		row := lossRow("if "+c.Leader.Name+" leads", verdict.Part{Losses: losses, Totals: verdict.Total(x.Topic, losses)})
		row.reasons.Add("election", words.When(needsUnclean(x, &c), "only an unclean election makes this broker the leader"))
		rows = append(rows, row)
	}
	if len(harmless) > 0 {
		first.reasons.Add("election", "electing "+words.When(len(harmless) > 1, "one of ")+narrate.Brokers(harmless)+" loses nothing")
	}
	return append([]partitionRow{first}, rows...)
}

// doubtRows has a row for each reason why a partition may have lost more than the inputs show.
func doubtRows(x *model.Partition, v verdict.Partition) (rows []partitionRow) {
	add := func(offsets, why string) {
		rows = append(rows, partitionRow{state: verdict.Undetermined.Word(), offsets: offsets, reasons: narrate.Lines{{Label: "unknown", Text: why}}})
	}
	if v.Leader == verdict.Undetermined {
		add("", verdict.SharedWhyUndetermined(x))
	}
	var ranges lists.Groups[string, string]
	for _, u := range x.Undetermined {
		why := words.If(u.Collect == "", u.Broker.Label()+" lacks these offsets"+words.Prefixed(": ", u.Why), u.Why)
		ranges.Add(why, words.Span(u.From, u.To))
	}
	for why, offsets := range ranges.All {
		add(words.Some(offsets, 1), why)
	}
	if x.OpenCrash() != nil {
		add("", "no in-sync replica stayed up, so unflushed records may be gone")
	}
	return rows
}

// partitionTable lists the partitions of some items with their states, followed by each reason once.
func partitionTable(items []item) []string {
	table := page.Table{Header: []string{"PARTITION", "STATE", "OFFSETS", ">RECORDS", "STILL ON", "SEE"}}
	var reasons legend
	previous := ""
	lists.SortStableBy(items, func(it item) int { return model.BoolToInt(it.class == verdict.Undetermined) })
	for _, it := range byPartition(items) {
		for _, r := range it.states {
			var texts []string
			for _, l := range r.reasons {
				texts = append(texts, l.Label+": "+l.Text)
			}
			table.Add(words.When(it.name != previous, it.name), r.state, cmp.Or(r.offsets, "-"), cmp.Or(r.records, "-"), cmp.Or(r.holders, "-"), reasons.keys(texts...))
			previous = it.name
		}
	}
	return slices.Concat([]string{""}, table.Lines(tableIndent), reasons.lines, []string{""})
}
