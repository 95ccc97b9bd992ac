package console

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/term"

	"kafsck/internal/words"
)

// Progress counts the work of one phase. The status line shows the newest phase that has not
// finished. The zero value shows nothing. Several goroutines may use it.
type Progress struct {
	line        *statusLine
	name        string
	format      func(int64) string
	status      func() (string, float64) // replaces describe, unless it is nil
	done, total atomic.Int64
	spent       time.Duration // how long it has been the displayed phase; guarded by line.mu

	// announcement is written at announceAt. Both are guarded by line.mu.
	announcement string
	announceAt   time.Time
}

// NewProgress begins a phase that reads total bytes.
func (a *App) NewProgress(total int64) *Progress { return a.NewBar("reading", total) }

// NewBar begins a phase that is measured in bytes.
func (a *App) NewBar(name string, total int64) *Progress {
	return a.begin(name, total, words.Bytes)
}

// NewCount begins a phase that counts items. Its total starts at 0; see Adjust.
func (a *App) NewCount(name string) *Progress {
	return a.begin(name, 0, words.Comma)
}

func (a *App) begin(name string, total int64, format func(int64) string) *Progress {
	p := &Progress{name: name, format: format}
	p.total.Store(total)
	return a.show(p)
}

// NewStatus begins a phase that describes itself, with a text and the fraction of the work that is done.
func (a *App) NewStatus(describe func() (text string, share float64)) *Progress {
	return a.show(&Progress{status: describe})
}

func (a *App) show(p *Progress) *Progress {
	if a.Watch != nil {
		a.Watch(p)
	}
	// JSON lines on the same terminal would be mixed up with the bar.
	if a.status != nil && !a.Quiet && !(a.JSON && IsTerminal(a.RawOut)) {
		p.line = a.status
		p.line.add(p)
	}
	return p
}

// Shown reports whether the phase appears on a terminal if it lasts long enough.
func (p *Progress) Shown() bool { return p.line != nil }

// Add counts work that was done.
func (p *Progress) Add(done int64) { p.done.Add(done) }

// Adjust adds done to the completed work and total to the expected work.
func (p *Progress) Adjust(done, total int64) {
	p.total.Add(total)
	p.done.Add(done)
}

// Counts returns the completed and the expected work.
func (p *Progress) Counts() (done, total int64) { return p.done.Load(), p.total.Load() }

// Finish ends the phase and clears the line.
func (p *Progress) Finish() {
	if p.line != nil {
		p.line.remove(p)
	}
}

// describe returns the text of the status line and the fraction of the work that is done. The text
// has no estimate of the remaining time while the total is unknown or already reached.
func (p *Progress) describe() (text string, share float64) {
	if p.status != nil {
		return p.status()
	}
	done, total := p.Counts()
	switch spent := p.spent.Round(time.Second); {
	case done <= 0:
		return fmt.Sprintf("%s, %v so far", p.name, spent), 0
	case total <= 0:
		return fmt.Sprintf("%s %s, %v so far", p.name, p.format(done), spent), 0
	case done >= total:
		return fmt.Sprintf("%s %s, finishing, %v so far", p.name, p.format(done), spent), 1
	}
	const longest = 1000 * time.Hour
	left := time.Duration(min(float64(p.spent)*float64(total-done)/float64(done), float64(longest)))
	return fmt.Sprintf("%s %s of %s, about %v left", p.name, p.format(done), p.format(total), max(left, time.Second).Round(time.Second)), float64(done) / float64(total)
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(w any) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// TerminalWidth returns the number of columns of out, or 0 if it is not a terminal.
func TerminalWidth(out io.Writer) int {
	if f, ok := out.(*os.File); ok {
		if w, _, err := term.GetSize(int(f.Fd())); err == nil && w > 0 {
			return min(max(w, 40), 400)
		}
	}
	return 0
}

// TextWidth is TerminalWidth, but takes a pipe to lead to a pager on the terminal of stderr.
func TextWidth(stdout, stderr io.Writer) int {
	if f, ok := stdout.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
			return TerminalWidth(stderr)
		}
	}
	return TerminalWidth(stdout)
}

// ApplyProgress is a bar whose total becomes known only with the first update.
type ApplyProgress struct {
	App  *App
	mu   sync.Mutex
	bar  *Progress
	read int64
}

func (p *ApplyProgress) Update(read, total int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bar == nil {
		p.bar = p.App.NewProgress(total)
	}
	if read > p.read {
		p.bar.Add(read - p.read)
		p.read = read
	}
}

func (p *ApplyProgress) Finish() {
	if p.bar != nil {
		p.bar.Finish()
	}
}

// AnnounceAfter writes text above the status line once the phase has gone on for another delay.
// If the phase ends first, or is not shown, the text is dropped.
func (p *Progress) AnnounceAfter(delay time.Duration, text string) {
	if p.line == nil {
		return
	}
	p.line.mu.Lock()
	defer p.line.mu.Unlock()
	p.announcement, p.announceAt = text, time.Now().Add(delay)
}
