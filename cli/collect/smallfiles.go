package collect

import (
	"bytes"
	"io/fs"
	"sync"

	"kafsck/internal/rofs"
)

const (
	maxSmallFile = 64 << 10
	// smallFilesBytes is the memory for the small files of one partition directory.
	smallFilesBytes = 1 << 20
)

var smallFileBuffers = sync.Pool{New: func() any { return new([smallFilesBytes]byte) }}

// smallFiles keeps the small files of a directory that no broker uses. A collection needs most of them several times, and
// opening one costs more than reading it.
type smallFiles struct {
	mu     sync.Mutex
	files  map[string]memoryFile
	buffer *[smallFilesBytes]byte
	used   int64
}

// open returns a file from memory, or else from the function.
func (s *smallFiles) open(name string, open func() (rofs.File, error)) (rofs.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known, isKnown := s.files[name]; isKnown {
		return known, nil
	}
	f, err := open()
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil || info.Size() > min(maxSmallFile, smallFilesBytes-s.used) {
		return f, nil
	}
	if s.buffer == nil {
		s.buffer = smallFileBuffers.Get().(*[smallFilesBytes]byte)
		s.files = map[string]memoryFile{}
	}
	content := s.buffer[s.used:][:info.Size()]
	if n, _ := f.ReadAt(content, 0); n < len(content) {
		return f, nil // the caller's own reads will meet the error, at its exact position
	}
	f.Close() // the file is read-only, so a failed close loses nothing
	s.used += info.Size()
	s.files[name] = memoryFile{bytes.NewReader(content), info}
	return s.files[name], nil
}

// release frees the memory, after which no file from open may be read. s may be nil.
func (s *smallFiles) release() {
	if s == nil || s.buffer == nil {
		return
	}
	smallFileBuffers.Put(s.buffer)
	*s = smallFiles{}
}

type memoryFile struct {
	content *bytes.Reader
	info    fs.FileInfo
}

func (m memoryFile) ReadAt(p []byte, position int64) (int, error) {
	return m.content.ReadAt(p, position)
}

func (m memoryFile) Stat() (fs.FileInfo, error) { return m.info, nil }
func (m memoryFile) Close() error               { return nil }
