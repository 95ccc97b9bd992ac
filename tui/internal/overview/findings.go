package overview

import (
	"cmp"
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// findingsScreen lists findings: by code first, and below a code each of them.
type findingsScreen struct {
	*ui.Table
	w         *state.Session
	partition string       // "": all
	code      finding.Code // "": the groups
	seen      int          // findings of the session that are in rows
	round     int          // of the session
	groups    []*findingGroup
	shown     []findingGroup      // a sorted copy, which the table reads
	list      []*state.FindingRef // of the code
	wanted    *state.FindingRef   // being analysed again, to be opened
}

// findingGroup is all findings of one code.
type findingGroup struct {
	code       finding.Code
	severity   finding.Severity
	n, facts   int
	partitions int
	last       int32 // partition counted last
}

// NewFindings lists the findings of one partition or of all, grouped by code.
func NewFindings(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &findingsScreen{w: w, partition: w.NameOf(r.Partition), Table: ui.NewTable(groupRows(nil), 0)}
}

func (s *findingsScreen) Title() string {
	switch {
	case s.code != "":
		return string(s.code)
	case s.partition != "":
		return "findings of " + s.partition
	}
	return "findings"
}

func (s *findingsScreen) Command() string { return s.w.PartitionCommand(s.partition, "check") }

func (s *findingsScreen) Bindings() []ui.Binding {
	return []ui.Binding{{Keys: []string{"e"}, Intent: "explain", Help: "explain the code", Hint: "explain"}}
}

func (s *findingsScreen) Start() ui.Task { return nil }

// Refresh takes the findings that came since the last time.
func (s *findingsScreen) Refresh(ctl ui.Control) ui.Task {
	replaced := s.round != s.w.Round
	if replaced {
		s.round, s.seen, s.groups, s.list = s.w.Round, 0, nil, nil
	}
	fresh := s.w.Findings[min(s.seen, len(s.w.Findings)):]
	if len(fresh) == 0 && !replaced {
		return nil
	}
	s.seen = len(s.w.Findings)
	for _, f := range fresh {
		if s.partition != "" && s.w.PartitionOf(f) != s.partition {
			continue
		}
		if s.code != "" {
			if f.Code == s.code {
				s.list = append(s.list, f)
			}
			continue
		}
		s.group(f)
	}
	if s.code != "" {
		return s.SetRows(findingRows(s.w, s.list))
	}
	s.shown = nil
	for _, g := range s.groups {
		s.shown = append(s.shown, *g)
	}
	slices.SortFunc(s.shown, func(a, b findingGroup) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.code, b.code))
	})
	return s.SetRows(groupRows(s.shown))
}

func (s *findingsScreen) group(f *state.FindingRef) {
	i := slices.IndexFunc(s.groups, func(g *findingGroup) bool { return g.code == f.Code && g.severity == f.Severity })
	if i < 0 {
		i = len(s.groups)
		s.groups = append(s.groups, &findingGroup{code: f.Code, severity: f.Severity, last: -2})
	}
	g := s.groups[i]
	g.n++
	g.facts += int(f.Count)
	if f.Part != g.last { // findings come partition by partition
		g.last = f.Part
		g.partitions++
	}
}

func (s *findingsScreen) Deliver(v any, ctl ui.Control) ui.Task {
	if p, ok := v.(*incident.Partition); ok && s.wanted != nil {
		f := s.wanted
		s.wanted = nil
		s.w.Cache(int(f.Part), p)
		if full := f.FindIn(p.Findings); full != nil {
			ctl.Open(state.FindingRoute{Partition: int(f.Part), Finding: full})
		} else {
			ctl.Warn("%s no longer has this finding; its files may have changed", p.Name)
		}
	}
	return nil
}

func (s *findingsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	r := s.Row()
	switch {
	case in == ui.Open && r >= 0 && s.code == "":
		ctl.Push(&findingsScreen{w: s.w, partition: s.partition, code: s.shown[r].code, Table: ui.NewTable(findingRows(s.w, nil), 0)})
		return nil
	case in == ui.Open && r >= 0:
		f := s.list[r]
		if full := s.w.Full(f); full != nil {
			ctl.Open(state.FindingRoute{Partition: int(f.Part), Finding: full})
			return nil
		}
		s.wanted = f
		return s.w.Analyse(int(f.Part), nil)
	case in == "explain" && r >= 0:
		code := s.code
		if code == "" {
			code = s.shown[r].code
		}
		ctl.Show(string(code), explain(code))
		return nil
	}
	return s.Table.Handle(in, ctl)
}

// explain is what "kafsck explain" says of a code.
func explain(code finding.Code) []string {
	c, ok := check.Lookup(code)
	if !ok {
		return []string{"kafsck explain " + string(code)}
	}
	return []string{c.Meaning, "", "How it happens: " + c.How, "What Kafka does: " + c.Kafka, "What to do: " + c.Do}
}

func (s *findingsScreen) View(w, h int, st *ui.Theme) string {
	if s.Rows.Count == 0 {
		return st.Dim.Render(words.If(s.w.Complete && len(s.w.ScopeNote()) == 0, "No findings.", "No findings so far."))
	}
	room := h
	var detail []string
	if r := s.Row(); r >= 0 && (h >= 14 || h-s.Len()-1 >= ui.MinDetailLines) {
		more := "… enter shows all"
		if s.code != "" {
			detail = s.detail(s.list[r], w, st)
		} else {
			detail, more = meaning(&s.shown[r], w, st), "… e shows all"
		}
		// What the list does not need is the text's.
		most := h - s.Len() - 1
		if h >= 14 {
			most = max(most, h/2)
		}
		if len(detail) > most {
			detail = append(detail[:most-1], st.Dim.Render(more))
		}
		room -= len(detail)
	}
	return ui.Stack([]string{s.ViewTable(w, room, st)}, detail...)
}

// meaning explains the code of a group below the list.
func meaning(g *findingGroup, w int, st *ui.Theme) []string {
	l := narrate.LevelOf(g.severity)
	lines := []string{st.Rule(w), st.Level(l).Render(ui.Cut(l.Symbol()+" "+string(g.code)+": "+words.Count(g.n, "finding", "findings")+"; enter lists them", w))}
	c, _ := check.Lookup(g.code) // empty for an unknown code
	for _, x := range [][2]string{{"meaning", c.Meaning}, {"how", c.How}, {"Kafka", c.Kafka}, {"to do", c.Do}} {
		lines = append(lines, st.Labelled(narrate.LevelNone, x[0], x[1], 12, w)...)
	}
	return lines
}

// detail shows a finding in full below the list.
func (s *findingsScreen) detail(found *state.FindingRef, w int, st *ui.Theme) []string {
	lines := []string{st.Rule(w)}
	f := s.w.Full(found)
	if f == nil {
		return append(lines, ui.Wrap(state.NotKept, w)...)
	}
	lines = append(lines, st.Flagged(narrate.LevelOf(f.Severity), f.Summary, w)...)
	add := func(label, text string) { lines = append(lines, st.Labelled(narrate.LevelNone, label, text, 9, w)...) }
	add("file", f.At.File)
	for _, e := range f.Evidence {
		add("proof", e.Claim)
		add("expected", e.Want)
		add("found", e.Got)
	}
	add("Kafka", f.Kafka)
	add("next", f.Next)
	return lines
}

func (s *findingsScreen) Hints() []ui.KeyHint {
	if s.code == "" {
		return []ui.KeyHint{{Key: "enter", Text: "list"}}
	}
	return []ui.KeyHint{{Key: "enter", Text: "bytes"}}
}
