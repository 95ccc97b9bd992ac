package recordlist

import (
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// searchScreen lists the records that a query finds, as it finds them.
type searchScreen struct {
	table
	query Query
	area  *area // nil: all copies of the partitions in the scope
	found found
	// running is false once the search has ended or was stopped.
	running bool
	// seeking is set until the first match after the area's cursor is selected, or the user moves.
	seeking bool
	// skipsEarlier is set if the matches before that cursor are too many to keep.
	skipsEarlier bool
}

// Searcher is a screen that decides itself what a search covers.
type Searcher interface{ OpenSearch(Query) ui.Screen }

// NewSearch searches all copies of the partitions in a scope.
func NewSearch(w *state.Session, scope state.Scope, q Query) ui.Screen {
	return newSearch(w, scope, q, nil)
}

func newSearch(w *state.Session, scope state.Scope, q Query, in *area) *searchScreen {
	q.byTime = in != nil && in.isTopic
	s := &searchScreen{query: q, area: in}
	oneLog := in != nil && len(in.logs) <= 1
	s.table = newTable(w, scope, columns{partition: !oneLog && len(w.Indexes(scope)) > 1, brokers: in == nil, size: q.largest})
	s.ShowMatches(words.If(q.isText(), q.text, ""))
	return s
}

// SearchKey binds / to a search of all replicas in a scope.
func SearchKey(w *state.Session, scope state.Scope) ui.Binding {
	return searchKey(w.Describe(scope), func() int64 { return -1 }, func(q Query) ui.Screen { return NewSearch(w, scope, q) })
}

// searchKey takes from nearMs the day of a time without a date.
func searchKey(where string, nearMs func() int64, open func(Query) ui.Screen) ui.Binding {
	return ui.Key("/", "search", "search keys/values/headers, for a text, a regular expression, column == value or a condition", func(ctl ui.Control) {
		ctl.Ask(ui.Question{Prompt: "search " + where + ": ", Hint: "text, regular expression, or a condition such as epoch == 2", History: ui.Searches, Answer: func(text string) error {
			q, err := filterQuery(text, nearMs())
			if err == nil {
				ctl.Push(open(q))
			}
			return err
		}})
	})
}

func (s *searchScreen) Title() string {
	if s.query.largest {
		return "largest"
	}
	if s.query.only.compiled != nil {
		return "narrowed"
	}
	return words.If(s.query.isKey(), "key "+s.query.text, "search")
}

// OpenSearch looks for something else in the same place.
func (s *searchScreen) OpenSearch(q Query) ui.Screen {
	if s.scope == state.Everything {
		return newSearch(s.session, s.scope, q, s.area)
	}
	return newSearch(s.session, s.scope, q, nil)
}

func (s *searchScreen) Command() string {
	q := s.query
	if r := s.selected(); r != nil && r.source.decoder.IsOwn() && q.isKey() && string(q.keys[0]) == q.text {
		q.keys = nil // a group or a topic is only a part of such a key
	}
	var leastBytes int64
	if q.largest && len(s.rows) > 0 {
		leastBytes = lists.Last(s.rows).record.Len
	}
	verb, args := q.command(leastBytes)
	if verb == "dump" && s.area != nil && (s.area.isLost || s.area.isTopic) { // dump would show each record once for every replica
		verb, args = "grep", []string{"--where", lists.Last(args), ""}
	}
	return s.subject().commandOn(verb, args)
}

func (s *searchScreen) subject() subject { return subject{s.session, s.scope, s.query, s.area} }

func (s *searchScreen) Bindings() (keys []ui.Binding) {
	if wider, ok := s.wider(); ok {
		hint := words.If(wider.Partition >= 0 || s.query.byTime, "all replicas", words.If(wider.Topic != "", "whole topic", "all topics"))
		keys = append(keys, s.stoppingFirst(ui.Key("a", hint, "search more widely: "+s.session.Describe(wider), func(ctl ui.Control) {
			ctl.Push(newSearch(s.session, wider, s.query, nil))
		})))
	}
	return append(slices.Concat(keys, s.recordKeys(s.area), s.largestKeys(), []ui.Binding{s.stoppingFirst(summaryKey(s.subject))}), ui.Key("r", "in its log", "show this record in its log", s.onRow(func(r *row, ctl ui.Control) {
		list := newReplica(s.session, r.route())
		list.lastSearch = s
		list.fromResults = true
		ctl.Push(list)
	})), s.enterKey())
}

// stoppingFirst returns a key that stops the search before it opens a screen, which reads the same logs.
func (s *searchScreen) stoppingFirst(key ui.Binding) ui.Binding {
	open := key.Do
	key.Do = func(ctl ui.Control) {
		if s.running {
			s.Stop(ctl)
		}
		open(ctl)
	}
	return key
}

// wider returns the next larger scope: from a list to its partition, to the topic, to all topics.
func (s *searchScreen) wider() (scope state.Scope, ok bool) {
	switch {
	case s.scope == state.Everything:
		return scope, false
	case s.area != nil:
		return s.scope, true
	case s.scope.Partition >= 0:
		return state.Scope{Topic: s.scope.Topic, Partition: -1}, true
	}
	return state.Everything, true
}

func (s *searchScreen) Start() ui.Task {
	s.running, s.noOutcomes, s.found, s.unread = true, false, found{}, nil
	clear(s.marked)
	s.show(nil)
	s.MoveTo(0)
	if s.area != nil {
		s.seeking = s.area.cursor != nil
		q := s.query
		if s.skipsEarlier {
			q.after = s.area.cursor
		}
		return searchTask(q, s.area.logs, nil)
	}
	return searchTask(s.query, nil, partitionsIn(s.session, s.scope))
}

// Running reports whether Escape would stop the search.
func (s *searchScreen) Running() bool { return s.running }

// Stop ends the search and keeps what it has found.
func (s *searchScreen) Stop(ctl ui.Control) {
	s.running = false
	ctl.Restart()
	s.complete(ctl)
}

func (s *searchScreen) Deliver(v any, ctl ui.Control) ui.Task {
	defer s.complete(ctl)
	switch v := v.(type) {
	case found:
		s.found, s.running, s.unread = v, !v.done, ui.CauseFirst(v.unread)
		selected, height := s.selected(), s.Cursor-s.First
		s.show(v.rows)
		if s.seeking {
			return s.seek(ctl)
		}
		if s.Cursor > 0 && selected != nil { // new hits may come before the selected one
			s.Cursor = max(slices.IndexFunc(v.rows, func(r *row) bool { return r.id() == selected.id() }), 0)
			s.First = max(s.Cursor-height, 0)
		} else {
			defer s.MoveTo(0)
		}
		return s.Rearrange()
	case error:
		s.running = false
	default:
		s.deliver(v)
	}
	return nil
}

// seek selects the first match after the cursor of the list, once the search has found it.
func (s *searchScreen) seek(ctl ui.Control) ui.Task {
	at := slices.IndexFunc(s.rows, func(r *row) bool { return s.area.cursor.precedes(r.source, r.at) })
	s.seeking = at < 0
	switch {
	case at < 0 && s.found.full:
		s.skipsEarlier = true
		return s.Start()
	case at < 0 && s.found.done && len(s.rows) > 0:
		ctl.Notify("no match after the cursor; this is the first one")
	}
	s.MoveTo(max(at, 0))
	return s.Rearrange()
}

func (s *searchScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	s.seeking = false
	defer s.complete(ctl)
	return s.handle(in, ctl)
}

// GoToPercent goes to that part of the matches.
func (s *searchScreen) GoToPercent(percent int64, ctl ui.Control) ui.Task {
	s.seeking = false
	defer s.complete(ctl)
	return s.Table.GoToPercent(percent, ctl)
}

// Position adds the line of the record that is being read to the number of the match.
func (s *searchScreen) Position() string { return s.preview.position() + s.Table.Position() }

// incomplete says why the search may have missed records, or returns "".
func (s *searchScreen) incomplete() string {
	switch f := &s.found; {
	case s.running:
		return "The search is still running."
	case !f.done:
		return "The search was stopped, so there may be more."
	case f.full:
		return "The search ended at its limit of " + words.Comma(maxHits) + " records, so there are more."
	case f.unread != nil:
		return "Some files could not be read, so there may be more."
	}
	var reasons []string
	if s.skipsEarlier {
		reasons = append(reasons, "The matches before the cursor are too many to list.")
	}
	reasons = append(reasons, s.found.doubts()...)
	if s.session.Source.Closing != nil {
		reasons = append(reasons, "Only the newest evidence was searched; kafsck grep also searches the earlier ones.")
	}
	return strings.Join(reasons, " ")
}

func (s *searchScreen) View(w, h int, st *ui.Theme) string {
	count := "No records"
	if n := len(s.rows); n > 0 {
		count = words.If(s.query.largest, countLargest(n), words.Records(n))
	}
	text := count + words.Prefixed(" ", s.query.phrase()) + " in " + s.subject().where() + words.If(s.running, " so far.", ".")
	if s.found.done && len(s.rows) == 0 {
		text += " Searched " + words.Records(s.found.searched-s.found.Untested.Total()) + "."
	}
	head := st.Headline(narrate.LevelNone, text, w, min(h/6, 2))
	if !s.running && h >= 12 {
		head = append(head, st.Flagged(narrate.LevelWarning, s.incomplete(), w)...)
	}
	if r := s.selected(); r != nil && r.newest != "" && h >= 12 {
		head = append(head, st.Headline(narrate.LevelNone, "Newest in "+r.source.at.Partition+": "+r.newest+".", w, 2)...)
	}
	empty := ""
	if wider, ok := s.wider(); ok && !s.running && len(s.rows) == 0 {
		empty = "Press a to search " + words.If(wider.Partition >= 0 || s.query.byTime, "all replicas of ", "") + s.session.Describe(wider) + "."
	}
	if s.query.isOfColumns && !s.running && len(s.rows) == 0 {
		empty = strings.TrimSpace(empty + " To find what you typed as a text, use :search.")
	}
	return s.view(head, empty, w, h, st)
}
