package overview

import (
	"cmp"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/tui/files"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// findingsScreen lists findings grouped by code, or the individual findings of one code.
type findingsScreen struct {
	*ui.List
	w         *state.Session
	partition string       // "" means all partitions
	code      finding.Code // "" lists the groups
	seen      int          // how many of the session's findings the rows include
	round     int          // the session's Round
	groups    []findingGroup
	list      []*state.FindingRef // the findings with this code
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
	return &findingsScreen{w: w, partition: w.NameOf(r.Partition), List: ui.NewList(0)}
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
	return []ui.Binding{
		ui.Enter(words.If(s.code == "", "list", "bytes"), words.If(s.code == "", "the findings of this code", "what the finding is about")),
		ui.Key("e", "explain", "explain the code", func(ctl ui.Control) {
			if row := s.Row(); s.code != "" || row >= 0 {
				code := s.codeOf(row)
				ctl.Show(string(code), ui.Paragraphs(explain(code)))
			}
		}),
	}
}

func (s *findingsScreen) codeOf(row int) finding.Code {
	if s.code != "" {
		return s.code
	}
	return s.groups[row].code
}

func (s *findingsScreen) Start() ui.Task { return nil }

// Refresh adds the findings that arrived since the last call.
func (s *findingsScreen) Refresh(ui.Control) ui.Task {
	if s.round != s.w.Round {
		s.round, s.seen, s.groups, s.list = s.w.Round, 0, nil, nil
	}
	s.groups = slices.Clone(s.groups) // a task may still be reading the old rows
	for _, f := range s.w.Findings[min(s.seen, len(s.w.Findings)):] {
		switch {
		case s.partition != "" && s.w.PartitionOf(f) != s.partition:
		case s.code == "":
			s.group(f)
		case f.Code == s.code:
			s.list = append(s.list, f)
		}
	}
	s.seen = len(s.w.Findings)
	c := ui.Content{Empty: words.If(s.w.Complete && len(s.w.ScopeNote()) == 0, "No findings.", "No findings so far.")}
	if s.code != "" {
		c.Rows, c.Open = findingRows(s.w, s.list), s.openFinding
		c.Details = func(row int) narrate.Lines { return describe(s.w.Full(s.list[row])) }
		return s.Show(c)
	}
	slices.SortFunc(s.groups, func(a, b findingGroup) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.code, b.code))
	})
	c.Rows, c.Details = groupRows(s.groups), func(row int) narrate.Lines { return explain(s.groups[row].code) }
	c.Open = func(row int, ctl ui.Control) {
		ctl.Push(&findingsScreen{w: s.w, partition: s.partition, code: s.groups[row].code, List: ui.NewList(0)})
	}
	return s.Show(c)
}

func (s *findingsScreen) group(f *state.FindingRef) {
	i := slices.IndexFunc(s.groups, func(g findingGroup) bool { return g.code == f.Code && g.severity == f.Severity })
	if i < 0 {
		i = len(s.groups)
		s.groups = append(s.groups, findingGroup{code: f.Code, severity: f.Severity, last: -2})
	}
	g := &s.groups[i]
	g.n++
	g.facts += int(f.Count)
	if f.Part != g.last { // findings come partition by partition
		g.last = f.Part
		g.partitions++
	}
}

// openFinding opens the bytes that a finding is about. If it was not kept, its partition is analysed again first.
func (s *findingsScreen) openFinding(row int, ctl ui.Control) {
	ref := s.list[row]
	open := func(f *finding.Finding) {
		if f == nil {
			ctl.Warn("%s no longer has this finding; its files may have changed", s.w.PartitionOf(ref))
		} else if screen := files.OpenFinding(s.w, int(ref.Part), f); screen != nil {
			ctl.Push(screen)
		} else {
			ctl.Show(string(f.Code), ui.Paragraphs(describe(f)))
		}
	}
	if f := s.w.Full(ref); f != nil {
		open(f)
		return
	}
	ctl.Run(ui.Then(s.w.Analyse(int(ref.Part), nil), func(p *model.Partition) ui.Task {
		s.w.Cache(int(ref.Part), p)
		open(ref.FindIn(p.Findings))
		return nil
	}))
}

// explain returns what "kafsck explain" prints for a code.
func explain(code finding.Code) (d narrate.Lines) {
	c, _ := check.Lookup(code) // empty for an unknown code
	d.Add("meaning", c.Meaning)
	d.Add("how it happens", c.How)
	d.Add("what Kafka does", c.Kafka)
	d.Add("what to do", c.Do)
	return d
}

// describe returns a finding in full. f is nil for one that is not kept in memory.
func describe(f *finding.Finding) (d narrate.Lines) {
	if f == nil {
		return narrate.Lines{{Text: state.NotKept}}
	}
	d.At(narrate.LevelOf(f.Severity), f.Severity.String(), f.Summary)
	d.Add("file", f.At.File)
	for _, e := range f.Evidence {
		d.Add("proof", e.Claim)
		d.Add("expected", e.Want)
		d.Add("found", e.Got)
	}
	d.Add("Kafka", f.Kafka)
	d.Add("next", f.Next)
	return d
}
