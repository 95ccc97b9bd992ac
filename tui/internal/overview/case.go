package overview

import (
	"fmt"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// caseScreen is the overview: partitions × brokers, the worst in each cell.
type caseScreen struct {
	*ui.Table
	w *state.Session
}

func NewCase(w *state.Session) ui.Screen {
	s := &caseScreen{w: w, Table: ui.NewTable(caseRows(w), 1)}
	s.SortDescending(1) // worst first
	return s
}

func (s *caseScreen) Title() string { return "case" }

func (s *caseScreen) Command() string { return s.w.Command("") }

func (s *caseScreen) Partition() int { return s.Row() }

func (s *caseScreen) Bindings() []ui.Binding {
	return []ui.Binding{{Keys: []string{"M"}, Intent: "metadata", Help: "metadata: who led each partition"}}
}

// Start opens the inputs; later it only analyses again.
func (s *caseScreen) Start() ui.Task {
	w := s.w.Load()
	s.Rows = caseRows(s.w)
	return w
}

func (s *caseScreen) Deliver(v any, ctl ui.Control) ui.Task {
	ctl.Run(s.w.Apply(v))
	ctl.Changed()
	return s.SetRows(caseRows(s.w))
}

func (s *caseScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch {
	case in == ui.Open && s.Row() >= 0:
		ctl.Open(state.ScreenRoute{Screen: state.ToPartition, Partition: s.Row()})
	case in == "metadata" && s.w.Source != nil:
		ctl.Open(state.ScreenRoute{Screen: state.ToMetadata, Partition: -1})
	}
	return s.Table.Handle(in, ctl)
}

func (s *caseScreen) View(w, h int, st *ui.Theme) string {
	l, sentence := s.w.Headline()
	var lines []string
	style := st.Strong
	if l != narrate.LevelNone {
		style = st.Level(l)
	}
	for _, part := range ui.Wrap(visible.Escape(sentence), w) {
		lines = append(lines, style.Render(part))
	}
	if most := max(h/3, 1); len(lines) > most {
		lines = lines[:most]
	}
	if s.w.Source != nil && h > 6 {
		// Each sum whole, on two lines where they need them.
		sums := s.sums()
		for n := 0; n < 2 && len(sums) > 0; n++ {
			text := sums[0]
			for sums = sums[1:]; len(sums) > 0 && (ui.Width(text+" · "+sums[0]) <= w || n == 1); sums = sums[1:] {
				text += " · " + sums[0]
			}
			lines = append(lines, st.Dim.Render(ui.Cut(text, w)))
		}
	}
	if h >= 12 {
		lines = append(lines, "")
	}
	if s.w.Source == nil {
		return strings.Join(lines, "\n")
	}
	return strings.Join(lines, "\n") + "\n" + s.ViewTable(w, h-len(lines), st)
}

// CopyText gives all directories of a partition as its path.
func (s *caseScreen) CopyText(kind ui.CopyKind) (string, error) {
	if kind != ui.CopyPath || s.Row() < 0 {
		return s.Table.CopyText(kind)
	}
	var dirs []string
	for _, r := range s.Selection() {
		for _, p := range s.w.DirsOf(s.w.Refs[r]) {
			dirs = append(dirs, s.w.Typed(p.Dir))
		}
	}
	return visible.Command(dirs...), nil
}

// sums are the totals, the worst first.
func (s *caseScreen) sums() []string {
	t := &s.w.Totals
	var parts []string
	for l := narrate.LevelUnread; l >= narrate.LevelWarning; l-- {
		if n := t.ByWorst[l]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s %s %s", l.Symbol(), words.Comma(n), l.Word()))
		}
	}
	if t.Undetermined > 0 {
		parts = append(parts, words.Comma(t.Undetermined)+" undetermined")
	}
	noun := "broker"
	if s.w.Source != nil {
		for _, cl := range s.w.Source.Incident.Clusters {
			for _, b := range cl.Brokers {
				noun = words.If(cl.IsDedicatedController(b), "node", noun)
			}
		}
	}
	return append(parts,
		words.Count(len(s.w.Brokers), noun, noun+"s"),
		words.Count(len(s.w.Refs), "partition", "partitions"),
		ui.HumanBytes(t.Bytes)+" read")
}

func (s *caseScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "partition"}} }
