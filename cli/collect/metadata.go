package collect

import (
	"strings"

	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/logdir"
	"kafsck/replica"
)

// maxReplayedBytes limits the memory of a replay. Larger metadata are checked only later, when the
// bundles are read.
const maxReplayedBytes = 192 << 20

// replayMetadata checks a metadata log on its own node. Every node has a copy of the whole cluster's
// metadata, so a verdict that decoded them all would take time in proportion to brokers times partitions.
// The digest lets the verdict compare this copy with another one without unpacking it.
func replayMetadata(p *logdir.Partition) (intact bool, digest *bundle.Digest) {
	const snapshotWeight = 8 // a snapshot needs more memory per byte than a log, which is mostly NoOp records
	in, bytes := kraft.Input{CompareSnapshots: true}, p.LogBytes()
	for f := range p.AllFiles() {
		list, weight := &in.Logs, int64(1)
		if strings.HasSuffix(f.Name, ".checkpoint") {
			list, weight = &in.Snapshots, snapshotWeight
		} else if !strings.HasSuffix(f.Name, ".log") {
			continue
		}
		r, err := f.Open()
		if err != nil {
			return false, nil
		}
		defer r.Close()
		if bytes = max(bytes, weight*f.Size); bytes > maxReplayedBytes {
			return false, nil
		}
		masked, err := kraft.Redact(kraft.File{Name: f.Name, R: r, Size: f.Size}) // the digest must cover the masked batches, whose CRCs differ
		if err != nil {
			return false, nil
		}
		*list = append(*list, kraft.File{Name: f.Name, R: masked, Size: f.Size})
	}
	l, err := kraft.Read(in)
	if err != nil || len(l.Damaged)+len(l.SnapshotDifferences) > 0 {
		return false, nil
	}
	if d, ok := l.Digest(); ok {
		digest = new(bundle.Digest(d))
	}
	return true, digest
}

// saveUnmasked stores the segments and snapshots of a metadata log as they are, credentials included, so that a patch can
// restore a controller from them. Only --records asks for that.
func (x *collection) saveUnmasked(_ *job, s snapshot, _ replica.Progress) (l *bundle.Listing, clean bool) {
	l = &s.listing
	for f := range s.AllFiles() {
		if f.Suffix != logdir.NoSuffix || f.Kind != logdir.KindLog && f.Kind != logdir.KindMetadataSnapshot {
			continue
		}
		entry := bundle.File{Name: f.Name, Size: f.Size, ModifiedUs: f.ModTime.UnixMicro()}
		if err := x.saveChunks(&entry, f); err != nil {
			fail(l, f.Path, err)
			continue
		}
		l.Files = append(l.Files, entry)
	}
	return l, len(l.Errors) == 0
}

// saveChunks stores each chunk as a bundle member, even a chunk of zeros, because a plan refers to members.
func (x *collection) saveChunks(entry *bundle.File, f *logdir.File) error {
	file, err := f.Open()
	if err != nil {
		return err
	}
	defer file.Close()
	for at := int64(0); at < f.Size; at += bundle.ChunkSize {
		chunk := make([]byte, min(bundle.ChunkSize, f.Size-at))
		if n, err := file.ReadAt(chunk, at); n < len(chunk) {
			return err
		}
		entry.Chunks = append(entry.Chunks, x.Add("chunk", chunk))
	}
	return nil
}
