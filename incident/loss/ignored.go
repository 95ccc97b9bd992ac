package loss

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// IgnoredEvidence collects implausible group commits, and truncations that happened after the copy or before
// the metadata begin.
type IgnoredEvidence struct {
	mu       sync.Mutex
	byFile   map[string]laterTruncations
	commits  map[ignoredCommitKey]ignoredCommits
	unjudged int
}

// SavedEvidence is IgnoredEvidence as plain data.
type SavedEvidence struct {
	ByFile   map[string]laterTruncations
	Commits  map[ignoredCommitKey]ignoredCommits
	Unjudged int
}

type ignoredCommitKey struct{ Partition, Why string }

type ignoredCommits struct {
	Count int
	First string // sentence about the one with the highest offset
	Top   int64
	Path  string
}

type laterTruncations struct {
	Count   int
	FirstMs int64 // by the clock of the broker that logged it; -1 if unknown
}

// addCommit records a commit that is ignored as evidence, so that a note can name it.
func (n *IgnoredEvidence) addCommit(c *topics.Commit, why string) {
	k := ignoredCommitKey{fmt.Sprintf("%s-%d", c.Topic, c.Partition), why}
	n.addCommits(k, ignoredCommits{1, fmt.Sprintf("group %q committed offset %d of %s", c.Group, c.Offset, k.Partition), c.Offset, c.File})
}

func (n *IgnoredEvidence) addCommits(k ignoredCommitKey, x ignoredCommits) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.commits == nil {
		n.commits = map[ignoredCommitKey]ignoredCommits{}
	}
	old, known := n.commits[k]
	if known && old.Top >= x.Top {
		x, old = old, x
	}
	x.Count += old.Count
	n.commits[k] = x
}

func (n *IgnoredEvidence) add(t *truncation) {
	last := lists.LastOrNil(t.lines)
	n.addTruncations(last.File, laterTruncations{1, last.TimeMs})
}

func (n *IgnoredEvidence) addTruncations(file string, x laterTruncations) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byFile == nil {
		n.byFile = map[string]laterTruncations{}
	}
	old, known := n.byFile[file]
	oldIsDated := known && old.FirstMs >= 0
	if oldIsDated && (x.FirstMs < 0 || old.FirstMs < x.FirstMs) {
		x.FirstMs = old.FirstMs
	}
	x.Count += old.Count
	n.byFile[file] = x
}

// addUnjudged counts truncations whose elections the metadata no longer have.
func (n *IgnoredEvidence) addUnjudged(count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unjudged += count
}

// Save returns a copy of the evidence.
func (n *IgnoredEvidence) Save() SavedEvidence {
	n.mu.Lock()
	defer n.mu.Unlock()
	return SavedEvidence{maps.Clone(n.byFile), maps.Clone(n.commits), n.unjudged}
}

// Restore adds saved evidence.
func (n *IgnoredEvidence) Restore(saved SavedEvidence) {
	n.addUnjudged(saved.Unjudged)
	for file, x := range saved.ByFile {
		n.addTruncations(file, x)
	}
	for k, x := range saved.Commits {
		n.addCommits(k, x)
	}
}

// Notes describes the ignored evidence. It is complete once all partitions are judged.
func (n *IgnoredEvidence) Notes() (out []logdir.Note) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range lists.SortedKeys(n.byFile) {
		f := n.byFile[name]
		what, when := "truncations", ""
		if f.Count == 1 {
			what = "truncation"
		}
		if f.FirstMs >= 0 {
			when = ", from " + time.UnixMilli(f.FirstMs).UTC().Format("2006-01-02 15:04:05.000Z") + " on, by the broker's clock"
		}
		out = append(out, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{name},
			Text: fmt.Sprintf("server log %q reports %d %s after these directories were copied%s; records removed then are not counted", name, f.Count, what, when)})
	}
	if n.unjudged > 0 {
		out = append(out, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: "the server logs have " + words.Quantity(n.unjudged, "truncation") +
			" from before the metadata begin, none below a high watermark; it is not known whether those elections were clean"})
	}
	keys := slices.SortedFunc(maps.Keys(n.commits), func(a, b ignoredCommitKey) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Why, b.Why))
	})
	for _, k := range keys {
		d := n.commits[k]
		more := ""
		if d.Count > 1 {
			more = fmt.Sprintf(" (the highest of %d such commits)", d.Count)
		}
		out = append(out, logdir.Note{Kind: logdir.NoteGroupCommit, Paths: []string{d.Path}, Text: d.First + more + ": " + k.Why})
	}
	return out
}
