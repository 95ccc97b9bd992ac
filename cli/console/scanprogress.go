package console

import (
	"cmp"
	"fmt"
	"time"

	"kafsck/internal/words"
)

// ScanProgress shows a bar on a terminal. Elsewhere it prints a line every minute, since a disk can take
// hours.
//
//	kafsck: searched 118 GiB of 500 GiB, 1.9 GiB/s, about 3m20s left
type ScanProgress struct {
	*Progress
	Verb              string // the first word of the line; "" means "searched"
	app               *App
	size, at          int64 // total and completed bytes; size is negative if unknown
	began, lastReport time.Time
	now               func() time.Time
}

// reportInterval is the time between two progress lines.
const reportInterval = time.Minute

func (a *App) NewScanProgress(size int64) *ScanProgress {
	p := &ScanProgress{Progress: a.NewProgress(size), app: a, size: size, now: time.Now}
	p.began = p.now()
	p.lastReport = p.began
	return p
}

// Add counts bytes that were searched. It is not safe for concurrent use.
func (p *ScanProgress) Add(bytes int64) {
	p.at += bytes
	p.Progress.Add(bytes)
	if p.Shown() {
		return
	}
	now := p.now()
	if now.Sub(p.lastReport) < reportInterval || p.app.Quiet {
		return
	}
	p.lastReport = now
	p.app.Complain("%s", p.line(now.Sub(p.began)))
}

func (p *ScanProgress) line(since time.Duration) string {
	line := cmp.Or(p.Verb, "searched") + " " + words.Bytes(p.at)
	if p.size > 0 {
		line += " of " + words.Bytes(p.size)
	}
	each := float64(p.at) / since.Seconds()
	line += ", " + words.Bytes(int64(each)) + "/s"
	if p.size > p.at && each > 0 {
		line += fmt.Sprintf(", about %v left", time.Duration(float64(p.size-p.at)/each*float64(time.Second)).Round(10*time.Second))
	}
	return line
}
