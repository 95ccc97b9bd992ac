package tui

import (
	"cmp"
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/words"
)

// findingsScreen lists findings: by code first, and below a code each of them.
type findingsScreen struct {
	*table
	w         *session
	partition string       // "": all
	code      finding.Code // "": the groups
	seen      int          // findings of the world that are in rows
	round     int          // of the world
	groups    []*findingGroup
	shown     []findingGroup // a sorted copy, which the table reads
	list      []*findingRef  // of the code
	wanted    *findingRef    // being judged again, to be opened
}

// findingGroup is all findings of one code.
type findingGroup struct {
	code       finding.Code
	severity   finding.Severity
	n, facts   int
	partitions int
	last       int32 // partition counted last
}

// newFindings lists the findings of one partition or of all, grouped by code.
func newFindings(w *session, r screenRoute) screen {
	return &findingsScreen{w: w, partition: w.nameOf(r.partition), table: newTable(groupRows(nil), 0)}
}

func (s *findingsScreen) title() string {
	switch {
	case s.code != "":
		return string(s.code)
	case s.partition != "":
		return "findings of " + s.partition
	}
	return "findings"
}

func (s *findingsScreen) command() string { return s.w.partitionCommand(s.partition, "check") }

func (s *findingsScreen) bindings() []binding {
	return []binding{{keys: []string{"e"}, intent: "explain", help: "explain the code", hint: "explain"}}
}

func (s *findingsScreen) start() task { return nil }

// refresh takes the findings that came since the last time.
func (s *findingsScreen) refresh(ctl control) task {
	if s.round != s.w.round { // everything is judged again
		s.round, s.seen, s.groups, s.list = s.w.round, 0, nil, nil
	}
	fresh := s.w.findings[min(s.seen, len(s.w.findings)):]
	if len(fresh) == 0 {
		return nil
	}
	s.seen = len(s.w.findings)
	for _, f := range fresh {
		if s.partition != "" && s.w.partitionOf(f) != s.partition {
			continue
		}
		if s.code != "" {
			if f.code == s.code {
				s.list = append(s.list, f)
			}
			continue
		}
		s.group(f)
	}
	if s.code != "" {
		return s.setRows(findingRows(s.w, s.list))
	}
	s.shown = nil
	for _, g := range s.groups {
		s.shown = append(s.shown, *g)
	}
	slices.SortFunc(s.shown, func(a, b findingGroup) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.code, b.code))
	})
	return s.setRows(groupRows(s.shown))
}

func (s *findingsScreen) group(f *findingRef) {
	i := slices.IndexFunc(s.groups, func(g *findingGroup) bool { return g.code == f.code && g.severity == f.severity })
	if i < 0 {
		i = len(s.groups)
		s.groups = append(s.groups, &findingGroup{code: f.code, severity: f.severity, last: -2})
	}
	g := s.groups[i]
	g.n++
	g.facts += int(f.count)
	if f.part != g.last { // findings come partition by partition
		g.last = f.part
		g.partitions++
	}
}

func (s *findingsScreen) deliver(v any, ctl control) task {
	if p, ok := v.(*incident.Partition); ok && s.wanted != nil {
		f := s.wanted
		s.wanted = nil
		s.w.cache(int(f.part), p)
		if full := f.findIn(p.Findings); full != nil {
			ctl.open(findingRoute{partition: int(f.part), finding: full})
		} else {
			ctl.warn("judged again, %s does not have this finding: have the files changed?", p.Name)
		}
	}
	return nil
}

func (s *findingsScreen) handle(in intent, ctl control) task {
	r := s.row()
	switch {
	case in == open && r >= 0 && s.code == "":
		ctl.push(&findingsScreen{w: s.w, partition: s.partition, code: s.shown[r].code, table: newTable(findingRows(s.w, nil), 0)})
		return nil
	case in == open && r >= 0:
		f := s.list[r]
		if full := s.w.full(f); full != nil {
			ctl.open(findingRoute{partition: int(f.part), finding: full})
			return nil
		}
		s.wanted = f
		return s.w.analyse(int(f.part), nil)
	case in == "explain" && r >= 0:
		code := s.code
		if code == "" {
			code = s.shown[r].code
		}
		ctl.show(string(code), explain(code))
		return nil
	}
	return s.table.handle(in, ctl)
}

// explain is what "kafsck explain" says of a code.
func explain(code finding.Code) []string {
	c, ok := check.Lookup(code)
	if !ok {
		return []string{"kafsck explain " + string(code)}
	}
	return []string{c.Meaning, "", "How it happens: " + c.How, "What Kafka does: " + c.Kafka, "What to do: " + c.Do}
}

func (s *findingsScreen) view(w, h int, st *theme) string {
	if s.rows.count == 0 {
		return st.dim.Render(words.If(s.w.complete, "No findings.", "No findings so far."))
	}
	room := h
	var detail []string
	if r := s.row(); r >= 0 && (h >= 14 || h-s.len()-1 >= minDetailLines) {
		more := "… enter shows all"
		if s.code != "" {
			detail = s.detail(s.list[r], w, st)
		} else {
			detail, more = meaning(&s.shown[r], w, st), "… e shows all"
		}
		// What the list does not need is the text's.
		most := h - s.len() - 1
		if h >= 14 {
			most = max(most, h/2)
		}
		if len(detail) > most {
			detail = append(detail[:most-1], st.dim.Render(more))
		}
		room -= len(detail)
	}
	return stack([]string{s.viewTable(w, room, st)}, detail...)
}

// meaning explains the code of a group below the list.
func meaning(g *findingGroup, w int, st *theme) []string {
	l := levelOf(g.severity)
	lines := []string{st.rule(w), st.level(l).Render(cut(l.symbol()+" "+string(g.code)+": "+words.Count(g.n, "finding", "findings")+"; enter lists them", w))}
	c, _ := check.Lookup(g.code) // empty for an unknown code
	for _, x := range [][2]string{{"meaning", c.Meaning}, {"how", c.How}, {"Kafka", c.Kafka}, {"to do", c.Do}} {
		lines = append(lines, st.labelled(levelNone, x[0], x[1], 12, w)...)
	}
	return lines
}

// detail shows a finding in full below the list.
func (s *findingsScreen) detail(found *findingRef, w int, st *theme) []string {
	lines := []string{st.rule(w)}
	f := s.w.full(found)
	if f == nil {
		return append(lines, wrap(notKept, w)...)
	}
	lines = append(lines, st.flagged(levelOf(f.Severity), f.Summary, w)...)
	add := func(label, text string) { lines = append(lines, st.labelled(levelNone, label, text, 9, w)...) }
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

func (s *findingsScreen) hints() []keyHint {
	if s.code == "" {
		return []keyHint{{"enter", "list"}}
	}
	return []keyHint{{"enter", "its bytes"}}
}
