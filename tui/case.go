package tui

import (
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// caseScreen is the overview: partitions × brokers, the worst in each cell.
type caseScreen struct {
	*table
	w *session
}

func newCase(w *session) screen {
	s := &caseScreen{w: w, table: newTable(caseRows(w), 1)}
	s.sortDescending(1) // worst first
	return s
}

func (s *caseScreen) title() string { return "case" }

func (s *caseScreen) command() string { return s.w.command("") }

func (s *caseScreen) partition() int { return s.row() }

func (s *caseScreen) bindings() []binding {
	return []binding{{keys: []string{"M"}, intent: "metadata", help: "metadata: who led each partition"}}
}

// start opens the inputs; later it only judges again.
func (s *caseScreen) start() task {
	w := s.w.load()
	s.rows = caseRows(s.w)
	return w
}

func (s *caseScreen) deliver(v any, ctl control) task {
	ctl.run(s.w.apply(v))
	ctl.changed()
	return s.setRows(caseRows(s.w))
}

func (s *caseScreen) handle(in intent, ctl control) task {
	switch {
	case in == open && s.row() >= 0:
		ctl.open(screenRoute{screen: toPartition, partition: s.row()})
	case in == "metadata" && s.w.source != nil:
		ctl.open(screenRoute{screen: toMetadata, partition: -1})
	}
	return s.table.handle(in, ctl)
}

func (s *caseScreen) view(w, h int, st *theme) string {
	l, sentence := s.w.headline()
	var lines []string
	style := st.strong
	if l != levelNone {
		style = st.level(l)
	}
	for _, part := range wrap(visible.Escape(sentence), w) {
		lines = append(lines, style.Render(part))
	}
	if most := max(h/3, 1); len(lines) > most {
		lines = lines[:most]
	}
	if s.w.source != nil && h > 6 {
		// Each sum whole, on two lines where they need them.
		sums := s.sums()
		for n := 0; n < 2 && len(sums) > 0; n++ {
			text := sums[0]
			for sums = sums[1:]; len(sums) > 0 && (width(text+" · "+sums[0]) <= w || n == 1); sums = sums[1:] {
				text += " · " + sums[0]
			}
			lines = append(lines, st.dim.Render(cut(text, w)))
		}
	}
	if h >= 12 {
		lines = append(lines, "")
	}
	if s.w.source == nil {
		return strings.Join(lines, "\n")
	}
	return strings.Join(lines, "\n") + "\n" + s.viewTable(w, h-len(lines), st)
}

// copyText gives all directories of a partition as its path.
func (s *caseScreen) copyText(kind copyKind) (string, error) {
	if kind != copyPath || s.row() < 0 {
		return s.table.copyText(kind)
	}
	var dirs []string
	for _, r := range s.selection() {
		for _, p := range s.w.dirsOf(s.w.refs[r]) {
			dirs = append(dirs, s.w.typed(p.Dir))
		}
	}
	return visible.Command(dirs...), nil
}

// sums are the totals, the worst first.
func (s *caseScreen) sums() []string {
	t := &s.w.totals
	var parts []string
	for l := levelUnread; l >= levelWarning; l-- {
		if n := t.byWorst[l]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s %s %s", l.symbol(), words.Comma(n), l.word()))
		}
	}
	if t.undetermined > 0 {
		parts = append(parts, words.Comma(t.undetermined)+" not judged")
	}
	return append(parts,
		words.Count(len(s.w.brokers), "broker", "brokers"),
		words.Count(len(s.w.refs), "partition", "partitions"),
		humanBytes(t.bytes)+" read")
}

func (s *caseScreen) hints() []keyHint { return []keyHint{{"enter", "partition"}} }
