package carve

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
)

// maxAssumptions bounds the sentences about one log.
const maxAssumptions = 8

// maxPlaces bounds the logs written under one name. The others get CarvedTopic.
const maxPlaces = 16

// CarvedTopic is the made-up topic for logs of an unknown partition.
const CarvedTopic = "carved"

// PlaceName returns the output directory that holds the log.
func (l *CarvedLog) PlaceName() string {
	return assemble.ResultName(l.Place)
}

// buildLogs turns each chain of runs into a CarvedLog.
func (c *imageScan) buildLogs() {
	heads := c.headsByOffset()
	lists.SortBy(heads, func(r *run) int { return r.index })
	chainOf := func(r *run) (chain []*run) {
		for ; r != nil; r = r.next {
			chain = append(chain, r)
		}
		return chain
	}
	result := c.Carving
	for _, r := range c.runs {
		if r.copyOf != nil {
			result.Again += r.batches
		}
	}
	c.sortEdges()
	rivals := make([]int, len(c.edges))
	for _, r := range heads {
		if chain := chainOf(r); !slices.ContainsFunc(chain, func(r *run) bool { return r.name != "" }) {
			fits, _ := c.fittingEdges(chain)
			for _, e := range fits {
				rivals[e]++
			}
		}
	}
	owner := make([]int, len(c.runs))
	result.Logs = make([]CarvedLog, 0, len(heads))
	for _, r := range heads {
		chain := chainOf(r)
		l := c.summarize(chain)
		c.nameLog(&l, chain, rivals)
		result.Logs = append(result.Logs, l)
	}
	c.rankByLeader()
	slices.SortStableFunc(result.Logs, func(a, b CarvedLog) int {
		return cmp.Or(cmp.Compare(b2i(a.Partition == ""), b2i(b.Partition == "")), cmp.Compare(a.Partition, b.Partition), compareRank(&a, &b), cmp.Compare(a.Pieces[0].Pos, b.Pieces[0].Pos))
	})
	used, named := map[string]bool{}, map[string]int{}
	for i := range result.Logs {
		l := &result.Logs[i]
		l.Number = i + 1
		if l.Partition != "" && !used[l.Partition] && isPartitionDir(l.Partition) {
			l.Dir = l.Partition
			used[l.Dir] = true
			named[l.Dir] = 1
		} else if l.Partition != "" && !strings.HasPrefix(l.Partition, logdir.MetadataTopic+"-") {
			l.Doubts = append(l.Doubts, "another log in this file has the same name; that log is either a diverged replica or a part that cannot be connected to this one")
			if n := named[l.Partition]; n > 0 && n < maxPlaces {
				l.Dir, l.Place = l.Partition, n
				named[l.Partition]++
			}
		}
		for _, p := range l.Pieces {
			owner[p.run.index] = l.Number
		}
	}
	n := 0
	for i := range result.Logs {
		for l := &result.Logs[i]; l.Dir == ""; n++ {
			if dir := fmt.Sprintf("%s-%d", CarvedTopic, n); !used[dir] {
				l.Dir, used[dir] = dir, true
			}
		}
	}
	for i := range result.Logs {
		c.noteConflicts(&result.Logs[i], owner)
	}
	for p := range lists.Pointers(result.Apart) {
		*p = pieceOf(p.run)
	}
}

// share returns the fraction of l's batches that known logs have. Without metadata, it is used to rank logs with the
// same name.
func (l *CarvedLog) share() float64 { return float64(l.Proved) / float64(max(l.Batches, 1)) }

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

func isPartitionDir(name string) bool {
	d, err := logdir.ParseDirName(name)
	// The metadata log is written under another name, since a broker must get the metadata from the quorum.
	return err == nil && d.State == logdir.Live && path.Base(name) == name && d.Topic != logdir.MetadataTopic
}

func pieceOf(r *run) CarvedPiece {
	return CarvedPiece{Pos: r.pos, Len: r.end - r.pos, From: r.from, To: r.to, Batches: r.batches, Outer: r.outer, Embedded: r.embedded, Lone: r.lone, Loose: r.loose, Amid: r.nested, Snapshot: r.snapshot, run: r}
}

// summarize combines a chain of runs into a CarvedLog.
func (c *imageScan) summarize(chain []*run) CarvedLog {
	l := CarvedLog{From: chain[0].from, To: lists.Last(chain).to, Magic: [2]int8{chain[0].magic[0], lists.Last(chain).magic[1]}, First: -1, Last: -1,
		Holes: []CarvedGap{}, Assumed: []string{}, Doubts: []string{}, Epochs: epoch.Cache{}}
	var codecs uint8
	more := 0
	var cut int64
	for i, r := range chain {
		l.Batches += r.batches
		l.Records += r.records
		l.Bytes += r.end - r.pos
		l.Cleaned += r.gaps
		l.Again += r.repeats
		l.Transactions = l.Transactions || r.transactions
		codecs |= r.codecs
		for _, e := range r.epochs {
			if e.Epoch > l.Epochs.Latest() {
				l.Epochs = append(l.Epochs, epoch.Entry{Epoch: e.Epoch, StartOffset: max(e.StartOffset, r.from)})
			}
		}
		if r.first >= 0 && l.First < 0 {
			l.First = r.first
		}
		l.Last = max(l.Last, r.latest)
		if r.outer >= 0 {
			cut += r.batches
		}
		l.Pieces = append(l.Pieces, pieceOf(r))
		if i == 0 {
			continue
		}
		if p := chain[i-1]; r.from > p.to {
			g := CarvedGap{From: p.to, To: r.from, Damaged: -1}
			if r.over != nil && r.before == p {
				g.Damaged, g.Length = r.over.pos, r.over.length
			}
			l.Holes = append(l.Holes, g)
		}
		if r.before == chain[i-1] && r.over == nil {
			continue // split only because of its size
		}
		if len(l.Assumed) < maxAssumptions {
			l.Assumed = append(l.Assumed, r.why)
		} else {
			more++
		}
	}
	if more > 0 {
		l.Assumed = append(l.Assumed, "and so on for "+words.Quantity(more, "piece")+" more")
	}
	if cut > 0 {
		l.Doubts = append(l.Doubts, words.Count(cut, "batch is", "batches are")+" inside the claimed length of a damaged batch, but that length could not be confirmed")
	}
	for k := batch.None; k <= batch.Zstd; k++ {
		if codecs&(1<<k) != 0 {
			l.Codecs = append(l.Codecs, k.String())
		}
	}
	return l
}

// noteConflicts names the logs that share some batches with l but differ at other offsets.
func (c *imageScan) noteConflicts(l *CarvedLog, owner []int) {
	seen := map[int]bool{}
	for _, p := range l.Pieces {
		for o := range c.conflicts[p.run] {
			if n := owner[original(o).index]; n > 0 && n != l.Number {
				seen[n] = true
			}
		}
	}
	if with := lists.SortedKeys(seen); len(with) > 0 {
		l.Doubts = append(l.Doubts, "it shares some batches with "+words.Plural(len(with), "log ", "logs ")+words.Some(words.Each(with), 4)+" but differs elsewhere, so it diverged or was compacted at another time")
	}
}
