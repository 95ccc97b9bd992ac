package tui

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/words"
	"kafsck/replica"
)

// fewBrokers is how many brokers leave room for words in their columns.
const fewBrokers = 8

// caseRows lists the partitions with what is known of them so far.
func caseRows(w *session) *rows {
	refs, parts := w.refs, slices.Clone(w.summaries) // summaries are replaced, never changed
	pending := func(i int) bool { return parts[i] == nil }
	noLoss := func(i int) bool { return pending(i) || parts[i].missing().Ranges == 0 }
	severity := func(i int) level {
		if pending(i) {
			return levelNone
		}
		return parts[i].worst
	}
	worst := textColumn("worst", 0, func(i int) string { return severity(i).word() }).
		valued(func(i int) any { return severity(i) }).coloured(severity).unless(pending, "…")
	worst.sortKey = func(i int) any { // by class, then by records lost
		if pending(i) {
			return nil
		}
		const recordBits = 56
		return int64(parts[i].class)<<recordBits | min(parts[i].missing().Records, 1<<recordBits-1)
	}
	columns := []column{textColumn("partition", 60, func(i int) string { return refs[i].Name }), worst}
	for _, b := range w.brokers {
		columns = append(columns, replicaColumn(b, parts, len(w.brokers) <= fewBrokers).
			unless(func(i int) bool { return pending(i) && slices.Contains(refs[i].Brokers, b) }, "…"))
	}
	columns = append(columns, allUnless(pending, "…",
		textColumn("leader", 0, func(i int) string { return parts[i].leader }).
			shownAs(func(i int) string { return leaderCell(parts[i]) }),
		numberColumn("lost", words.Comma, func(i int) int64 { return parts[i].missing().Records }).
			shownAs(func(i int) string { return lostCell(parts[i]) }).unless(noLoss, "").
			coloured(func(i int) level { return levelLoss.when(!noLoss(i)) }),
		optionalColumn("log end", itoa, "?", func(i int) int64 { return parts[i].to }),
		numberColumn("size", humanBytes, func(i int) int64 { return parts[i].bytes }),
		numberColumn("findings", blankIfZero(words.Comma), func(i int) int { return parts[i].findings }),
	)...)
	columns = append(columns, textColumn("topic id", 22, func(i int) string { return refs[i].TopicID }))
	return &rows{count: len(refs), columns: columns, severity: severity, json: func(i int) any { return summaryJSON(&refs[i], parts[i]) }}
}

// replicaColumn shows the state of each partition on one broker.
func replicaColumn(b incident.BrokerRef, parts []*summary, wide bool) column {
	levelAt := func(i int) level {
		if c := parts[i].cell(b.Name); c != nil {
			return c.level
		}
		return levelNone
	}
	col := textColumn(words.If(wide && b.Known, "broker ", "")+b.Name, 16, func(i int) string {
		c := parts[i].cell(b.Name)
		return c.level.symbol() + words.If(wide && c.level > levelOK, " "+c.level.word(), "") +
			words.If(c.state == replica.Live, "", " ("+string(c.state)+")")
	}).valued(func(i int) any { return levelAt(i) }).coloured(levelAt)
	col.quiet = true
	return col.unless(func(i int) bool { return levelAt(i) == levelNone }, "")
}

func leaderCell(s *summary) string {
	return words.If(s.leader == "", "none", s.leader+words.If(s.guess, " (guess)", ""))
}

func lostCell(s *summary) string {
	return words.If(s.lost.Ranges == 0 && s.maybe.All() > 0, s.maybe.Cell()+"?", s.missing().Cell())
}

func summaryJSON(ref *incident.Ref, s *summary) any {
	if s == nil {
		return map[string]any{"partition": ref.Name, "topicId": orNull(ref.TopicID), "pending": true}
	}
	brokers := map[string]string{}
	for _, c := range s.cells {
		brokers[c.broker] = c.level.word()
	}
	return map[string]any{
		"partition": ref.Name, "topicId": orNull(ref.TopicID), "worst": s.worst.word(), "judged": s.judged, "bytes": s.bytes,
		"leader": orNull(s.leader), "logEndOffset": orNil(s.to), "lost": s.lost.All(), "maybeLost": s.maybe.All(),
		"verdict": s.class.String(), "brokers": brokers,
	}
}
