package dumpcompat

import (
	"encoding/binary"
	"path/filepath"

	"kafsck/batch"
	"kafsck/format/checkpoint"
	"kafsck/format/internaltopic"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// gapFinder finds what kafka-dump-log reports as "Non-consecutive offsets": records whose offset is
// not one more than that of the previous record. The tool expects the first record of a file to
// have offset 0. gapFinder also looks for signs of compaction, which leaves such gaps.
type gapFinder struct {
	path string
	last int64 // offset of the last record, -1 before the first
	any  bool

	end     int64 // the offset after the previous batch or legacy message
	start   int64 // base offset of the current batch
	pending int64 // the offset after the current batch
	known   bool  // start and pending are known
	within  bool  // a record of this batch was read
	cleaned bool  // some batch has fewer records than when it was written
	pairs   pairList
}

// These are the causes of a reported gap.
const (
	gapReal    = iota // nothing explains it
	gapFirst          // the first record of the file
	gapCleaned        // within one batch, or between two batches whose offset ranges are adjacent
	gapHole           // between two batches whose offset ranges are not adjacent
)

// batch begins a batch of magic 2.
func (g *gapFinder) batch(h *batch.Header) {
	g.start, g.known, g.within = h.BaseOffset, true, false
	g.cleaned = g.cleaned || int64(h.RecordCount) < int64(h.LastOffsetDelta)+1 || h.Attributes.DeleteHorizon()
	g.pending = h.NextOffset()
}

// emptied takes a batch that compaction reduced to its header.
func (g *gapFinder) emptied(h *batch.Header) {
	g.cleaned = true
	if g.end == h.BaseOffset {
		g.end = h.NextOffset()
	}
}

// message begins a message of magic 0 or 1.
func (g *gapFinder) message() { g.known, g.within = false, false }

// record takes the offset of the next record.
func (g *gapFinder) record(offset int64) {
	if offset != g.last+1 {
		why := gapHole
		switch {
		case !g.any && offset >= 0:
			why = gapFirst
		case offset <= g.last:
			why = gapReal
		case g.within, g.known && g.end == g.start:
			why = gapCleaned
			g.cleaned = true
		}
		g.pairs.add(g.last, offset, byte(why))
	}
	g.last, g.any, g.within = offset, true, true
	g.end = offset + 1
	if g.known {
		g.end = g.pending
	}
}

// run takes the offsets of a series of consecutive records.
func (g *gapFinder) run(r offsetRun) {
	g.record(r.first)
	g.last = r.last
	if !g.known {
		g.end = r.last + 1
	}
}

// report adds the gaps that were found to a reportSet, with an explanation for each harmless one.
func (g *gapFinder) report(to *reportSet) {
	if g.pairs.n == 0 {
		return
	}
	to.add(absolute(g.path), &g.pairs, func(why byte) string {
		switch why {
		case gapFirst:
			return "nothing comes before the first record of a segment"
		case gapCleaned:
			return "the log was compacted, newer records superseded those in between"
		case gapHole:
			if g.cleaned {
				return "the log was compacted (there are batches with fewer records than they had), which also removed whole batches"
			}
			if by := compactedBy(g.path); by != "" {
				return "the log is compacted: " + by
			}
		}
		return ""
	})
}

// compactedBy looks for evidence outside the log file that its topic is compacted. It returns a
// description of the evidence, or "".
func compactedBy(path string) string {
	abs, err := filepath.Abs(path)
	if err != nil {
		return ""
	}
	dir := filepath.Dir(abs)
	name, err := logdir.ParseDirName(filepath.Base(dir))
	if err != nil {
		return ""
	}
	if t, ok := internaltopic.TopicOf(name.Topic); ok && t != internaltopic.RemoteLogMetadata {
		return name.Topic + " always is"
	}
	fsys, err := rofs.Dir(filepath.Dir(dir))
	if err != nil {
		return ""
	}
	defer rofs.Close(fsys)
	b, err := rofs.ReadFile(fsys, "cleaner-offset-checkpoint", 32<<20)
	if err != nil {
		return ""
	}
	if _, ok := checkpoint.ParseOffsets(b).Lookup(name.Topic, name.Partition); ok {
		return "cleaner-offset-checkpoint has a line for it"
	}
	return ""
}

// pairList stores reports compactly and in order, each as two numbers and a reason.
type pairList struct {
	n        int
	buf      []byte
	last     int64
	unsorted bool
	dropped  int // reports that were dropped because buf was full
}

// maxPairs bounds pairList.buf, in bytes: about ten million reports. Kafka itself runs out of memory earlier.
const maxPairs = 48 << 20

func (p *pairList) add(a, b int64, why byte) {
	if len(p.buf) > maxPairs {
		p.dropped++
		return
	}
	if p.n > 0 && a <= p.last {
		p.unsorted = true
	}
	p.buf = binary.AppendVarint(p.buf, a-p.last)
	p.buf = binary.AppendVarint(p.buf, b-a)
	p.buf = append(p.buf, why)
	p.last = a
	p.n++
}

// each calls yield for every pair, in the order in which they were added.
func (p *pairList) each(yield func(a, b int64, why byte)) {
	var last int64
	for buf := p.buf; len(buf) > 0; {
		d, n := binary.Varint(buf)
		e, m := binary.Varint(buf[n:])
		last += d
		yield(last, last+e, buf[n+m])
		buf = buf[n+m+1:]
	}
}
