package dump

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"iter"
	"math"
	"path"
	"slices"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/report/dumptext"
	"kafsck/segment"
)

// This file reads the copies of a log side by side for --format value, which has nothing to tell them apart.

// valueLog is a partition, or a file whose offsets are not those of a partition.
type valueLog struct {
	topicID string // "" if no copy has one
	copies  []*valueCopy
}

// valueCopy is the segments of a log that have the same directory and suffix.
type valueCopy struct {
	dir     string
	suffix  logdir.Suffix
	listing *logdir.Case
	// runs are the files of each call of dumpFiles, since --first and --last count in each.
	runs  [][]*target
	names map[string]bool
}

// valueLogs are the logs that wait to be written, in the order in which they were found.
type valueLogs struct {
	list   []*valueLog
	byName map[string][]*valueLog // a topic that was created again has several
	// keepsEarlierApart is for --last, since the end of a broker's earlier copy does not continue its current log.
	keepsEarlierApart bool
}

// add adds the files of a directory, or one that was named by itself.
func (logs *valueLogs) add(targets []*target, listing *logdir.Case) {
	begun := map[*valueCopy]bool{}
	for _, t := range targets {
		c := logs.logOf(t).copyOf(t, listing)
		if !begun[c] {
			begun[c] = true
			c.runs = append(c.runs, nil)
		}
		last := len(c.runs) - 1
		c.runs[last] = append(c.runs[last], t)
		c.names[t.file.Name] = true
	}
}

func (logs *valueLogs) logOf(t *target) *valueLog {
	name := t.owner.partition
	if name == "" {
		name = t.path
	} else if t.file.Kind != logdir.KindLog { // such as a snapshot of the metadata
		name += "/" + t.file.Name
	}
	if logs.keepsEarlierApart && t.owner.dir != nil && t.owner.dir.LogDir.Broker.IsEarlier {
		name += "/earlier"
	}
	id := t.owner.topicID
	l, found := lists.Find(logs.byName[name], func(l *valueLog) bool { return l.topicID == id || l.topicID == "" || id == "" })
	if !found {
		l = new(valueLog)
		if logs.byName == nil {
			logs.byName = map[string][]*valueLog{}
		}
		logs.byName[name] = append(logs.byName[name], l)
		logs.list = append(logs.list, l)
	}
	l.topicID = cmp.Or(l.topicID, id)
	return l
}

func (l *valueLog) copyOf(t *target, listing *logdir.Case) *valueCopy {
	dir := path.Dir(t.path)
	if t.owner.dir != nil {
		dir = cmp.Or(t.owner.dir.HostPath, dir) // Different arguments can be shown with the same path.
	}
	for _, c := range l.copies {
		isSamePlace := c.dir == dir && c.suffix == t.file.Suffix && c.listing == listing
		if isSamePlace && !c.names[t.file.Name] {
			return c
		}
	}
	c := &valueCopy{dir: dir, suffix: t.file.Suffix, listing: listing, names: map[string]bool{}}
	l.copies = append(l.copies, c)
	return c
}

// valueHit is a record of one copy, as dump would show it.
type valueHit = search.Hit[*dumptext.DumpRecord]

// copyOutput hands the records of one copy to the merge.
type copyOutput struct {
	*valueOutput
	file *dumptext.DumpFile
	hit  valueHit
	// highestOrder limits the order of the records in the current batch.
	highestOrder int64
	yield        func(*valueHit) bool
}

func (c *copyOutput) File(f *dumptext.DumpFile) { c.file = f }

func (c *copyOutput) Record(r *dumptext.DumpRecord) {
	*c.hit.Record = segment.Record{Record: *r.Record, Frame: r.Frame, Legacy: r.Legacy}
	c.hit.Order = min(r.Offset, c.highestOrder)
	c.hit.In = r
	c.yield(&c.hit) // The merge reads every copy to its end.
}

func (c *copyOutput) Undecoded(why string, _ bool) {
	c.app.Complain("%s: the values of a batch are missing: %s", c.file.Path, why)
}

// beginFrame looks at the next header if a batch begins above the expected offset, because no CRC covers a base offset.
func (c *copyOutput) beginFrame(file io.ReaderAt, f *segment.Frame, expected int64) {
	c.highestOrder = math.MaxInt64
	if f.Kind != segment.Batch || f.Batch.BaseOffset <= expected {
		return
	}
	var head [batch.LogOverhead]byte
	if _, err := file.ReadAt(head[:], f.End()); err != nil {
		return // The scanner reports a failed read.
	}
	if next := int64(binary.BigEndian.Uint64(head[:])); next > max(expected, 0) {
		c.highestOrder = next - 1
	}
}

// writeValues writes the values of the logs that dumpFiles has gathered. The n-th reader takes the n-th copy of every log.
func (d *Dumper) writeValues(ctx context.Context) {
	logs := d.valueLogs.list
	d.valueLogs = valueLogs{}
	most := 0
	for _, l := range logs {
		most = max(most, len(l.copies))
	}
	readers := make([]*Dumper, most)
	for i := range readers {
		r := &Dumper{App: d.App, Options: d.Options, totals: d.totals, schemas: d.schemas, where: d.where, search: d.search}
		r.copy = &copyOutput{valueOutput: d.values, hit: valueHit{Record: new(segment.Record)}}
		r.out = r.copy
		if d.search != nil {
			r.reader = d.search.Reader(ctx, most)
			defer r.reader.Close()
		}
		defer r.closeMarker()
		readers[i] = r
	}
	for _, l := range logs {
		d.writeLog(ctx, l, readers)
	}
}

// writeLog writes each record of a log once. --first and --last count the offsets of all its copies together, so that a
// copy that lags adds no older records.
func (d *Dumper) writeLog(ctx context.Context, l *valueLog, readers []*Dumper) {
	countsOnce := !slices.ContainsFunc(l.copies, func(c *valueCopy) bool { return len(c.runs) > 1 })
	// The last records begin at from. One of a later epoch below that is no older, but from another branch of the log.
	from := int64(math.MinInt64)
	var fromEpoch int32
	var copies []iter.Seq[*valueHit]
	for i, c := range l.copies {
		r := readers[i]
		copies = append(copies, func(yield func(*valueHit) bool) {
			r.copy.yield = func(h *valueHit) bool {
				// The merge takes the first record of every copy before it yields one.
				beginsLast := countsOnce && r.window.isFilled && r.window.taken == 1
				if beginsLast && h.Order > from {
					from = h.Order
					fromEpoch = h.Frame.Batch.PartitionLeaderEpoch
				}
				return yield(h)
			}
			r.listing = c.listing
			for _, targets := range c.runs {
				r.dumpFiles(ctx, targets)
			}
		})
	}
	var offsets, previous int64
	for same := range search.Merge(copies) {
		first := same[0]
		isRepeated := offsets > 0 && first.Offset == previous
		if !isRepeated {
			offsets++
		}
		previous = first.Offset
		isAfterFirst := countsOnce && d.First > 0 && offsets > int64(d.First)
		isBeforeLast := first.Order < from && first.Frame.Batch.PartitionLeaderEpoch <= fromEpoch
		if !isBeforeLast && !isAfterFirst {
			d.values.add(same, isRepeated)
		}
	}
}
