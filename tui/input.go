package tui

import (
	"strings"

	tea "github.com/charmbracelet/bubbletea"

	"kafsck/internal/lists"
	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// keys handles keyboard input. Characters that arrive together count as separate keys, unless they were pasted.
func (a *app) keys(m tea.KeyMsg) {
	if m.Paste {
		if a.line != nil {
			a.edit("", m.Runes)
		}
		return
	}
	if m.Type == tea.KeyRunes && len(m.Runes) > 1 && !m.Alt {
		for _, r := range m.Runes {
			a.key(tea.KeyMsg{Type: tea.KeyRunes, Runes: []rune{r}})
		}
		return
	}
	a.key(m)
}

// key handles one key.
func (a *app) key(m tea.KeyMsg) {
	key := m.String()
	if a.quitting {
		return
	}
	if a.line != nil {
		a.edit(key, m.Runes)
		return
	}
	if a.overlay != nil {
		if a.overlay.key(key) {
			return
		}
		if a.overlay.brief && key == "?" {
			a.openFullHelp()
			return
		}
		if a.overlay.placeCommand != "" && key == "t" {
			a.setClipboard(a.overlay.placeCommand, "text")
			return
		}
		switch b, _ := findBinding(key, nil); b.Intent {
		case openCopy:
			a.setClipboard(a.overlay.copyText, "text")
			return
		case quit, stopTasks:
			if b.Intent == stopTasks || !a.overlay.isHelp {
				a.dispatch(b)
				return
			}
		}
		retry := a.overlay.retry
		if a.overlay = nil; retry != nil && key != "esc" {
			retry()
		}
		return
	}
	a.notice = notice{}
	if a.copying {
		a.copying = false
		switch key {
		case "v":
			a.copyValue(a.top())
			return
		case "w":
			a.saveValue(a.top(), "")
			return
		}
		kinds := map[string]ui.CopyKind{"c": ui.CopyCell, "y": ui.CopyCell, "r": ui.CopyRow, "p": ui.CopyPath, "j": ui.CopyJSON}
		if kind, ok := kinds[key]; ok {
			a.copyFrom(a.top(), kind)
			return
		}
	}
	if key == "esc" {
		a.escape(a.top())
		return
	}
	if q, err := recordlist.TextQuery(a.unmatchedFilter()); key == "enter" && err == nil {
		a.clearFilter(a.top())
		a.Push(recordlist.NewSearch(a.session, state.Everything, q))
		return
	}
	b, ok := findBinding(key, a.top().screen.Bindings())
	if !ok {
		if m.Type == tea.KeyRunes {
			a.inform("no such key here: " + key + " (? lists them)")
		}
		return
	}
	if why := whyUnavailable(a.top().screen, b.Intent); why != "" {
		a.inform("no such key here: " + keyName(key) + " (" + why + ")")
		return
	}
	a.dispatch(b)
	if b.Intent == typeOffset {
		a.line.set(key)
	}
}

// escape goes back by one step: out of a pane, a filter, a running search, or the screen.
func (a *app) escape(e *entry) {
	p, hasPanes := e.screen.(ui.Paned)
	isDone := (hasPanes && p.LeavePane()) || a.clearFilter(e)
	switch s, isStoppable := e.screen.(ui.Stoppable); {
	case isDone:
	case isStoppable && s.Running():
		s.Stop(e)
	default:
		a.move(-1)
	}
}

// unmatchedFilter returns the text for which enter searches all records, or "".
func (a *app) unmatchedFilter() string {
	table, ok := a.top().screen.(interface{ Unmatched() string })
	isBusy := a.overlay != nil || (a.line != nil && a.line.kind != lineFilter)
	if !ok || isBusy || len(a.session.Refs) == 0 {
		return ""
	}
	return table.Unmatched()
}

// clearFilter removes the filter or the search, and reports whether there was one.
func (a *app) clearFilter(e *entry) bool {
	if s, ok := e.screen.(interface{ ClearSearch() bool }); ok && s.ClearSearch() {
		a.inform("search cleared")
		return true
	}
	f, ok := e.screen.(ui.Filterable)
	if !ok || f.Filter() == "" || f.SetFilter("", e) != nil {
		return false
	}
	a.inform("filter cleared")
	return true
}

// openFilter opens the line for typing a filter.
func (a *app) openFilter(e *entry) {
	f := e.screen.(ui.Filterable) // app.key has already checked the type
	a.line = newLine(lineFilter, "/", f.Filter())
	a.line.before, a.line.at = f.Filter(), e
	a.offerHistory(ui.Searches)
}

// offerHistory lets the up key recall earlier lines in the one that is being typed.
func (a *app) offerHistory(h ui.History) {
	a.line.history = a.history[h]
	a.line.keptIn = h
}

// remember adds a line to its history, unless that already ends with it.
func (a *app) remember(l *line) {
	earlier := a.history[l.keptIn]
	isRepeated := len(earlier) > 0 && lists.Last(earlier) == l.value()
	if l.keptIn != ui.NoHistory && strings.TrimSpace(l.value()) != "" && !isRepeated {
		a.history[l.keptIn] = append(earlier, l.value())
	}
}

// edit handles a key while a line is being typed.
func (a *app) edit(key string, runes []rune) {
	l := a.line
	if a.useCount(l, key) {
		return
	}
	switch key {
	case "esc", "ctrl+c", "ctrl+g":
		a.line = nil
		if l.kind == lineFilter {
			a.applyFilter(l, l.before)
		}
		return
	case "enter":
		a.enter(l)
		return
	case "G", "g":
		if l.kind == lineCommand && isNumber(l.value()) {
			a.enter(l)
			return
		}
	case "backspace":
		if len(l.text) == 0 && l.kind != lineAsk {
			a.edit("esc", nil)
			return
		}
	}
	if l.edit(key, runes) && l.kind == lineFilter {
		a.applyFilter(l, l.value())
	}
}

func (a *app) applyFilter(l *line, text string) {
	if err := l.at.screen.(ui.Filterable).SetFilter(text, l.at); err != nil {
		l.problem = err.Error()
	}
}

// enter submits a line.
func (a *app) enter(l *line) {
	a.line = nil
	a.remember(l)
	var err error
	switch l.kind {
	case lineCommand:
		err = a.runCommand(l.value())
	case lineAsk:
		err = l.question.Answer(l.value())
	}
	if err != nil {
		l.problem = err.Error()
		a.line = l // stays open for correction
	}
}
