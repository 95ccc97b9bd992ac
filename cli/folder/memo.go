package folder

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path/filepath"
	"sync"

	"kafsck/format/bundle"
	"kafsck/format/incidentdir"
	"kafsck/internal/outfile"
)

// remembered is a stored result. Checksum covers its key and Content, so that a damaged one is not believed.
type remembered struct {
	Checksum string          `json:"checksum"`
	Content  json.RawMessage `json:"content"`
}

func (r *remembered) sum(key string) string {
	return fmt.Sprintf("%x", sha256.Sum256(append([]byte(key), r.Content...)))
}

// memo is a bundle.Memo in the folder of checksums.
type memo struct {
	folder *Folder
	// onlyThisRun makes it neither read nor write files.
	onlyThisRun bool

	mu      sync.Mutex
	thisRun map[string]remembered
}

func (f *Folder) newMemo(onlyThisRun bool) *memo {
	return &memo{folder: f, onlyThisRun: onlyThisRun, thisRun: map[string]remembered{}}
}

// Memo returns where a command remembers results. It is nil for --close, and if r is nil.
func (r *Run) Memo() bundle.Memo {
	if r == nil || r.command.Closes {
		return nil
	}
	return r.newMemo(false)
}

func (m *memo) pathOf(kind, key string) string {
	return filepath.Join(m.folder.Path, incidentdir.Checksums, kind+"-"+key+".json")
}

// Load implements bundle.Memo.
func (m *memo) Load(kind, key string, into any) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	path := m.pathOf(kind, key)
	known, found := m.thisRun[path]
	if !found && !m.onlyThisRun {
		found = readDocument(path, &known) == nil
	}
	return found && known.Checksum == known.sum(key) && json.Unmarshal(known.Content, into) == nil
}

// Store implements bundle.Memo. It ignores failures, after which the next command only computes the result again.
func (m *memo) Store(kind, key string, value any) {
	content, err := json.Marshal(value)
	if err != nil {
		return
	}
	known := remembered{Content: content}
	known.Checksum = known.sum(key)
	m.mu.Lock()
	defer m.mu.Unlock()
	path := m.pathOf(kind, key)
	m.thisRun[path] = known
	if m.onlyThisRun || m.folder.Closed() {
		return
	}
	_ = outfile.Remove(path) // a damaged one
	_ = m.folder.remember(filepath.Base(path), known)
}
