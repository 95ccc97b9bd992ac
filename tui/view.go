package tui

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// The smallest usable screen, in cells.
const (
	minWidth  = 40
	minHeight = 10
)

// View draws the whole screen: breadcrumbs and badge, the screen's own space, and the
// status line.
func (a *app) View() (out string) {
	defer func() {
		if v := recover(); v != nil {
			c := crashOf(v)
			if a.crashed == nil && a.send != nil {
				go a.send(c) // makes Update quit
			}
			a.crashed = cmp.Or(a.crashed, &c)
			out = ""
		}
	}()
	if a.quitting || len(a.stack) == 0 {
		return ""
	}
	if a.w < minWidth || a.h < minHeight {
		return a.tooSmall()
	}
	h := a.bodyHeight()
	var body []string
	if a.overlay != nil {
		body = a.overlay.view(a.w, h, a.styles)
	} else if text := a.top().waiting(); text != "" {
		body = strings.Split(a.styles.Loading(a.top().failed, text, a.w), "\n")
	} else {
		body = strings.Split(a.top().screen.View(a.w, h, a.styles), "\n")
	}
	return ui.Stack(slices.Concat([]string{a.header()}, a.withDetail(ui.Box(body, a.w, h)), a.bottomLines()))
}

// withDetail lays the detail of the notice, or the offer to search, over the last rows of a body.
func (a *app) withDetail(body []string) []string {
	detail := a.notice.detail
	if text := a.unmatchedFilter(); text != "" {
		detail = "No row matches. Press enter" + words.When(a.line != nil, " twice") + ` to search all records for "` + text + `".`
	}
	if detail == "" {
		return body
	}
	lines := append([]string{""}, visible.Wrap(" ", " ", visible.Escape(detail), a.w)...)
	rows := min(len(lines), len(body))
	return append(body[:len(body)-rows], ui.Box(lines, a.w, rows)...)
}

// bodyHeight returns the number of rows left for a screen's content.
func (a *app) bodyHeight() int {
	h := a.h - 2
	if a.line != nil && (len(a.line.completions) > 1 || a.line.question.Title != "") {
		h--
	}
	return max(h, 0)
}

func (a *app) tooSmall() string {
	lines := []string{
		"kafsck: window too small:",
		fmt.Sprintf("it is %d×%d, the minimum is %d×%d", a.w, a.h, minWidth, minHeight),
		"q quits",
	}
	if a.w <= 0 || a.h <= 0 {
		return ""
	}
	return strings.Join(ui.Box(lines, a.w, min(a.h, len(lines))), "\n")
}

const badge = " READ-ONLY "

// header returns the top line: breadcrumbs, progress in the background, and the read-only badge.
func (a *app) header() string {
	badge := badge
	if a.w < 60 {
		badge = " RO "
	}
	progress := ""
	if j := a.firstJob(false); j != nil {
		progress = ui.Cut(visible.Escape(j.Describe(a.now())), a.w/2-2) + " "
	}
	room := a.w - ui.Width(progress) - ui.Width(badge) - 1
	crumbs := make([]string, 0, a.at+1)
	for _, e := range a.stack[:a.at+1] {
		crumbs = append(crumbs, visible.Escape(e.screen.Title()))
	}
	text := fitCrumbs(crumbs, room)
	// A screen about one partition always names the partition, even if a command opened the screen.
	if s, ok := a.top().screen.(interface{ Name() string }); ok && !strings.Contains(text, visible.Escape(s.Name())) {
		crumbs[a.at] = ui.Cut(visible.Escape(s.Name()), room/2) + " " + crumbs[a.at]
		text = fitCrumbs(crumbs, room)
	}
	return a.styles.Bar.Render(ui.Fit(text, room)) + " " + a.styles.Dim.Render(progress) + a.styles.Badge.Render(badge)
}

// fitCrumbs joins the breadcrumbs, leaving out the first ones if they need more than room cells.
func fitCrumbs(crumbs []string, room int) string {
	text := "kafsck › " + strings.Join(crumbs, " › ")
	for i := 1; ui.Width(text) > room && i < len(crumbs); i++ {
		text = "… › " + strings.Join(crumbs[i:], " › ")
	}
	return text
}

// firstJob returns the first running task that the current screen waits for or, if awaited is false, does not wait for.
// It returns nil if there is none.
func (a *app) firstJob(awaited bool) *job {
	for _, j := range a.jobs {
		if (j.owner == a.top() && !j.InBackground()) == awaited {
			return j
		}
	}
	return nil
}

