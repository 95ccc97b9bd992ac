package console

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"kafsck/internal/visible"
)

const (
	// firstDraw is the delay before the status line appears, so that quick commands show none.
	firstDraw = 500 * time.Millisecond
	redraw    = 200 * time.Millisecond
	barWidth  = 12
	// barColumns is what the bar takes with its percentage and frame.
	barColumns = barWidth + 12
)

// statusLine draws the current phase on a terminal, without escape sequences. It is redrawn by a
// timer, so that it keeps updating even while a read hangs.
type statusLine struct {
	out io.Writer

	mu      sync.Mutex
	phases  []*Progress
	drawn   int  // the columns that the line takes
	midLine bool // other output has not ended its line
}

// ShowProgress draws the status line until stop is called, if RawErr is a terminal. It returns
// writers for RawOut and RawErr that erase the status line before they write.
func (a *App) ShowProgress() (stdout, stderr io.Writer, stop func()) {
	if !IsTerminal(a.RawErr) {
		return a.RawOut, a.RawErr, func() {}
	}
	l, done := &statusLine{out: a.RawErr}, make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() { l.run(done) })
	a.status, stdout = l, a.RawOut
	if IsTerminal(stdout) {
		stdout = clearingWriter{l, stdout}
	}
	return stdout, clearingWriter{l, a.RawErr}, func() {
		close(done)
		running.Wait()
		l.remove(nil)
	}
}

func (l *statusLine) run(done <-chan struct{}) {
	began := time.Now()
	for last := began; ; {
		select {
		case <-done:
			return
		case now := <-time.After(redraw):
			l.tick(now.Sub(last), now.Sub(began) >= firstDraw)
			last = now
		}
	}
}

func (l *statusLine) tick(passed time.Duration, draw bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.phases) == 0 {
		return
	}
	for _, p := range l.phases {
		if p.announcement != "" && !l.midLine && !time.Now().Before(p.announceAt) {
			l.clear()
			io.WriteString(l.out, p.announcement)
			p.announcement = ""
		}
	}
	p := l.phases[len(l.phases)-1]
	if p.spent += passed; !draw || l.midLine {
		return
	}
	text, share := p.describe()
	// A line that wraps could not be drawn over.
	if runes, room := []rune(text), TerminalWidth(l.out)-barColumns; room > 0 && len(runes) > room {
		if p.status != nil {
			text = string(runes[:room-1]) + "…"
		} else {
			text = "…" + string(runes[len(runes)-room+1:])
		}
	}
	l.clear()
	line := bar(share) + "  " + text
	l.drawn = visible.Width(line)
	io.WriteString(l.out, "\r"+line)
}

// bar draws a share of the work. It never shows 100%, because the line disappears once the work is done.
func bar(share float64) string {
	percent := min(max(int(share*100), 0), 99)
	filled := percent * barWidth / 100
	return fmt.Sprintf("%4d%% |%s%s|", percent, strings.Repeat("█", filled), strings.Repeat(" ", barWidth-filled))
}

func (l *statusLine) clear() {
	if l.drawn > 0 {
		io.WriteString(l.out, "\r"+strings.Repeat(" ", l.drawn)+"\r")
		l.drawn = 0
	}
}

// pause keeps the line empty while a question waits for its answer. l may be nil.
func (l *statusLine) pause(paused bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clear()
	l.midLine = paused
}

func (l *statusLine) add(p *Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.phases = append(l.phases, p)
}

func (l *statusLine) remove(p *Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.phases = slices.DeleteFunc(l.phases, func(x *Progress) bool { return x == p })
	l.clear()
}

// clearingWriter removes the status line before it writes.
type clearingWriter struct {
	line *statusLine
	out  io.Writer
}

func (w clearingWriter) Write(p []byte) (int, error) {
	w.line.mu.Lock()
	defer w.line.mu.Unlock()
	if w.line.clear(); len(p) > 0 {
		w.line.midLine = p[len(p)-1] != '\n'
	}
	return w.out.Write(p)
}
