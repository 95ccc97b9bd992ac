package recordlist

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// NewTopic lists the records of all partitions of a topic, merged by time. Each partition is read from its leader.
func NewTopic(w *state.Session, topic string, at state.Place) ui.Screen {
	return newTopic(w, topic, at)
}

func newTopic(w *state.Session, topic string, at state.Place) *listScreen {
	s := newList(w, state.Scope{Topic: topic, Partition: -1}, columns{partition: true})
	s.isTopic = true
	s.showsBatches = false
	s.first = targetOf(at)
	return s
}

// mergedSeekBytes is small, because a jump seeks in every partition. An index has an entry for about every 4 KiB.
const mergedSeekBytes = 16 << 10

// topicLogs are the logs of a topic's list, and what they leave open.
type topicLogs struct {
	// missing counts the partitions without a log that can be read, and ofFollowers those that are not read from a leader.
	missing, ofFollowers int
}

// topicSources returns a function that finds the shown log of each partition. It analyses those that the session has not.
func topicSources(partitions []*partition) sourceFinder {
	return func(ctx context.Context) (list sources, about topicLogs, _ error) {
		dirs := directories(partitions)
		for _, p := range partitions {
			shown := p.shown
			if shown == nil {
				shown = new(state.ShownLog)
				if analysed, err := p.analysis(ctx); err == nil {
					*shown = state.ShownLogOf(analysed)
				}
			}
			logs, _ := p.sources(dirs[p]) // The verdict says why a directory cannot be read.
			log, exists := lists.Find(logs, func(s *source) bool { return s.id() == shown.ID })
			if !exists {
				about.missing++
				continue
			}
			if !shown.IsLeaders {
				about.ofFollowers++
			}
			log.index = len(list)
			log.seekBytes = mergedSeekBytes
			log.survey = logmap.NewSurvey(log.log.Segments)
			list = append(list, log)
		}
		if ctx.Err() != nil {
			return nil, about, ctx.Err()
		}
		return list, about, nil
	}
}

// Waiting holds the keys back until the logs of a topic are known, because a search would find nothing without them.
func (s *listScreen) Waiting() string {
	return words.When(s.isTopic && !s.opened, "Opening "+s.session.Describe(s.scope))
}

// topicHeadline says which logs the list has.
func (s *listScreen) topicHeadline() string {
	text := words.Capital(s.session.Describe(s.scope)) + ": " + words.Partitions(len(s.sources)) + ", merged by time."
	if s.session.Missing(s.scope).Partitions > 0 {
		text += " The leaders lack " + s.session.DescribeMissing(s.scope) + "."
	}
	if n := s.about.ofFollowers; n > 0 {
		text += fmt.Sprintf(" For %s, no leader is among the inputs, so another replica is shown.", words.Comma(n))
	}
	if n := s.about.missing; n > 0 {
		text += " " + words.Count(n, "more has", "more have") + " no log that can be read."
	}
	return text
}

// topicKeys lead from a topic's list to one of its logs, and from other lists to that of their topic.
func (s *listScreen) topicKeys() []ui.Binding {
	switch {
	case s.isTopic:
		return []ui.Binding{ui.Key("r", "in its log", "show this record in its log", s.onRow(func(r *row, ctl ui.Control) {
			ctl.Push(newReplica(s.session, r.route()))
		}))}
	case len(s.siblings) < 2 && !s.lost:
		return nil
	}
	return []ui.Binding{ui.Key("a", "whole topic", "all records of the topic, from the time of this one on", func(ctl ui.Control) {
		list := newTopic(s.session, s.scope.Topic, state.Place{})
		if r := s.selected(); r != nil {
			list = newTopic(s.session, r.source.partition.ref.Topic, state.Place{})
		}
		if ms := s.selectedTime(); ms >= 0 {
			list.first = timeTarget(ms)
		}
		ctl.Push(list)
	})}
}

// route leads to a row in the list of its log.
func (r *row) route() batches.RecordsRoute {
	t := r.target()
	return batches.RecordsRoute{Log: r.source.log.AtSegment(t.segment), Target: t.Target, Offset: t.offset}
}

func (r *row) target() target {
	t := target{logseek.Position.At(r.at.position), r.at.segment, -1}
	if r.record != nil {
		t.offset = r.record.Offset
	}
	return t
}

func (s *listScreen) topicCommands() []ui.Command {
	return []ui.Command{
		ui.NumberCommand("goto", "OFFSET", "go to an offset in the selected record's partition", func(offset int64, ctl ui.Control) error {
			s.onRow(func(r *row, ctl ui.Control) { ctl.Run(s.jump(r.source.index, offsetTarget(offset), ctl)) })(ctl)
			return nil
		}),
		batches.TimeCommand(s.nearestRecord().Timestamp, func(t logseek.Target, ctl ui.Control) error {
			ctl.Run(s.jump(-1, timeTarget(t.N), ctl))
			return nil
		}),
	}
}

// largest returns the source with the most bytes.
func (list sources) largest() *source {
	return slices.MaxFunc(list, func(a, b *source) int { return cmp.Compare(a.size(), b.size()) })
}
