package tui

import (
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/tui/ui"
)

// lineKind is what a line of input is for.
type lineKind int

const (
	lineFilter lineKind = iota
	lineCommand
	lineAsk
)

// line is a line of text being typed. It replaces the status line.
type line struct {
	kind     lineKind
	prompt   string
	text     []rune
	cursor   int
	before   string // for a filter, its previous text
	at       *entry
	question ui.Question
	// suggested means that the text is still the question's suggested answer, which typing replaces.
	suggested bool

	completions []string // completions of the word under the cursor
	choice      int      // index of the current completion, or -1
	complete    func(text string) []string
	history     []string
	keptIn      ui.History // where the entered line is added
	recall      int
	problem     string // why the text cannot be used
}

func newLine(kind lineKind, prompt, text string) *line {
	l := &line{kind: kind, prompt: prompt, choice: -1}
	l.set(text)
	return l
}

func (l *line) value() string { return string(l.text) }

func (l *line) set(text string) {
	l.text = []rune(text)
	l.cursor = len(l.text)
}

// maxLine bounds what can be typed or pasted.
const maxLine = 1000

// onOneLine makes pasted text fit a line. It drops what the terminal could not decode.
var onOneLine = strings.NewReplacer("\n", " ", "\r", " ", "\t", " ", "\ufffd", "")

// edit handles one key. It returns false if the key does nothing here.
func (l *line) edit(key string, runes []rune) bool {
	if key != "tab" && key != "shift+tab" {
		l.completions, l.choice = nil, -1
	}
	suggested := l.suggested
	l.problem, l.suggested = "", false
	switch key {
	case "left", "ctrl+b":
		l.cursor = max(l.cursor-1, 0)
	case "right", "ctrl+f":
		l.cursor = min(l.cursor+1, len(l.text))
	case "home", "ctrl+a":
		l.cursor = 0
	case "end", "ctrl+e":
		l.cursor = len(l.text)
	case "backspace", "ctrl+h":
		if l.cursor > 0 {
			l.text = slices.Delete(l.text, l.cursor-1, l.cursor)
			l.cursor--
		}
	case "delete", "ctrl+d":
		if l.cursor < len(l.text) {
			l.text = slices.Delete(l.text, l.cursor, l.cursor+1)
		}
	case "ctrl+u":
		l.text, l.cursor = l.text[l.cursor:], 0
	case "ctrl+k":
		l.text = l.text[:l.cursor]
	case "ctrl+w":
		start := l.cursor
		for start > 0 && l.text[start-1] == ' ' {
			start--
		}
		for start > 0 && l.text[start-1] != ' ' {
			start--
		}
		l.text = slices.Delete(l.text, start, l.cursor)
		l.cursor = start
	case "up", "ctrl+p":
		l.recallHistory(1)
	case "down", "ctrl+n":
		l.recallHistory(-1)
	case "tab":
		l.completeNext(1)
	case "shift+tab":
		l.completeNext(-1)
	default:
		if len(runes) == 0 {
			return false
		}
		if len(l.text)+len(runes) > maxLine {
			l.problem = "ignored: a line may have at most " + words.Comma(maxLine) + " characters"
			return false
		}
		if suggested {
			l.set("")
		}
		fresh := []rune(onOneLine.Replace(string(runes)))
		l.text = slices.Insert(l.text, l.cursor, fresh...)
		l.cursor += len(fresh)
	}
	return true
}

// recallHistory walks through what was typed before.
func (l *line) recallHistory(by int) {
	if len(l.history) == 0 {
		return
	}
	l.recall = min(max(l.recall+by, 0), len(l.history))
	if l.recall == 0 {
		l.set("")
		return
	}
	l.set(l.history[len(l.history)-l.recall])
}

// completeNext replaces the text with the next completion.
func (l *line) completeNext(by int) {
	if l.complete == nil {
		return
	}
	if l.completions == nil {
		l.completions, l.choice = l.complete(l.value()), -1
		if len(l.completions) == 0 {
			l.completions = nil
			return
		}
		if p := commonPrefix(l.completions); len(l.completions) > 1 && len(p) > len(l.value()) {
			l.set(p)
			return
		}
	}
	n := len(l.completions)
	if l.choice < 0 && by < 0 {
		l.choice = 0
	}
	l.choice = ((l.choice+by)%n + n) % n
	l.set(l.completions[l.choice])
}

// commonPrefix returns the characters that all of some sorted texts begin with.
func commonPrefix(sorted []string) string {
	p := sorted[0]
	for !strings.HasPrefix(lists.Last(sorted), p) || !utf8.ValidString(p) {
		p = p[:len(p)-1]
	}
	return p
}
