//go:build !linux

package rofs

import (
	"io/fs"
	"os"
)

// beneath is a shortcut that only Linux has. Here its methods return nil, so that os.Root does the work.
type beneath struct{}

func newBeneath(*os.Root) beneath        { return beneath{} }
func (beneath) close()                   {}
func (beneath) openFile(string) *os.File { return nil }
func (beneath) openDir(string) *os.File  { return nil }
func (beneath) stat(string) fs.FileInfo  { return nil }
