package command

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/internal/restore"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/base/words"
)

// statement says what an application needs, what it processes twice or misses, and what becomes of its local state.
func (s *session) statement(g *restore.Group) string {
	text := groupState(g, s.mayMove(g)) + "." + s.stopAdvice(g)
	if slices.Contains(s.spare, g.ID) && !skipsCopies(g) {
		text += " --spare does nothing for it, " + words.If(goesBack(g), "because it has to go back.", "because its commits do not show that it had processed the next restored records.")
	}
	subject := " It"
	p := g.Pipeline
	if p != nil {
		text += " It commits inside transactions, reads " + words.Some(p.Inputs, 5) + words.Prefixed(" and writes ", words.Some(p.Outputs, 5)) + "." + doubtText(p.Stated) + s.pipelineState(p)
		subject = words.If(p.Twice+p.AtStake+p.Declined > 0, " Apart from that, it", subject)
		if len(p.WithoutPosition) > 0 {
			text += " It has no committed offset in " + words.Some(p.WithoutPosition, 5) + ", so auto.offset.reset decides where it starts. With latest, it skips what it had not read."
			subject = " With earliest, it"
		}
	}
	switch {
	case g.Memberless:
		text += " The group shows no past members, so what it skips or repeats is not known."
		if limits := g.Limits(); len(limits) > 0 {
			text += " If its consumer keeps its own position, as Flink does, a reset is not enough: its owner must stop it, and move it back if it is past " + offsetsText(limits, len(limits)) + "."
		}
	case !isDoubtful(g):
		text += subject + " processes " + atMost(g.Twice()) + " twice, and misses " + missedText(g) + "."
	case g.Twice() > 0:
		text += " From its positions alone, it processes " + atMost(g.Twice()) + " twice."
	}
	if g.Active && goesBack(g) && !g.Moved {
		text += " Its duplicates grow until it is stopped."
	}
	if g.Streams != nil {
		text += words.If(g.Gone && !g.Streams.Transactional, " That includes what it had derived.", "")
		text += streamsState(g.Streams)
	}
	return text
}

// skipsCopies reports whether a group has been moved past restored copies, or is to be.
func skipsCopies(g *restore.Group) bool {
	return g.ToSkip > 0 || slices.ContainsFunc(slices.Concat(g.Earlier, g.Moves), func(m groupreset.Done) bool { return m.Back() < 0 })
}

// isDoubtful reports whether no number bounds what an application misses or repeats.
func isDoubtful(g *restore.Group) bool {
	return g.Memberless || g.Err != nil || g.Pipeline != nil && g.Pipeline.Stated != nil
}

func (s *session) doubtful() (names []string) {
	for _, g := range s.groups {
		if isDoubtful(g) {
			names = append(names, g.ID)
		}
	}
	return names
}

func missedText(g *restore.Group) string {
	n := g.Missed
	if g.Streams != nil && g.Spared {
		n += g.Streams.Doubtful
	}
	var uncounted []string
	if g.Gone {
		uncounted = append(uncounted, "what no disk has kept")
	}
	if g.GivenUp {
		uncounted = append(uncounted, "what was given up")
	}
	if n == 0 && len(uncounted) > 0 {
		return "only " + words.List(uncounted)
	}
	return words.List(slices.Insert(uncounted, 0, atMost(n)))
}

func offsetsText(list []groupreset.Offset, shown int) string {
	var places []string
	for _, at := range list {
		places = append(places, fmt.Sprintf("offset %d of %s-%d", at.Offset, at.Topic, at.Partition))
	}
	return words.Some(places, shown) + words.If(len(places) > shown, " (the receipt lists all)", "")
}

func atMost(n int64) string { return words.If(n > 0, "up to "+records(n), "no record") }

// mustStop includes the readers of a deleted topic, because a running one may still be at its old position.
func (s *session) mustStop(g *restore.Group) bool {
	return g.Open() || !s.execute && (g.MustStop() || g.ReadsRemoved)
}

func (s *session) stopAdvice(g *restore.Group) string {
	connector, isSink := strings.CutPrefix(g.ID, "connect-")
	stops := s.mustStop(g)
	switch {
	case g.Lags && slices.ContainsFunc(g.Moves, func(m groupreset.Done) bool { return m.Back() > 0 }):
		return " It cannot be spared unless you decline that reset with --no-reset."
	case g.Lags:
		return " Pause the producers of its input, let it catch up, and stop it."
	case !g.Active:
		return words.If(stops, " Keep it stopped for the restore.", "")
	case !stops:
		return words.If(s.execute, "", " It may keep running.")
	case isSink:
		return " If it is a sink connector, stop it with PUT /connectors/" + connector + "/stop, because a paused one keeps its group."
	}
	return " It is running, so stop all its instances first. A killed one counts as running until its session times out."
}

func streamsState(a *restore.Streams) (text string) {
	switch {
	case a.Spared:
		text = " That holds if it has kept its state. It misses none of the restored records if it also ran through the incident without lag."
	case len(a.Held) > 0 && !a.Transactional:
		text = " With --spare it skips the restored input instead. That is exact if it ran through the incident without lag and kept its state. " +
			"Its commits leave " + atMost(a.Doubtful) + " in doubt."
	}
	if len(a.Held) > 0 {
		text += " Only the names of its topics suggest Kafka Streams; --send TOPIC sends all records of one."
	}
	if a.Purged > 0 {
		text += " It may have deleted " + atMost(a.Purged) + " from its repartition topics unread, because new ones took the lost offsets."
	}
	if a.Outdated > 0 {
		text += " Results whose key has a newer one are not sent. If they are events, add --send TOPIC."
	}
	switch {
	case !a.Stateful:
		return text + " Its local state can stay."
	case a.Transactional:
		return text + " Delete its local state before it starts again, because that may include the lost records."
	}
	return text + " Keep its local state, which has what the changelog lost."
}
