package overview

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

const (
	// verdictRows is the most that stands above the table of topics.
	verdictRows = 4
	doNow       = "Do now: "
	showsAll    = " … v shows all"
)

// verdictLines lays out the verdict above the topics: what must not be done, the headlines, and then the next step.
func (s *topicsScreen) verdictLines(w int, st *ui.Theme) []string {
	all := slices.Concat(s.w.Warnings(), s.w.Statements())
	next := s.w.NextStep()
	if next == "" {
		return briefStatements(all, showsAll, verdictRows, w, st)
	}
	if len(lists.Filter(all, isUrgent)) >= verdictRows {
		return briefStatements(append(all, narrate.Line{Text: next}), showsAll, verdictRows, w, st)
	}
	// The command is left to v, because without its conditions it could do harm.
	step := st.Strong.Render(ui.Cut(doNow+visible.Escape(next)+"; v shows how.", w))
	return append(briefStatements(all, "", verdictRows-1, w, st), step)
}

func isUrgent(l narrate.Line) bool { return l.Level != narrate.LevelNone }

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
	end := min(len(l.Label+":"), len(first)) // a blank follows the label of a warning
	lines[0] = st.Level(l.Level).Render(string(first[:end])) + string(first[end:])
	return lines
}

// briefStatements gives a row to each warning, headline and condition, in their order, before any of them gets a second one.
// The other statements are shown only if everything fits. If not, hint ends the last row.
func briefStatements(all narrate.Lines, hint string, rows, w int, st *ui.Theme) (lines []string) {
	for _, l := range all {
		lines = append(lines, statementLines(l, w, math.MaxInt, st)...)
	}
	if len(lines) <= rows {
		return lines
	}
	lines = nil
	shown := lists.Head(slices.Concat(all[:1], lists.Filter(all[1:], isUrgent)), rows)
	for i, l := range shown {
		later := len(shown) - 1 - i
		room := rows - len(lines) - later
		drawn := statementLines(l, w, math.MaxInt, st)
		if hasHint := later == 0 && hint != ""; hasHint || len(drawn) > room {
			l.Text = wordsThatFit(l.Text, words.If(hasHint, hint, " …"), w, room)
			drawn = statementLines(l, w, room, st)
		}
		lines = append(lines, drawn...)
	}
	return lines
}

// wordsThatFit returns the start of a text and a suffix. It ends with a whole clause if that fills a third of the room. Within a
// clause it does not cut beside a number, which may be half of a time or of a list of brokers.
func wordsThatFit(text, suffix string, w, rows int) string {
	all := strings.Fields(text)
	isNumber := func(word string) bool { return unicode.IsDigit(rune(word[0])) }
	longest := ""
	for n := min(len(all), w*rows/2); n > 1; n-- {
		start := strings.Join(all[:n], " ")
		if len(ui.Wrap(visible.Escape(start+suffix), w)) > rows {
			continue
		}
		endsClause := n == len(all) || strings.ContainsAny(start[len(start)-1:], ".:;")
		if endsClause && (longest == "" || 3*ui.Width(start) > w*rows) {
			return start + suffix
		}
		if longest == "" && !slices.ContainsFunc(all[n-1:n+1], isNumber) {
			longest = start + suffix
		}
	}
	return cmp.Or(longest, text)
}

// shortened keeps at most n lines, and says where the rest is.
func shortened(lines []string, n, w int, st *ui.Theme) []string {
	if len(lines) <= n {
		return lines
	}
	const more = "… v shows all"
	return append(lines[:n-1:n-1], ui.Fit(strings.TrimSuffix(ui.Cut(lines[n-1], w-len(more)+1), "…"), w-ui.Width(more))+st.Dim.Render(more))
}
