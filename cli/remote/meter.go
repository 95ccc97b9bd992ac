package remote

import (
	"fmt"
	"io"
	"sync"
	"time"

	"kafsck/internal/words"
)

// Meter follows one call. The zero value is ready, and several goroutines may use it.
type Meter struct {
	mu       sync.Mutex
	answers  bool
	progress Progress
	bytes    int64
	// heard is the last sign of life, and advanced the last sign of work.
	heard, advanced time.Time
}

// move counts bytes that were sent or received.
func (m *Meter) move(bytes int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.bytes += int64(bytes)
	m.heard = time.Now()
	m.advanced = m.heard
}

func (m *Meter) report(p Progress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.answers = true
	m.heard = time.Now()
	if p != m.progress {
		m.progress = p
		m.advanced = m.heard
	}
}

// overdue returns an error once a call has been silent or stalled for too long.
func (m *Meter) overdue(silence, stall time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case time.Since(m.heard) > silence:
		return fmt.Errorf("it has sent nothing for %s", words.Duration(silence.Seconds()))
	case time.Since(m.advanced) > stall:
		return fmt.Errorf("it has made no progress for %s, so a disk may hang", words.Duration(stall.Seconds()))
	}
	return nil
}

// HasBegun reports whether the call no longer waits for its turn.
func (m *Meter) HasBegun() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.heard.IsZero()
}

// String says in a word or two how far the call has come.
func (m *Meter) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	const pipeSize = 64 << 10 // this much can be written although nobody reads
	switch p := m.progress; {
	case 0 < p.Done && p.Done < p.Total:
		return fmt.Sprintf("%d%%", p.Done*100/p.Total)
	case m.bytes > 2*pipeSize:
		return words.Bytes(m.bytes)
	case m.answers:
		return "working"
	}
	return "connecting"
}

// meteredReader counts what a call sends.
type meteredReader struct {
	from  io.Reader
	meter *Meter
}

func (r meteredReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.meter.move(n)
	return n, err
}
