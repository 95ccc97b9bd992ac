package ui

import (
	"strings"

	"kafsck/internal/base/visible"
)

// page is a screen of prose.
type page struct {
	name, cmd string
	lines     []string // raw
	Scroller
}

func NewPage(name, command string, lines []string) Screen {
	return &page{name: name, cmd: command, lines: lines}
}

func (p *page) Title() string             { return p.name }
func (p *page) Command() string           { return p.cmd }
func (p *page) Start() Task               { return nil }
func (p *page) Bindings() []Binding       { return nil }
func (p *page) Deliver(any, Control) Task { return nil }

func (p *page) Handle(in Intent, ctl Control) Task {
	p.Scroll(in)
	return nil
}

func (p *page) View(w, h int, st *Theme) string {
	var out []string
	for _, l := range p.lines {
		out = append(out, Wrap(visible.Escape(l), w)...)
	}
	from, to := p.Window(len(out), h)
	return strings.Join(out[from:to], "\n")
}

func (p *page) CopyText(CopyKind) (string, error) {
	return visible.Escape(strings.Join(p.lines, " ")), nil
}
