package tui

import (
	"strings"

	"kafsck/internal/visible"
)

// page is a screen of prose.
type page struct {
	name, cmd string
	lines     []string // raw
	scroller
}

func newPage(name, command string, lines []string) screen {
	return &page{name: name, cmd: command, lines: lines}
}

func (p *page) title() string             { return p.name }
func (p *page) command() string           { return p.cmd }
func (p *page) start() task               { return nil }
func (p *page) bindings() []binding       { return nil }
func (p *page) deliver(any, control) task { return nil }

func (p *page) handle(in intent, ctl control) task {
	p.scroll(in)
	return nil
}

func (p *page) view(w, h int, st *theme) string {
	var out []string
	for _, l := range p.lines {
		out = append(out, wrap(visible.Escape(l), w)...)
	}
	from, to := p.window(len(out), h)
	return strings.Join(out[from:to], "\n")
}

func (p *page) copyText(copyKind) (string, error) {
	return visible.Escape(strings.Join(p.lines, " ")), nil
}
