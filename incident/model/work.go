package model

import (
	"fmt"
	"sync"

	"kafsck/logdir"
)

// Work reports the bytes that one task reads to Options.ExtraProgress. A nil *Work is valid and reports nothing.
type Work struct {
	report func(read, expected int64)

	mu   sync.Mutex
	left int64 // bytes that are expected but have not been read yet
}

// NewWork returns nil if the options do not ask for progress.
func NewWork(o *Options) *Work {
	if o.ExtraProgress == nil {
		return nil
	}
	return &Work{report: o.ExtraProgress}
}

// Expect replaces the estimate of the bytes that are still to be read. A task ends with Expect(0).
func (w *Work) Expect(bytes int64) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.report(0, bytes-w.left)
	w.left = bytes
}

// Add counts bytes that were read.
func (w *Work) Add(bytes int64) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.report(bytes, max(bytes-w.left, 0))
	w.left = max(w.left-bytes, 0)
}

// NotChecked returns the error for a check that was skipped because it would exceed the memory budget.
func NotChecked(path, why string) logdir.PathError {
	return logdir.PathError{Path: path, Err: fmt.Errorf("not fully checked: %s; raise --memory", why)}
}
