package outfile

import (
	"bufio"
	"fmt"
	"os"
)

// DirFile is a file that is being written inside a Dir, for content that arrives in pieces. Close
// it before calling Commit.
type DirFile struct {
	name string
	f    *os.File
	w    *bufio.Writer
}

// Create begins a file in the directory; see WriteFile for the name.
func (d *Dir) Create(name string) (*DirFile, error) {
	f, err := d.create(name)
	if err != nil {
		return nil, err
	}
	return &DirFile{name: name, f: f, w: bufio.NewWriterSize(f, bufferSize)}, nil
}

// Write implements io.Writer.
func (f *DirFile) Write(p []byte) (int, error) { return f.w.Write(p) }

// Close flushes the file to disk and closes it. A file that was not closed is incomplete, and its
// Dir must then be discarded.
func (f *DirFile) Close() error {
	err := f.w.Flush()
	if err == nil {
		err = f.f.Sync()
	}
	if closeErr := f.f.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", f.name, err)
	}
	return nil
}