// bottomLines returns the status line, or the line being typed with its completions.
func (a *app) bottomLines() []string {
	if a.line == nil {
		return []string{a.status()}
	}
	var out []string
	l := a.line
	if l.question.Title != "" {
		out = append(out, a.styles.Strong.Render(ui.Fit(visible.Escape(l.question.Title), a.w)))
	}
	if len(l.completions) > 1 {
		var choices []string
		for i, o := range l.completions {
			// When completing an argument, show only the argument and not the command before it.
			word := strings.TrimSuffix(o, " ")
			if _, arg, ok := strings.Cut(word, " "); ok {
				word = arg
			}
			word = visible.Escape(word)
			if i == l.choice {
				word = a.styles.Selected.Render(word)
			}
			choices = append(choices, word)
		}
		out = append(out, ui.Fit(strings.Join(choices, "  "), a.w))
	}
	before, at, after := visible.Escape(string(l.text[:l.cursor])), " ", ""
	if l.cursor < len(l.text) {
		at, after = visible.Escape(string(l.text[l.cursor:l.cursor+1])), visible.Escape(string(l.text[l.cursor+1:]))
	}
	text := a.styles.Key.Render(visible.Escape(l.prompt)) + before
	note := ""
	if l.problem != "" {
		note = "  " + a.styles.Level(narrate.LevelWarning).Render("! "+visible.Escape(l.problem))
	} else if l.kind == lineAsk && (len(l.text) == 0 || l.suggested) {
		note = "  " + a.styles.Dim.Render(l.question.Hint)
	} else if l.kind == lineFilter && len(l.text) == 0 {
		note = "  " + a.styles.Dim.Render("words, !word, column>=number, =condition")
	} else if l.kind == lineFilter {
		if p, ok := l.at.screen.(ui.Positioned); ok {
			note = "  " + a.styles.Dim.Render(p.Position())
		}
	}
	// The cursor stays in sight however long the text is.
	room := a.w - min(ui.Width(note), a.w/2) - 1
	if over := ui.Width(text) - room + 1; over > 0 {
		text = "…" + strings.TrimPrefix(ui.CutLeft(text, over+1), "…")
	}
	return append(out, ui.Fit(text+a.styles.Selected.Render(at)+after+note, a.w))
}

// status returns the bottom line: a message, an error, progress or key hints, and the position.
func (a *app) status() string {
	e := a.top()
	left, awaited := "", a.firstJob(true)
	switch {
	case a.overlay != nil && a.notice.text == "":
		left = a.styles.Dim.Render(words.If(a.overlay.isHelp, "j k scroll, y copies; q or any other key closes this", "j k scroll, y copies, q quits; any other key closes this"))
	case a.notice.text != "":
		left = visible.Escape(a.notice.text)
		if a.notice.level >= narrate.LevelWarning {
			left = a.styles.Level(a.notice.level).Render(a.notice.level.Symbol() + " " + left)
		}
	case awaited != nil:
		s, stoppable := e.screen.(ui.Stoppable)
		left = visible.Escape(awaited.Describe(a.now())) + a.styles.Dim.Render(words.If(stoppable && s.Running(), "  esc stops", "  ctrl+c stops"))
	case e.failed != nil:
		left = a.styles.Level(narrate.LevelUnread).Render(ui.CutPath("E ", visible.Escape(e.failed.Error()), max(a.w-12, minWidth-12)))
	}
	right := ""
	if p, ok := e.screen.(ui.Positioned); ok && (a.overlay == nil || !a.overlay.isHelp) {
		right = visible.Escape(p.Position())
	}
	if f, ok := e.screen.(ui.Filterable); ok && f.Filter() != "" {
		right = "/" + ui.Cut(visible.Escape(f.Filter()), a.w/3) + "  " + right
	}
	right = ui.Cut(right, max(a.w*2/3, a.w-len("? help")-2))
	room := max(a.w-ui.Width(right)-1, 0)
	if a.notice.text != "" && ui.Width(left) > room { // The next key brings the position back.
		return ui.Fit(left, a.w)
	}
	if left == "" {
		left = a.hints(e, room-1)
	}
	return ui.Fit(left, room) + " " + right
}

// hints lists keys in at most w cells: the screen's own in the order of their importance, and always the help.
func (a *app) hints(e *entry, w int) string {
	var parts []string
	add := func(key, text string, reserve int) bool {
		part := a.styles.Key.Render(keyName(key)) + " " + visible.Escape(text)
		fits := ui.Width(part)+reserve <= w
		if fits {
			parts, w = append(parts, part), w-ui.Width(part)-2
		}
		return fits
	}
	for _, b := range e.screen.Bindings() {
		if !b.IsOpposite && !add(b.Keys[0], cmp.Or(b.Hint, short(b.Help)), len("  ? help")) {
			break
		}
	}
	add("?", "help", -a.w)
	global := globalKeysOf(e.screen)
	for _, in := range []ui.Intent{openFilter, openCommand, goBack, quit, openFindings, showCommand} {
		if i := slices.IndexFunc(global, func(b ui.Binding) bool { return b.Intent == in }); i >= 0 && (in != goBack || a.at > 0) {
			add(global[i].Keys[0], cmp.Or(global[i].Hint, string(in)), 0)
		}
	}
	return strings.Join(parts, "  ")
}

// short returns a help text up to its first comma or colon.
func short(help string) string {
	if i := strings.IndexAny(help, ",:;("); i > 0 {
		help = help[:i]
	}
	return strings.TrimSpace(help)
}

// showCommand shows the kafsck command for a view in an overlay.
func (a *app) showCommand(e *entry) {
	c := e.screen.Command()
	if c == "" {
		a.inform("this view has no command until the inputs are open")
		return
	}
	a.overlay = &overlay{title: "Equivalent command", lines: []string{c, "", "y copies it; any other key closes this"}, copyText: c}
	if s, isPlaced := e.screen.(ui.Placed); isPlaced && s.PlaceCommand() != "" {
		place := s.PlaceCommand()
		a.overlay.lines = []string{c, "", "To open the browser at this record:", place, "", "y copies the first, t the second; any other key closes this"}
		a.overlay.placeCommand = place
	}
}

func crashOf(v any) ui.Crash {
	if c, ok := v.(ui.Crash); ok {
		return c
	}
	return ui.Crash{Value: v, Stack: debug.Stack()}
}
