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

	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// gentleFS reads a partition directory without disturbing the broker: at a limited rate, and
// bypassing the page cache.
type gentleFS struct {
	rofs.FS
	pace *pacer
	// quick lets the small reads of a quick collection use the page cache.
	quick bool
	// cache, unless it is nil, serves repeated reads of the segments.
	cache *pageCache
	// small, unless it is nil, has the small files that were read already.
	small *smallFiles
	// hideCleaned leaves out what a running cleaner is still writing.
	hideCleaned bool
	// sinceMs, unless it is 0, hides the oldest segments if they were last written before that
	// time. older counts the hidden segments.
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

// firstRecent returns the base offset of the first segment to read, formatted as in file names, or
// "" if all segments are read. The last segment that has records is always read.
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

// Listed implements rofs.Listed.
func (g *gentleFS) Listed() rofs.FS {
	listed := *g
	listed.FS = rofs.Listed(g.FS)
	return &listed
}

func (g *gentleFS) Open(name string) (rofs.File, error) {
	if g.small == nil {
		return g.openOnDisk(name)
	}
	return g.small.open(name, func() (rofs.File, error) { return g.openOnDisk(name) })
}

func (g *gentleFS) openOnDisk(name string) (rofs.File, error) {
	f, err := g.FS.Open(name)
	if err != nil || strings.HasSuffix(name, "-checkpoint") || strings.HasSuffix(name, ".metadata") {
		return f, err // these files are tiny and are read at every listing
	}
	if !g.quick {
		return gentleFile{rofs.Uncached(f), g.pace}, nil
	}
	gentle := gentleFile{rofs.UncachedFrom(f, probeReadBytes+1), g.pace}
	if g.cache != nil && strings.HasSuffix(strings.TrimSuffix(name, ".deleted"), ".log") {
		return cachedFile{gentle, name, g.cache}, nil
	}
	return gentle, nil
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

// pacer limits the combined rate of all readers.
type pacer struct {
	ctx  context.Context
	rate int64 // bytes per second; 0 means no limit

	mu  sync.Mutex
	due time.Time // when the bytes read so far would have been read at that rate
}

// maxCredit is how much idle time readers may make up for by reading in a burst.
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
