package command

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/term"

	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// The phases of a run.
const (
	reading = iota
	comparing
	sending
)

// progress shows how far a run has come: in one line on a terminal, else in a line now and then.
type progress struct {
	restore.Progress
	phase       atomic.Int32
	read, total atomic.Int64
	outages     *cluster.Outages
	stop        func()
}

func startProgress(w io.Writer, quiet bool, outages *cluster.Outages) *progress {
	p := &progress{outages: outages, stop: func() {}}
	if quiet {
		return p
	}
	interval, format, clear := 5*time.Second, "%s\n", ""
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb" {
		interval, format, clear = 250*time.Millisecond, "\r\x1b[K%s", "\r\x1b[K"
	}
	done := make(chan struct{})
	var showing sync.WaitGroup
	showing.Go(func() {
		for tick := time.Tick(interval); ; {
			select {
			case <-tick:
				fmt.Fprintf(w, format, p)
			case <-done:
				io.WriteString(w, clear)
				return
			}
		}
	})
	p.stop = sync.OnceFunc(func() {
		close(done)
		showing.Wait()
	})
	return p
}

func (p *progress) String() string {
	if awaited := p.outages.Awaited(); len(awaited) > 0 {
		return visible.Clip(visible.Escape("waiting for "+awaited[0]), words.Width()-1)
	}
	sent := p.Sent.Load()
	switch waiting := p.Waiting.Load(); {
	case p.phase.Load() == reading:
		return "reading the export: " + words.Records(p.read.Load())
	case p.phase.Load() == comparing:
		return "reading the live logs: " + words.Records(p.Compared.Load())
	case waiting > 0:
		return fmt.Sprintf("sent %s; waiting for transactions to end in %s", words.Records(sent), words.Count(waiting, "partition", "partitions"))
	}
	return fmt.Sprintf("sent %s of %s", words.Comma(sent), words.Records(max(sent, p.total.Load())))
}
