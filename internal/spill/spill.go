package spill

import (
	"errors"
	"fmt"
	"runtime"
	"slices"

	"kafsck/internal/budget"
	"kafsck/internal/outfile"
)

const (
	// spareSpace stays free in the temporary directory, which a broker may share.
	spareSpace = 32 << 20
	// spaceInterval is how much is written between two checks of the free space.
	spaceInterval = 16 << 20
)

// Store holds pages. After the last Put, Get may be called from several goroutines.
type Store struct {
	// Memory is how many more bytes may be kept in memory. Later pages go to the file.
	Memory int

	file            *outfile.Scratch
	size, nextCheck int64
}

// Page refers to bytes in a Store.
type Page struct {
	data     []byte // nil if they are in the file
	position int64
	size     int
}

// Size returns the length of the page in bytes.
func (p Page) Size() int { return p.size }

// Put stores a copy of data, which must not be empty.
func (s *Store) Put(data []byte) (Page, error) {
	if len(data) <= s.Memory {
		s.Memory -= len(data)
		return Page{data: slices.Clone(data), size: len(data)}, nil
	}
	p := Page{position: s.size, size: len(data)}
	if err := s.write(data); err != nil {
		return Page{}, failure(err)
	}
	return p, nil
}

func (s *Store) write(data []byte) (err error) {
	if s.size >= s.nextCheck {
		if free, known := outfile.FreeSpace(budget.TmpDir()); known && free < spareSpace+spaceInterval {
			return errors.New("it is nearly full")
		}
		s.nextCheck = s.size + spaceInterval
	}
	if s.file == nil {
		if s.file, err = outfile.NewScratch(budget.TmpDir()); err != nil {
			return err
		}
		// A Store in a cache has no owner that could close it, so close the file when the Store is
		// freed.
		runtime.AddCleanup(s, func(f *outfile.Scratch) { f.Close() }, s.file)
	}
	_, err = s.file.Write(data)
	s.size += int64(len(data))
	return err
}

// Get returns the bytes of a page, which must not be changed. It uses buf if it has to read them.
func (s *Store) Get(p Page, buf *[]byte) ([]byte, error) {
	if p.data != nil {
		return p.data, nil
	}
	defer runtime.KeepAlive(s)
	*buf = slices.Grow((*buf)[:0], p.size)[:p.size]
	if _, err := s.file.ReadAt(*buf, p.position); err != nil {
		return nil, failure(err)
	}
	return *buf, nil
}

// Close removes the temporary file.
func (s *Store) Close() {
	if s.file != nil {
		s.file.Close() // its content is no longer needed
	}
}

func failure(err error) error {
	return fmt.Errorf("cannot keep working data in %s: %w; give another directory with --tmp-dir, or raise --memory", budget.TmpDir(), err)
}
