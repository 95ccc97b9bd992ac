package rofs

import (
	"os"
	"path"
	"path/filepath"
	"sync"

	"kafsck/internal/budget"
)

// dirHandles keeps the most recently opened directories open. Without it, os.Root would open every
// directory of a path on each call, which costs more than reading a small file.
type dirHandles struct {
	mu    sync.Mutex
	dirs  map[dirKey]*os.Root
	order [maxHandles]dirKey // a ring; the oldest key is at next
	next  int
}

// maxHandles is twice the default number of overlapping requests, each of which works in one directory.
const maxHandles = 64

// handles is shared by all trees, so that the number of open descriptors does not grow with the
// number of trees.
var handles = dirHandles{dirs: map[dirKey]*os.Root{}}

type dirKey struct {
	root *os.Root
	name string // ends with a slash
}

// parentOf returns the directory that contains name, and the last element of name. dir is nil if name
// is directly in root, or if the directory cannot be opened. Another goroutine may close dir at any
// time. Calls on it then fail, and the caller must try again through root.
func (h *dirHandles) parentOf(root *os.Root, name string) (dir *os.Root, base string) {
	parent, base := path.Split(name)
	if parent == "" {
		return nil, base
	}
	key := dirKey{root, parent}
	h.mu.Lock()
	dir = h.dirs[key]
	h.mu.Unlock()
	if dir != nil {
		return dir, base
	}
	// The appended dot opens the last element as a directory, so a named pipe cannot block the
	// open.
	dir, err := root.OpenRoot(filepath.FromSlash(parent + "."))
	if err != nil {
		return nil, base
	}
	dir, unused := h.add(key, dir)
	if unused != nil {
		unused.Close()
	}
	return dir, base
}

// add stores a handle, unless another goroutine was faster. It returns the handle to use, and one that
// the caller must close, or nil.
func (h *dirHandles) add(key dirKey, dir *os.Root) (use, unused *os.Root) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.dirs[key]; known != nil {
		return known, dir
	}
	oldest := h.order[h.next]
	unused = h.dirs[oldest]
	delete(h.dirs, oldest)
	h.dirs[key], h.order[h.next] = dir, key
	h.next = (h.next + 1) % int(min(maxHandles, budget.Files()/4))
	return dir, unused
}

// closeBelow closes the handles of one tree.
func (h *dirHandles) closeBelow(root *os.Root) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for key, dir := range h.dirs {
		if key.root == root {
			dir.Close()
			delete(h.dirs, key)
		}
	}
}
