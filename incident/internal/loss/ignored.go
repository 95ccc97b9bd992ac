package loss

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"kafsck/incident/internal/topics"
	"kafsck/logdir"
)

// IgnoredEvidence collects implausible group commits, and truncations that happened after the copy.
type IgnoredEvidence struct {
	mu      sync.Mutex
	byFile  map[string]*laterTruncations
	commits map[ignoredCommitKey]*ignoredCommits
}

type ignoredCommitKey struct{ partition, why string }

type ignoredCommits struct {
	count int
	first string // sentence about the one with the highest offset
	top   int64
	paths string
}

// addCommit remembers a commit that is not taken for what a group had read.
func (n *IgnoredEvidence) addCommit(c *topics.Commit, why string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.commits == nil {
		n.commits = map[ignoredCommitKey]*ignoredCommits{}
	}
	k := ignoredCommitKey{fmt.Sprintf("%s-%d", c.Topic, c.Partition), why}
	d := n.commits[k]
	if d == nil {
		d = &ignoredCommits{top: -1}
		n.commits[k] = d
	}
	d.count++
	if c.Offset > d.top {
		d.top, d.paths = c.Offset, c.File
		d.first = fmt.Sprintf("group %q committed offset %d of %s", c.Group, c.Offset, k.partition)
	}
}

type laterTruncations struct {
	count   int
	firstMs int64 // the writer's clock, -1 none
}

func (n *IgnoredEvidence) add(t *truncation) {
	n.mu.Lock()
	defer n.mu.Unlock()
	last := &t.lines[len(t.lines)-1]
	if n.byFile == nil {
		n.byFile = map[string]*laterTruncations{}
	}
	f := n.byFile[last.File]
	if f == nil {
		f = &laterTruncations{firstMs: -1}
		n.byFile[last.File] = f
	}
	f.count++
	if last.TimeMs >= 0 && (f.firstMs < 0 || last.TimeMs < f.firstMs) {
		f.firstMs = last.TimeMs
	}
}

// Notes describes the ignored evidence. It is complete once all partitions are judged.
func (n *IgnoredEvidence) Notes() []logdir.Note {
	n.mu.Lock()
	defer n.mu.Unlock()
	var out []logdir.Note
	for _, name := range slices.Sorted(maps.Keys(n.byFile)) {
		f := n.byFile[name]
		what, when := "truncations", ""
		if f.count == 1 {
			what = "truncation"
		}
		if f.firstMs >= 0 {
			when = ", from " + time.UnixMilli(f.firstMs).UTC().Format("2006-01-02 15:04:05.000Z") + " on by its own clock"
		}
		out = append(out, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{name},
			Text: fmt.Sprintf("server log %q tells of %d %s after these directories were copied%s: what was cut off then is not counted here", name, f.count, what, when)})
	}
	keys := slices.SortedFunc(maps.Keys(n.commits), func(a, b ignoredCommitKey) int {
		return cmp.Or(cmp.Compare(a.partition, b.partition), cmp.Compare(a.why, b.why))
	})
	for _, k := range keys {
		d := n.commits[k]
		more := ""
		if d.count > 1 {
			more = fmt.Sprintf(" (the highest of %d such commits)", d.count)
		}
		out = append(out, logdir.Note{Kind: logdir.NoteGroupCommit, Paths: []string{d.paths}, Text: d.first + more + ": " + k.why})
	}
	return out
}
