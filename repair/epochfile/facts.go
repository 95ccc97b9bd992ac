package epochfile

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/replica/logread"
)

// facts are what one copy says about its own leader epochs.
type facts struct {
	*logread.Reader
	copy    *model.Copy
	log     *replica.Log
	lineage epoch.Lineage // batches in file order, ascending offsets; suspect epochs corrected
	// start is the log start offset that a broker uses, and startSource its origin. It may lie below the first
	// segment, if the offsets between are in remote storage or deleted.
	start       int64
	startSource string
	end         int64 // log end offset, exclusive
	// line is the valid value in log-start-offset-checkpoint, or 0. Kafka truncates the epoch cache there on loading.
	line int64
	// invalidStart describes an ignored value in log-start-offset-checkpoint and its effect on Kafka, or is "".
	invalidStart string

	file        *checkpoint.EpochFile // nil if absent
	useFile     bool                  // there is a file that Kafka accepts, and it may be used
	mayUse      bool                  // the options allow using the file
	unconfirmed []string              // a sentence for each epoch that only one batch supports
	fromFile    epoch.Cache           // if useFile: the file as Kafka loads it, cut at line (if below the log end) but not at the log end
}

const firstSegment = "base offset of the first segment"

// FileDenied reports whether kafsck has no permission to read a copy or its leader-epoch-checkpoint.
func FileDenied(c *model.Copy) bool {
	if c.Err != nil {
		return errors.Is(c.Err, fs.ErrPermission)
	}
	f := c.Log.Partition.EpochsFile
	return f != nil && errors.Is(f.Err, fs.ErrPermission)
}

func newFacts(read *logread.Reader, p *model.Partition, c *model.Copy, useFile bool) *facts {
	if c.Err != nil {
		read.Check(fmt.Errorf("%s: %w", c.Dir, c.Err))
		return nil
	}
	l := c.Log
	f := &facts{Reader: read, copy: c, log: l, lineage: l.Lineage, end: l.LogEndOffset, file: l.Partition.Epochs, mayUse: useFile, startSource: firstSegment}
	file := f.file
	if file == nil && l.Partition.EpochsFile != nil {
		read.Check(fmt.Errorf("%s: %w", l.Partition.EpochsFile.Path, l.Partition.EpochsFile.Err))
		return nil
	}
	if len(l.Segments) > 0 {
		f.start = l.Segments[0].BaseOffset
	}
	x := c.Extent()
	if v, ok := l.Partition.LogStartLine().Loaded(); ok && c.State.Served() {
		f.applyLogStart(v, x.Line.IsProved())
	}
	// An entry below the first segment would claim that segments have been removed by hand.
	if !x.Remote.IsPossible() && f.start < x.Local {
		f.start = x.Local
		f.startSource = firstSegment
	}
	f.useFile = useFile && file != nil && file.Malformed == nil
	if f.useFile {
		f.fromFile = epoch.Load(file.Entries)
		if f.line < f.end {
			f.fromFile = f.fromFile.TruncateFromStart(f.line)
		}
	}
	findUnconfirmedEpochs(p, f)
	f.applyDeletion(x)
	return f
}

// applyLogStart sets the log start from log-start-offset-checkpoint, unless the value is impossible.
func (f *facts) applyLogStart(v int64, isProved bool) {
	switch {
	case len(f.log.Segments) == 0 && v >= 0:
		f.end = v // LogLoader makes an empty segment there
	case v < 0:
		f.invalidStart = fmt.Sprintf("log-start-offset-checkpoint has the invalid offset %d; like Kafka, the new file uses the first segment's offset, %d", v, f.start)
		return
	case !isProved:
		f.invalidStart = fmt.Sprintf("log-start-offset-checkpoint says %d, but the log ends at offset %d. Correct that line before the broker starts. "+
			"Otherwise Kafka deletes every segment, empties the epoch file and begins an empty log at %d. "+
			"The entries and the verdict shown here assume that the log starts at its first segment, offset %d", v, f.end, v, f.start)
		return
	}
	f.line, f.start, f.startSource = v, v, "log-start-offset-checkpoint"
}

// cutOffset returns the offset at which the first entry starts. For an empty log it returns -1, and the entry keeps its
// true start. This is because LogLoader.load first drops the entries at the log end, and only then moves the first one
// up to the log start.
func (f *facts) cutOffset() int64 {
	if f.start < f.end {
		return f.start
	}
	return -1
}

// endsAtStart reports whether the old file is what a running broker writes when all records are deleted: one entry at
// the log end, with the latest epoch. The next load drops that entry, which is normal.
func (f *facts) endsAtStart() bool {
	if f.start != f.end || f.file == nil || f.file.Malformed != nil {
		return false
	}
	c := epoch.Load(f.file.Entries)
	return len(c) == 1 && c[0].StartOffset == f.end && c[0].Epoch >= f.lineage.Rebuild().TruncateFromEnd(f.end).Latest()
}

