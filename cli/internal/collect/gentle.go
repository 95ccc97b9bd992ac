package collect

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"kafsck/internal/files/rofs"
	"kafsck/logdir"
)

// gentleFS is a partition directory as collect sees it: read at a limited rate and past the page cache.
type gentleFS struct {
	rofs.FS
	pace *pacer
	// quick lets the small reads of a quick collection use the page cache.
	quick bool
	// hideCleaned leaves out what a running cleaner is still writing.
	hideCleaned bool
	// sinceMs, unless 0, hides the oldest segments that were last written before it. older counts them.
	sinceMs int64
	older   int
}

func (g *gentleFS) Stat(name string) (fs.FileInfo, error) { return rofs.Stat(g.FS, name) }

func (g *gentleFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := g.FS.ReadDir(name)
	first := g.firstRecent(entries)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		if name := e.Name(); name < first && name >= "0" && logdir.KnownName(name) {
			if strings.HasSuffix(name, ".log") {
				g.older++
			}
			return true
		}
		return g.hideCleaned && logdir.SuffixOf(e.Name()) == logdir.Cleaned
	}), err
}

// firstRecent returns the base offset, as names have it, of the first segment that is read; "" if all
// are. The last one with records is always read.
func (g *gentleFS) firstRecent(entries []fs.DirEntry) (first string) {
	for _, e := range entries {
		base, isLog := strings.CutSuffix(e.Name(), ".log")
		if g.sinceMs == 0 || !isLog || !logdir.KnownName(e.Name()) {
			continue
		}
		info, err := e.Info()
		if err != nil || info.Size() > 0 {
			first = base
		}
		if err != nil || info.ModTime().UnixMilli() >= g.sinceMs {
			break
		}
	}
	return first
}

func (g *gentleFS) Open(name string) (rofs.File, error) {
	f, err := g.FS.Open(name)
	if err != nil || strings.HasSuffix(name, "-checkpoint") || strings.HasSuffix(name, ".metadata") {
		return f, err // a page each, and read at every listing
	}
	if g.quick {
		return gentleFile{rofs.UncachedFrom(f, probeReadBytes+1), g.pace}, nil
	}
	return gentleFile{rofs.Uncached(f), g.pace}, nil
}

// probeReadBytes is the size of the largest read that counts as a probe.
const probeReadBytes = 4 << 10

type gentleFile struct {
	rofs.File
	pace *pacer
}

func (f gentleFile) ReadAt(p []byte, position int64) (int, error) {
	n, err := f.File.ReadAt(p, position)
	f.pace.wait(n)
	return n, err
}

// SyscallConn lets readers skip the holes of preallocated indexes.
func (f gentleFile) SyscallConn() (syscall.RawConn, error) {
	if c, ok := f.File.(syscall.Conn); ok {
		return c.SyscallConn()
	}
	return nil, errors.ErrUnsupported
}

// pacer keeps all readers together at a rate.
type pacer struct {
	ctx  context.Context
	rate int64 // bytes a second; 0 unlimited

	mu  sync.Mutex
	due time.Time // when the bytes so far are paid for
}

// maxCredit is how much unused time may be made up for in a burst.
const maxCredit = 100 * time.Millisecond

// delay returns how long to wait after reading some bytes.
func (p *pacer) delay(bytes int, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if earliest := now.Add(-maxCredit); p.due.Before(earliest) {
		p.due = earliest
	}
	p.due = p.due.Add(time.Duration(bytes) * time.Second / time.Duration(p.rate))
	return p.due.Sub(now)
}

func (p *pacer) wait(bytes int) {
	if p.rate == 0 {
		return
	}
	select {
	case <-time.After(p.delay(bytes, time.Now())):
	case <-p.ctx.Done():
	}
}
