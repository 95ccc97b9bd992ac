package console

import (
	"io"
	"os"
	"sync"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"
)

// Progress draws a bar on a terminal during long reads, and otherwise does nothing. It writes no escape
// sequence.
type Progress struct {
	mu  sync.Mutex
	Bar *progressbar.ProgressBar // nil: nothing is drawn
}

// MinBarBytes is the smallest read that gets a progress bar.
const MinBarBytes = 256 << 20

// MinBarBytesPacked is the same for compressed bytes.
const MinBarBytesPacked = 8 << 20

func (a *App) NewProgress(total int64) *Progress { return a.NewBar("reading", total, MinBarBytes) }

func (a *App) NewBar(what string, total, least int64) *Progress {
	p := &Progress{}
	// JSON lines on the same terminal would run through the bar.
	if total < least || a.Quiet || !IsTerminal(a.RawErr) || a.JSON && IsTerminal(a.RawOut) {
		return p
	}
	p.Bar = progressbar.NewOptions64(total,
		progressbar.OptionSetWriter(a.Stderr),
		progressbar.OptionSetDescription(what),
		progressbar.OptionShowBytes(true),
		progressbar.OptionSetWidth(30),
		progressbar.OptionThrottle(200*time.Millisecond),
		progressbar.OptionUseANSICodes(false),
		progressbar.OptionClearOnFinish(),
	)
	return p
}

func IsTerminal(w any) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Add counts bytes that were read. It is safe for concurrent use.
func (p *Progress) Add(bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Bar != nil {
		p.Bar.Add64(bytes)
	}
}

// Finish removes the bar, so that the result stands alone. Later calls of add do
// nothing.
func (p *Progress) Finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Bar != nil {
		p.Bar.Clear()
		p.Bar = nil
	}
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
