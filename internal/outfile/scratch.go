package outfile

import (
	"errors"
	"os"
)

// Scratch is a temporary file that only its owner can read. Where the system allows it, the
// name is removed at once, so that nothing is left however the process ends.
type Scratch struct {
	*os.File
	unlinked bool
}

// NewScratch creates a Scratch in dir.
func NewScratch(dir string) (*Scratch, error) {
	f, err := os.CreateTemp(dir, "kafsck-*")
	if err != nil {
		return nil, err
	}
	return &Scratch{File: f, unlinked: os.Remove(f.Name()) == nil}, nil
}

// Close closes and removes the file.
func (s *Scratch) Close() error {
	err := s.File.Close()
	if !s.unlinked {
		err = errors.Join(err, os.Remove(s.Name()))
	}
	return err
}
