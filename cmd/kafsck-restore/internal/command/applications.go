package command

import (
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/internal/restore"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/base/words"
)

// effects says whether to stop an application, what it processes twice or misses, and what becomes of its local state.
func (s *session) effects(g *restore.Group) string {
	text := s.stopAdvice(g)
	if p := g.Pipeline; p != nil {
		text += " It commits inside transactions, reads " + words.Some(p.Inputs, 5) + words.Prefixed(" and writes ", words.Some(p.Outputs, 5)) + "." + s.pipelineState(p)
		if g.Streams == nil && !p.Undecided {
			return text + words.If(g.Repeats > 0, " Apart from that, it processes "+atMost(g.Repeats)+" twice.", "")
		}
	}
	missed := g.Unsaved
	if g.Streams != nil && g.Spared {
		missed += g.Streams.Doubtful
	}
	text += " It processes " + atMost(g.Twice()) + " twice, and misses " + words.If(g.AfterCrash, "only what no disk has kept", atMost(missed)) + "."
	if g.Active && goesBack(g) && !g.Moved {
		text += " Its duplicates grow until it is stopped."
	}
	if g.Streams != nil {
		text += words.If(g.AfterCrash && !g.Streams.Transactional, " That includes what it had derived.", "")
		text += streamsState(g.Streams)
	}
	return text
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
	if a.Outdated > 0 {
		text += " Results whose key has a newer one are not sent. If they are events, restore the export with --topic NAME --to-topic NAME."
	}
	switch {
	case !a.Stateful:
		return text + " Its local state can stay."
	case a.Transactional:
		return text + " Delete its local state before it starts again, because that may include the lost records."
	}
	return text + " Keep its local state, which has what the changelog lost."
}
