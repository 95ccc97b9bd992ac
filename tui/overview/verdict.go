package overview

import (
	"math"
	"slices"
	"strings"
	"unicode"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

const (
	// briefRows is the height of the verdict if the topics leave no more. Only warnings not to start can make it higher.
	briefRows = 4
	doNow     = "Do now: "
	showsAll  = " … v shows all"
)

// verdictLines lays out the verdict and the advice above the topics. They may take the spare rows, which would else be empty.
func (s *topicsScreen) verdictLines(w, h, spare int, st *ui.Theme) []string {
	statements := s.statements(w, st)
	advice := adviceLines(s.w.Advice(), w, st)
	room := max(spare, briefRows)
	switch {
	case len(statements)+len(advice) <= room:
	case h >= largeHeight:
		advice = shortened(advice, max(h/4, room-len(statements)), w, st)
		statements = shortened(statements, max(h/4, room-len(advice)), w, st)
	default:
		advice = shortened(adviceLines(s.briefAdvice(w), w, st), max(h/2, 2), w, st)
		if rows := max(room-len(advice), 1); len(statements) > rows {
			statements = briefStatements(s.w.Statements(), rows, w, st)
		}
	}
	return append(statements, advice...)
}

// spareRows returns how many of h rows the topics do not need. It ignores a filter, so that typing one moves nothing.
func (s *topicsScreen) spareRows(h int) int {
	const heading, blankAndExtent = 1, 2
	spare := h - heading - len(s.topics) - blankAndExtent
	if h >= largeHeight {
		spare -= h / 3 // for the preview
	}
	return spare
}

func (s *topicsScreen) statements(w int, st *ui.Theme) (lines []string) {
	for _, l := range s.w.Statements() {
		lines = append(lines, statementLines(l, w, math.MaxInt, st)...)
	}
	return lines
}

// statementLines wraps a statement to at most n lines. If it has a label, its text begins with that, and only the label is coloured.
func statementLines(l narrate.Line, w, n int, st *ui.Theme) []string {
	lines := ui.WrapTo(visible.Escape(l.Text), w, max(n, 1))
	if l.Label == "" || len(lines) == 0 {
		return st.Headline(l.Level, l.Text, w, n)
	}
	first := []rune(lines[0])
	end := min(len(l.Label+":"), len(first))
	lines[0] = st.Level(l.Level).Render(string(first[:end])) + string(first[end:])
	return lines
}

// briefAdvice has every warning in full. It leaves the next command to v, because without its conditions it could do harm.
func (s *topicsScreen) briefAdvice(w int) narrate.Lines {
	all := s.w.Advice()
	var brief narrate.Lines
	rows := 0
	for _, l := range all {
		if l.Level == narrate.LevelWarning {
			brief = append(brief, l)
			rows += len(ui.Wrap(visible.Escape(l.Text), w-len(doNow)))
		}
	}
	if list := s.w.Steps(); len(brief) < len(all) && rows < briefRows-1 {
		next := list[list.Next()]
		text := next.Text + " v shows how."
		switch {
		case rows+len(ui.Wrap(visible.Escape(text), w-len(doNow))) <= briefRows/2:
		case rows == 0 && next.Kind == steps.Setting: // it is urgent, and says what a start would delete
			text = wordsThatFit(next.Text, showsAll, w-len(doNow), briefRows-1)
		default:
			text = words.Capital(next.Title) + ": v shows how."
		}
		brief.Add("", text)
	}
	return brief
}

func adviceLines(advice narrate.Lines, w int, st *ui.Theme) (lines []string) {
	for _, l := range advice {
		for _, line := range ui.Wrap(visible.Escape(l.Text), w-len(doNow)) {
			label := words.If(len(lines) == 0, doNow, strings.Repeat(" ", len(doNow)))
			lines = append(lines, st.Strong.Render(label)+st.Level(l.Level).Bold(true).Render(line))
		}
	}
	return lines
}

// briefStatements gives a row to each headline and condition, the worst first, before any of them gets a second one.
// The other statements get the rows that are then left.
func briefStatements(all narrate.Lines, rows, w int, st *ui.Theme) (lines []string) {
	shown := slices.Concat(all[:1], lists.Filter(all[1:], func(l narrate.Line) bool { return l.Level != narrate.LevelNone }))
	shown = lists.Head(shown, rows)
	height := func(l narrate.Line) int { return len(ui.Wrap(visible.Escape(l.Text), w)) }
	used := 0
	for _, l := range shown {
		used += height(l)
	}
	for _, l := range all[1:] {
		if l.Level == narrate.LevelNone && used < rows {
			shown = append(shown, l)
			used += height(l)
		}
	}
	for i, l := range shown {
		later := len(shown) - 1 - i
		room := rows - len(lines) - later
		drawn := statementLines(l, w, math.MaxInt, st)
		if later == 0 || len(drawn) > room {
			l.Text = wordsThatFit(l.Text, words.If(later == 0, showsAll, " …"), w, room)
			drawn = statementLines(l, w, room, st)
		}
		lines = append(lines, drawn...)
	}
	return lines
}

// wordsThatFit returns the start of a text and a suffix. Within a clause it does not cut beside a number, which may be
// half of a time or of a list of brokers.
func wordsThatFit(text, suffix string, w, rows int) string {
	all := strings.Fields(text)
	isNumber := func(word string) bool { return unicode.IsDigit(rune(word[0])) }
	for n := min(len(all), w*rows/2); n > 1; n-- {
		start := strings.Join(all[:n], " ") + suffix
		endsClause := n == len(all) || strings.HasSuffix(all[n-1], ";")
		splitsNumbers := !endsClause && slices.ContainsFunc(all[n-1:n+1], isNumber)
		if !splitsNumbers && len(ui.Wrap(visible.Escape(start), w)) <= rows {
			return start
		}
	}
	return text
}

// shortened keeps at most n lines, and says where the rest is.
func shortened(lines []string, n, w int, st *ui.Theme) []string {
	if len(lines) <= n {
		return lines
	}
	const more = "… v shows all"
	return append(lines[:n-1:n-1], ui.Fit(strings.TrimSuffix(ui.Cut(lines[n-1], w-len(more)+1), "…"), w-ui.Width(more))+st.Dim.Render(more))
}
