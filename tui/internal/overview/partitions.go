package overview

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/replica"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// fewBrokers is how many brokers leave room for words in their columns.
const fewBrokers = 8

// caseRows lists the partitions with what is known of them so far.
func caseRows(w *state.Session) *ui.Rows {
	refs, parts := w.Refs, slices.Clone(w.Summaries) // summaries are replaced, never changed
	pending := func(i int) bool { return parts[i] == nil }
	noLoss := func(i int) bool { return pending(i) || parts[i].Missing().Ranges == 0 }
	severity := func(i int) narrate.Level {
		if pending(i) {
			return narrate.LevelNone
		}
		return parts[i].Worst
	}
	worst := ui.TextColumn("worst", 0, func(i int) string { return severity(i).Word() }).
		Valued(func(i int) any { return severity(i) }).Coloured(severity).Unless(pending, "…")
	worst.SortKey = func(i int) any { // by class, then by records lost
		if pending(i) {
			return nil
		}
		const recordBits = 56
		return int64(parts[i].Class)<<recordBits | min(parts[i].Missing().Records, 1<<recordBits-1)
	}
	columns := []ui.Column{ui.TextColumn("partition", 60, func(i int) string { return refs[i].Name }), worst}
	for _, b := range w.Brokers {
		columns = append(columns, replicaColumn(b, parts, len(w.Brokers) <= fewBrokers).
			Unless(func(i int) bool { return pending(i) && slices.Contains(refs[i].Brokers, b) }, "…"))
	}
	columns = append(columns, ui.AllUnless(pending, "…",
		ui.TextColumn("leader", 0, func(i int) string { return parts[i].Leader }).
			ShownAs(func(i int) string { return leaderCell(parts[i]) }),
		ui.NumberColumn("lost", words.Comma, func(i int) int64 { return parts[i].Missing().Records }).
			ShownAs(func(i int) string { return lostCell(parts[i]) }).Unless(noLoss, "").
			Coloured(func(i int) narrate.Level { return narrate.LevelLoss.When(!noLoss(i)) }),
		ui.OptionalColumn("log end", ui.Itoa, "?", func(i int) int64 { return parts[i].To }),
		ui.NumberColumn("size", ui.HumanBytes, func(i int) int64 { return parts[i].Bytes }),
		ui.NumberColumn("findings", ui.BlankIfZero(words.Comma), func(i int) int { return parts[i].Findings }),
	)...)
	columns = append(columns, ui.TextColumn("topic id", 22, func(i int) string { return refs[i].TopicID }))
	return &ui.Rows{Count: len(refs), Columns: columns, Severity: severity, JSON: func(i int) any { return summaryJSON(&refs[i], parts[i]) }}
}

// replicaColumn shows the state of each partition on one broker.
func replicaColumn(b incident.BrokerRef, parts []*state.Summary, wide bool) ui.Column {
	levelAt := func(i int) narrate.Level {
		if c := parts[i].Cell(b.Name); c != nil {
			return c.Level
		}
		return narrate.LevelNone
	}
	col := ui.TextColumn(words.If(wide && b.Known, "broker ", "")+b.Name, 16, func(i int) string {
		c := parts[i].Cell(b.Name)
		return c.Level.Symbol() + words.If(wide && c.Level > narrate.LevelOK, " "+c.Level.Word(), "") +
			words.If(c.State == replica.Live, "", " ("+string(c.State)+")")
	}).Valued(func(i int) any { return levelAt(i) }).Coloured(levelAt)
	col.Quiet = true
	return col.Unless(func(i int) bool { return levelAt(i) == narrate.LevelNone }, "")
}

func leaderCell(s *state.Summary) string {
	return words.If(s.Leader == "", "none", s.Leader+words.If(s.Guess, " (guess)", ""))
}

func lostCell(s *state.Summary) string {
	return words.If(s.Lost.Ranges == 0 && s.Maybe.All() > 0, s.Maybe.Cell()+"?", s.Missing().Cell())
}

func summaryJSON(ref *incident.Ref, s *state.Summary) any {
	if s == nil {
		return map[string]any{"partition": ref.Name, "topicId": ui.OrNull(ref.TopicID), "pending": true}
	}
	brokers := map[string]string{}
	for _, c := range s.Cells {
		brokers[c.Broker] = c.Level.Word()
	}
	return map[string]any{
		"partition": ref.Name, "topicId": ui.OrNull(ref.TopicID), "worst": s.Worst.Word(), "judged": s.Judged, "bytes": s.Bytes,
		"leader": ui.OrNull(s.Leader), "logEndOffset": ui.OrNil(s.To), "lost": s.Lost.All(), "maybeLost": s.Maybe.All(),
		"verdict": s.Class.String(), "brokers": brokers,
	}
}