// applyDeletion moves the start to a deletion that only the old file or another replica records, if that is proved.
func (f *facts) applyDeletion(x extent.Extent) {
	// The repaired log-start-offset-checkpoint gets this start. Beside an earlier first entry, it would look outdated.
	hasLostBoth := x.IsLineLost && len(f.log.Checkpoint) == 0
	if hasLostBoth && x.Latest.IsProved() && !x.HasRemotePart() {
		f.start = max(f.start, x.Latest.Offset)
		f.startSource = "the log start of another replica"
	}
	if len(f.fromFile) == 0 || x.Effect == extent.Readable {
		return
	}
	first := f.fromFile[0]
	if first.StartOffset <= f.start || first.StartOffset > x.EpochsFrom() {
		return
	}
	if cut := f.lineage.Rebuild().TruncateFromStart(first.StartOffset); len(cut) == 0 || cut[0] != first {
		return
	}
	if x.Latest.IsProved() {
		f.start = first.StartOffset
		f.startSource = "the old file, which a deletion of records has cut there"
	}
}

// load returns the epoch cache that Kafka holds after loading these entries with this log. LogLoader.load truncates it
// at the log end, then at the checkpointed log start, if that is valid. The clean shutdown marker makes no difference,
// because recovery only adds epochs above the newest.
func (f *facts) load(entries []epoch.Entry) epoch.Cache {
	return epoch.Load(entries).TruncateFromEnd(f.end).TruncateFromStart(f.line)
}

func (f *facts) oldFile() OldFile {
	p := f.log.Partition
	file := f.file
	if file == nil {
		name := "leader-epoch-checkpoint"
		if p.Dir != "" && p.Dir != "." {
			name = p.Dir + "/" + name
		}
		return OldFile{Absent: true, Path: name}
	}
	o := OldFile{Path: p.EpochsFile.Path, Written: file.Entries, Malformed: file.Malformed}
	if o.Malformed == nil {
		o.Loaded = f.load(file.Entries)
	}
	return o
}

// contains reports whether the old file has exactly this line.
func (f *facts) contains(e epoch.Entry) bool {
	return f.file != nil && slices.Contains(f.file.Entries, e)
}

// batchGap is a range of offsets [from, to) in which a log has no batch. Only there can a checkpoint know more than
// the headers.
type batchGap struct {
	from, to int64
	below    int32 // highest epoch of the batches before the gap; -1 if there are none
	above    int32 // epoch of the next batch; MaxInt32 at the end of the log
}

// gapAt returns the gap at an offset. If a batch has that offset, the gap is empty and below is that batch's epoch.
func (f *facts) gapAt(offset int64) batchGap {
	before, rest, below := f.log.Epochs().Split(offset)
	from := int64(math.MinInt64)
	if len(before) > 0 {
		from = lists.Last(before).To
	}
	switch {
	case len(rest) == 0:
		return batchGap{from, f.end, below, math.MaxInt32}
	case offset >= rest[0].From:
		return batchGap{offset, offset, rest[0].Epoch, rest[0].Epoch}
	}
	return batchGap{from, rest[0].From, below, rest[0].Epoch}
}

// contradiction explains why the batches rule out an entry that no batch confirms. It returns "" if they allow the
// entry.
func (f *facts) contradiction(e epoch.Entry) string {
	switch g := f.gapAt(e.StartOffset); {
	case g.above < 0:
		return fmt.Sprintf("the batches from offset %d on have an old format without epochs", g.to)
	case g.from == g.to && g.above == g.below:
		return fmt.Sprintf("the batch at offset %d has epoch %d", e.StartOffset, g.below)
	case e.Epoch <= g.below:
		return fmt.Sprintf("the batches before offset %d already have epoch %d", e.StartOffset, g.below)
	case e.Epoch > g.above:
		return fmt.Sprintf("the next batch, at offset %d, has epoch %d", g.to, g.above)
	}
	return ""
}

// findUnconfirmedEpochs notes the epochs that only one header field supports. Package incident has already
// corrected those that are contradicted; the rest are used.
func findUnconfirmedEpochs(p *model.Partition, f *facts) {
	for r := range lists.Pointers(f.log.ShortRuns) {
		if r.Batches > 1 || f.fromFile.Has(r.Epoch) || confirmed(p, f, r) {
			continue
		}
		f.unconfirmed = append(f.unconfirmed, fmt.Sprintf("epoch %d occurs in only one batch (%s) and nowhere else, so it could be a flipped bit",
			r.Epoch, words.Offsets(r.Base, r.Last+1)))
	}
}

// confirmed reports whether the metadata or another replica know an epoch.
func confirmed(p *model.Partition, f *facts, r *replica.Run) bool {
	if c := NewestLeadership(p); c != nil && !c.Uncertain && r.Epoch <= c.LeaderEpoch {
		return true
	}
	return slices.ContainsFunc(siblings(p, f.copy), func(o *model.Copy) bool {
		return o.Readable() && (o.Log.Epochs().Has(r.Epoch) || o.Log.Credible().Has(r.Epoch))
	})
}
