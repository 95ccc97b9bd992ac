package dump

import (
	"context"

	"kafsck/export"
	"kafsck/internal/base/lists"
	"kafsck/internal/logs/records"
	"kafsck/internal/search"
	"kafsck/logdir"
	"kafsck/segment"
)

// LostRecords identifies the records of export --lost in every copy that has them. Its keys are the names of partitions.
type LostRecords map[string]*lostOfPartition

type lostOfPartition struct {
	offsets search.Range
	batches map[batchID]search.Range
}

// batchID tells apart the batches that different leaders wrote at one offset.
type batchID struct {
	offset int64
	epoch  int32
	crc    uint32
}

func idOfBatch(f *segment.Frame) batchID {
	if f.Kind == segment.Legacy {
		return batchID{f.Legacy.Offset, -1, f.Legacy.CRC}
	}
	return batchID{f.Batch.BaseOffset, f.Batch.PartitionLeaderEpoch, f.Batch.CRC}
}

func including(r search.Range, offset int64) search.Range {
	if !r.Given {
		return between(offset, offset).Range
	}
	return between(min(r.First, offset), max(r.Last, offset)).Range
}

// Add adds an exported record.
func (l LostRecords) Add(r *export.Record) {
	p := l[r.Partition]
	if p == nil {
		p = &lostOfPartition{batches: map[batchID]search.Range{}}
		l[r.Partition] = p
	}
	id := idOfBatch(r.Origin.Frame)
	p.offsets = including(p.offsets, r.Offset)
	p.batches[id] = including(p.batches[id], r.Offset)
}

func (l LostRecords) has(partition string, r *records.Record) bool {
	offsets := l[partition].batches[idOfBatch(r.Frame)]
	return offsets.Given && offsets.Contains(r.Offset) && r.Frame.Damage == nil
}

// mayBeIn reports whether a file has offsets of lost records.
func (l LostRecords) mayBeIn(f LogFile) bool {
	p := l[f.At.Partition]
	if p == nil || f.BaseOffset > p.offsets.Last {
		return false
	}
	return f.NextBaseOffset < 0 || f.NextBaseOffset > p.offsets.First
}

// dumpLost decodes the lost records wherever grep would look for them.
func (d *Dumper) dumpLost(ctx context.Context, in *Inputs, args []string) {
	files, notes := in.SearchedLogs(ctx, args, d.schemas)
	d.out.Notes(notes)
	d.skippedFiles = true
	type logID struct {
		dir    *logdir.Partition
		suffix logdir.Suffix
	}
	var copies lists.Groups[logID, LogFile]
	for _, f := range files {
		copies.Add(logID{f.Dir, f.Content.Suffix}, f)
	}
	for _, list := range copies.All {
		var targets []*target
		for _, f := range list {
			targets = append(targets, f.target)
		}
		d.listing = list[0].listing
		d.dumpFiles(ctx, targets)
	}
	d.writeValues(ctx)
}
