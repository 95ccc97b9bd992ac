package rofs

import (
	"os"
	"path/filepath"
	"sync"
)

// dirHandles keeps the directories open that were used last. os.Root opens every directory of a
// path for each call, which costs more than reading a small file.
type dirHandles struct {
	mu    sync.Mutex
	names [16]string
	roots [16]*os.Root
	next  int
}

// get returns a directory below root, or nil. Another goroutine may close it at any time; calls on
// it then fail, and the caller goes through root.
func (h *dirHandles) get(root *os.Root, name string) *os.Root {
	h.mu.Lock()
	for i, dir := range &h.roots {
		if h.names[i] == name {
			h.mu.Unlock()
			return dir
		}
	}
	h.mu.Unlock()
	// With the dot, the last name is opened as a directory, so a named pipe cannot block.
	dir, err := root.OpenRoot(filepath.FromSlash(name + "."))
	if err != nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.replace(name, dir)
	return dir
}

func (h *dirHandles) replace(name string, dir *os.Root) {
	if old := h.roots[h.next]; old != nil {
		old.Close()
	}
	h.names[h.next], h.roots[h.next] = name, dir
	h.next = (h.next + 1) % len(h.roots)
}

func (h *dirHandles) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for range h.roots {
		h.replace("", nil)
	}
}
