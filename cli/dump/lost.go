package dump

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/records/export"
	"kafsck/records/search"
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

func (l LostRecords) has(partition string, r *segment.Record) bool {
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
	type replicaID struct {
		broker             model.BrokerRef
		partition, topicID string
		dir                *logdir.Partition // only if the broker is unknown
	}
	var replicas lists.Groups[replicaID, LogFile]
	for _, f := range files {
		id := replicaID{partition: f.At.Partition, topicID: f.At.TopicID, dir: f.Dir}
		if b := f.Heading.Broker; b != nil && b.Known {
			id.broker = *b
			id.dir = nil
		}
		replicas.Add(id, f)
	}
	for _, list := range replicas.All {
		d.dumpLostOfReplica(ctx, list)
	}
	d.writeValues(ctx)
}

// fileRun is the files of a directory that have one suffix, and so do not overlap.
type fileRun struct {
	dir    *logdir.Partition
	suffix logdir.Suffix
}

// lostOwners says which files show each lost batch of a replica. Several may have it, such as a directory and its bundle.
type lostOwners map[batchID]fileRun

// restrict lets a file show only the batches that no other run of files has shown. owners may be nil.
func (owners lostOwners) restrict(f *LogFile) {
	if owners == nil {
		return
	}
	isLost := f.Accepts
	run := fileRun{f.Dir, f.Content.Suffix}
	f.Accepts = func(r *segment.Record) bool {
		if !isLost(r) {
			return false
		}
		id := idOfBatch(r.Frame)
		if _, isTaken := owners[id]; !isTaken {
			owners[id] = run
		}
		return owners[id] == run
	}
}

// dumpLostOfReplica decodes the files that one broker has of a partition, in any evidence. Their runs can overlap, so they
// are read apart, but --first and --last count their records together.
func (d *Dumper) dumpLostOfReplica(ctx context.Context, files []LogFile) {
	d.lostOwners = lostOwners{}
	var byRun lists.Groups[fileRun, *target]
	for _, f := range files {
		f.target.listing = f.listing
		byRun.Add(fileRun{f.Dir, f.Content.Suffix}, f.target)
	}
	var runs [][]*target
	for _, targets := range byRun.All {
		runs = append(runs, targets)
	}
	if d.Limit() == 0 || len(runs) == 1 || d.values != nil { // writeValues merges the runs itself
		for _, targets := range runs {
			d.dumpFiles(ctx, targets)
		}
		return
	}
	for i, share := range d.sharesOfLimit(ctx, runs) {
		if share > 0 {
			d.dumpWindow(ctx, runs[i], share)
		}
	}
}

// sharesOfLimit counts for each run of files how many of the offsets that --first or --last select it has.
func (d *Dumper) sharesOfLimit(ctx context.Context, runs [][]*target) []int64 {
	selected := func(offsets []int64) []int64 {
		offsets = lists.Distinct(offsets)
		n := int(min(d.Limit(), int64(len(offsets))))
		if d.First > 0 {
			return offsets[:n]
		}
		return offsets[len(offsets)-n:]
	}
	perFile := cmp.Or(int64(d.Last), math.MaxInt64)
	ofRun := make([][]int64, len(runs))
	for i, targets := range runs {
		for _, t := range targets {
			hits := d.LastHits(ctx, d.reader, d.markedFile(ctx, t), perFile, new(int64))
			ofRun[i] = selected(append(ofRun[i], hits.Offsets...))
		}
	}
	ofAll := selected(slices.Concat(ofRun...))
	shares := make([]int64, len(runs))
	for i, offsets := range ofRun {
		for _, offset := range offsets {
			if _, found := slices.BinarySearch(ofAll, offset); found {
				shares[i]++
			}
		}
	}
	return shares
}
