package recordlist

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/tui/state"
)

// area holds the logs of a list, so that they can be searched.
type area struct {
	name string
	logs sources
	// cursor is the row after which the first selected match lies, or nil.
	cursor *row
	// isLost and isTopic say which kind of list has these logs, if not that of one log.
	isLost, isTopic bool
}

// entire returns the area without its cursor.
func (a area) entire() *area {
	a.cursor = nil
	return &a
}

// subject is the records that a search or a summary is about.
type subject struct {
	session *state.Session
	scope   state.Scope
	query   Query
	area    *area // nil: all copies of the partitions in the scope
}

func (s subject) where() string {
	if s.area != nil {
		return s.area.name
	}
	return s.session.Describe(s.scope)
}

// commandOn returns the command of a verb on these logs.
func (s subject) commandOn(verb string, args []string) string {
	flags := slices.Concat(s.session.SchemaFlags(), args)
	if s.area != nil && s.area.isLost {
		flags = append(flags, "--lost")
	}
	if s.area == nil || s.area.isLost {
		return s.session.Command(verb, append(flags, s.session.Flags(s.scope)...)...)
	}
	var paths []string
	for _, log := range s.area.logs {
		paths = lists.AppendNew(paths, log.paths()...)
	}
	return visible.Command(append([]string{"kafsck", verb}, flags...)...) + " " + s.session.Quoted(paths...)
}

// inTopic returns the part of several topics that is in one of them. Only lost records are such an area.
func (s subject) inTopic(topic string) subject {
	s.scope = state.Scope{Topic: topic, Partition: -1}
	if s.area != nil {
		s.area = lostArea(s.session, s.scope, lists.Filter(s.area.logs, func(log *source) bool { return log.log.Dir().Topic == topic }))
	}
	return s
}

func lostArea(w *state.Session, scope state.Scope, logs sources) *area {
	return &area{name: "the lost records of " + w.Describe(scope), logs: logs, isLost: true}
}
