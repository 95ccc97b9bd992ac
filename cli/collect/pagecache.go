package collect

import (
	"bytes"
	"io"
	"slices"
	"sync"
)

const (
	pageBytes = 4 << 10
	// cachedPages limits the memory for one partition directory to 16 MiB.
	cachedPages = 4 << 10
	// headerReadBytes is the size up to which a read is not widened to entire pages. Such reads go from one batch
	// header to the next, and would otherwise cover much of a log that is meant to be skipped.
	headerReadBytes = 256
)

var zeroPage = make([]byte, pageBytes)

// The buffers pass from one partition to the next. With the listings of a large cluster in memory, garbage is expensive.
var (
	freePages   = sync.Pool{New: func() any { return new([pageBytes]byte) }}
	readBuffers = sync.Pool{New: func() any { return new([]byte) }}
)

// pageCache keeps the last pages that were read from the segments of one partition directory. A collection bypasses the
// kernel's cache, but after a crash it needs the end of a log many times: to check it, to hash its records, and to
// predict the start of each Kafka release.
type pageCache struct {
	mu     sync.Mutex
	pages  map[pageKey][]byte
	oldest []pageKey // the pages that take memory; those of zeros share zeroPage, and stay
}

type pageKey struct {
	file     string
	position int64
}

func (c *pageCache) add(key pageKey, page []byte) {
	if c.pages == nil {
		c.pages = map[pageKey][]byte{}
	}
	if bytes.Equal(page, zeroPage) {
		c.pages[key] = zeroPage
		return
	}
	if len(c.oldest) == cachedPages {
		c.dropOldest()
	}
	buffer := freePages.Get().(*[pageBytes]byte)
	c.pages[key] = append(buffer[:0], page...)
	c.oldest = append(c.oldest, key)
}

func (c *pageCache) dropOldest() {
	page := c.pages[c.oldest[0]]
	freePages.Put((*[pageBytes]byte)(page[:pageBytes]))
	delete(c.pages, c.oldest[0])
	c.oldest = c.oldest[1:]
}

// release frees the memory. A nil cache has none.
func (c *pageCache) release() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.oldest) > 0 {
		c.dropOldest()
	}
	c.pages = nil
	c.oldest = nil
}

// cachedFile reads a segment that does not change through a pageCache. It keeps the SyscallConn method, by which
// rofs.ZeroFilled recognises a file that can have bad sectors.
type cachedFile struct {
	gentleFile
	name  string
	cache *pageCache
}

func (f cachedFile) ReadAt(p []byte, position int64) (int, error) {
	f.cache.mu.Lock()
	defer f.cache.mu.Unlock()
	buffer := readBuffers.Get().(*[]byte)
	defer readBuffers.Put(buffer)
	done := 0
	for done < len(p) {
		at := position + int64(done)
		start := at - at%pageBytes
		data := f.cache.pages[pageKey{f.name, start}]
		if data == nil && len(p) > headerReadBytes {
			data = f.load(buffer, start, position+int64(len(p)))
		}
		if int64(len(data)) <= at-start {
			// The file itself reports its end or a bad sector, for exactly the bytes that were asked for.
			n, err := f.File.ReadAt(p[done:], at)
			return done + n, err
		}
		done += copy(p[done:], data[at-start:])
	}
	return done, nil
}

// load reads the pages from start up to limit, or up to the next cached one. It returns nil if the read fails.
func (f cachedFile) load(buffer *[]byte, start, limit int64) []byte {
	end := start + pageBytes
	for end < limit && f.cache.pages[pageKey{f.name, end}] == nil {
		end += pageBytes
	}
	*buffer = slices.Grow((*buffer)[:0], int(end-start))
	data := (*buffer)[:end-start]
	n, err := f.File.ReadAt(data, start)
	if err != nil && err != io.EOF {
		return nil
	}
	for from := 0; from < n; from += pageBytes {
		f.cache.add(pageKey{f.name, start + int64(from)}, data[from:min(from+pageBytes, n)])
	}
	return data[:n]
}
