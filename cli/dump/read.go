package dump

import (
	"context"
	"errors"
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/format/zookeeper"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/records/query"
	"kafsck/segment"
)

// maxTextFile is the size in bytes of the largest text file that dump reads.
const maxTextFile = 32 << 20

// dumpFile decodes one file.
func (d *Dumper) dumpFile(ctx context.Context, t *target) {
	defer func() {
		for _, e := range logdir.BadSectors(slices.Values([]*logdir.File{t.file})) {
			d.failed(t.path, e.Err)
		}
	}()
	file := t.file
	kind := t.kind
	if d.OnlyValues && !kind.isLog() {
		d.failed(t.path, errors.New("--format value writes the values of records, and this file is not a log segment"))
		return
	}
	if kind.isZooKeeper() {
		d.dumpZooKeeper(ctx, t, zookeeper.File{Name: file.Name, Path: t.path, Size: max(file.Size, 0), Open: file.Open})
		return
	}
	d.where.setFile(t)
	if kind.isLog() || kind.isIndex() {
		if err := d.dumpBinary(ctx, t); err != nil {
			d.failed(t.path, segment.PlainCause(err))
		}
		return
	}
	if kind == kindOther {
		if d.matchFile(t, max(file.Size, 0), query.Line{Kind: query.OtherFile, Name: file.Name, Why: otherFiles[file.Name]}) {
			d.out.Other(file.Name, otherFiles[file.Name])
		}
		return
	}
	b, err := file.ReadAll(maxTextFile)
	if err != nil {
		d.failed(t.path, segment.PlainCause(err))
		return
	}
	var bad *checkpoint.Malformed
	var line query.Line
	var show func()
	switch kind {
	case kindEpochs:
		f := checkpoint.ParseEpochs(b)
		line, bad = query.Line{Kind: query.EpochFile, Epochs: f}, f.Malformed
		show = func() { d.out.Epochs(f) }
	case kindWatermarks, kindRecovery, kindLogStarts, kindCleaner:
		f := checkpoint.ParseOffsets(b)
		line, bad = query.Line{Kind: query.OffsetFile, Offsets: f, Name: string(kind)}, f.Malformed
		selected := d.selectEntries(line)
		if text, isText := d.out.(interface{ CountEntries(int) }); isText {
			text.CountEntries(len(f.Entries))
		}
		show = func() { d.out.Offsets(string(t.kind), selected) }
	case kindPartition:
		f := checkpoint.ParsePartitionMetadata(b)
		line, bad = query.Line{Kind: query.PartitionFile, Partition: f}, f.Malformed
		show = func() { d.out.PartitionMetadata(f) }
	case kindProperties:
		f := checkpoint.ParseMetaProperties(b)
		line, bad = query.Line{Kind: query.PropertiesFile, Properties: f}, f.Malformed
		show = func() { d.out.MetaProperties(f) }
	case kindQuorum:
		f := checkpoint.ParseQuorumState(b)
		line, bad = query.Line{Kind: query.QuorumFile, Quorum: f}, f.Malformed
		show = func() { d.out.QuorumState(f) }
	case kindCleanShutdown:
		f := checkpoint.ParseCleanShutdown(b)
		line = query.Line{Kind: query.ShutdownFile, Shutdown: f}
		show = func() { d.out.CleanShutdown(f) }
	default:
		panic("dump: no decoder for files of kind " + string(kind))
	}
	if !d.matchFile(t, int64(len(b)), line) {
		return
	}
	show()
	if bad != nil && !t.ignored() {
		d.Fail(exit.Findings)
	}
}

// matchFile counts a text file, and prints its heading if --where matches it.
func (d *Dumper) matchFile(t *target, size int64, line query.Line) bool {
	d.sum.Files++
	d.sum.Bytes += size
	if !d.where.match(line) {
		return false
	}
	d.printFileName(t, size)
	return true
}

func (d *Dumper) printFileName(t *target, size int64) {
	d.printedAnyFile = true
	d.out.File(t.heading(size))
}

// dumpBinary opens and decodes a log, an index or a producer snapshot.
func (d *Dumper) dumpBinary(ctx context.Context, t *target) error {
	d.readAnyIndex = d.readAnyIndex || t.kind.isIndex()
	f, err := t.file.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	d.sum.Files++
	d.sum.Bytes += info.Size()
	if t.kind.isIndex() {
		return d.dumpIndex(ctx, t, f, info.Size())
	}
	return d.dumpLog(ctx, t, f, info.Size())
}
