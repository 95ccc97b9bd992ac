package command

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/words"
)

// statement says what an application needs, what its owner has to check, and what becomes of its local state.
func (s *session) statement(g *restore.Group) string {
	text := groupState(g, s.mayMove(g)) + "." + s.stopAdvice(g)
	if slices.Contains(s.spare, g.ID) && !skipsCopies(g) {
		text += " --spare does nothing for it, " + words.If(goesBack(g), "because it has to go back.", "because its commits do not show that it had processed the next restored records.")
	}
	if !g.Moved && g.MayHaveReadOn() {
		text += " Its commits have no leader epoch, so it may also have read on rightly, and would then read those records twice."
	}
	if g.Facts.MayHaveSkipped() {
		text += " It may have skipped records, as a client does that runs through an incident; have its owner look for gaps."
	}
	if g.Pipeline != nil {
		text += pipelineState(g.Pipeline)
	}
	if limits := g.Limits(); g.Memberless && len(limits) > 0 {
		text += " The group shows no past members. If its consumer keeps its own position, as Flink does, a reset is not enough: " +
			"its owner must stop it, and move it back if it is past " + offsetsText(limits) + "."
	}
	if g.Streams != nil {
		text += streamsState(g.Streams)
	}
	return text
}

// skipsCopies reports whether a group has been moved past restored copies, or is to be.
func skipsCopies(g *restore.Group) bool {
	return g.ToSkip > 0 || slices.ContainsFunc(slices.Concat(g.Earlier, g.Moves), func(m groupreset.Done) bool { return m.Back() < 0 })
}

// isDoubtful reports whether an application's owner has to look for gaps.
func isDoubtful(g *restore.Group) bool {
	isUnseen := g.Memberless || g.Err != nil
	return isUnseen || g.Facts.MayHaveSkipped() || (g.Pipeline != nil && g.Pipeline.Stated != nil)
}

func offsetsText(list []groupreset.Offset) string {
	var places []string
	for _, at := range list {
		places = append(places, fmt.Sprintf("offset %d of %s-%d", at.Offset, at.Topic, at.Partition))
	}
	return words.List(places)
}

// mustStop includes the readers of a deleted topic that has yet to be sent, because a running one may still be at its old position.
func (s *session) mustStop(g *restore.Group) bool {
	mustWait := g.MustStop() || (g.ReadsRemoved && s.totals().of.Open() > 0)
	return g.Open() || (!s.execute && mustWait)
}

func (s *session) stopAdvice(g *restore.Group) string {
	connector, isSink := strings.CutPrefix(g.ID, "connect-")
	stops := s.mustStop(g)
	switch {
	case g.Lags && slices.ContainsFunc(g.Moves, func(m groupreset.Done) bool { return m.Back() > 0 }):
		return " It cannot be spared unless you decline that reset with --no-reset."
	case g.Lags:
		return " Pause the producers of its input, let it catch up, and stop it."
	case !g.Active && g.Memberless: // a consumer that assigns its own partitions runs without being a member
		return words.If(stops, " If it is running, stop it for the restore.", "")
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
	if len(a.Held) > 0 {
		text = words.When(!a.Transactional, " With --spare it skips all restored input instead, so choose that only if it ran through the incident without lag and kept its state.") +
			" Only the names of its topics suggest Kafka Streams; --send TOPIC sends all records of one."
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
