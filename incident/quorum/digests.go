package quorum

import (
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Every node has the metadata of the whole cluster, so reading all copies takes time in proportion to
// nodes times partitions. This file finds digests of a copy, by which it can be compared with a copy that
// has been read. If they are equal, it need not be read itself.

// tailBytes is how much a quick run reads at the end of each segment of the metadata log.
const tailBytes = 64 << 10

// digested is what is known about a copy of the metadata log without reading all of it.
type digested struct {
	digests []kraft.Digest       // in order; empty if the copy has to be read
	unread  []logdir.UnreadRange // the ranges that stay unchecked if the copy is not read
}

// digestsOf returns the digest that collect stored, or in a quick run those of the ends of the segments.
func digestsOf(opt *model.Options, dir *logdir.Partition, copies int) digested {
	switch {
	case hasDeletedFiles(dir) || dir.Incomplete:
		return digested{}
	case dir.Collected != nil:
		// The copies of a small cluster are cheap to read.
		if d := dir.Collected.Digest; d != nil && dir.Collected.Replayed && (copies > fullCopies || opt.Quick) {
			return digested{digests: []kraft.Digest{kraft.Digest(*d)}}
		}
	case opt.Quick && copies > 1 && !dir.LogDir.BesideBundles: // masking credentials would read every byte
		return probe(dir, opt.QuickProbeBytes)
	}
	return digested{}
}

// probe reads the end of each segment, and the newest snapshot, which the node would start from. It
// returns no digests if it finds a fault, if a read fails, or if there is little to skip. Reading the
// whole copy then reports what is wrong.
func probe(dir *logdir.Partition, probeBytes int64) (out digested) {
	tail := int64(tailBytes)
	if probeBytes > 0 {
		tail = max(min(probeBytes, tail), 1<<10)
	}
	if dir.LogBytes() <= 2*tail {
		return digested{}
	}
	var open metadataFiles
	defer open.close()
	in, err := open.input(dir, false)
	if err != nil {
		return digested{}
	}
	next := int64(-1)
	for i, f := range in.Logs {
		base := baseOffsetOf(dir, f.Name)
		if next >= 0 && base != next { // a segment is missing
			return digested{}
		}
		if f.Size == 0 && i == len(in.Logs)-1 { // it has just been rolled
			break
		}
		position := max(f.Size-tail, 0)
		d, start, ok, err := kraft.DigestTail(f, position)
		if err != nil || !ok || position == 0 && d.From != base {
			return digested{}
		}
		if start > 0 {
			out.unread = append(out.unread, logdir.UnreadRange{Segment: i, File: f.Name, Length: start, From: base, To: d.From, Epoch: -1})
		}
		out.digests, next = append(out.digests, d), d.To
	}
	lists.SortBy(in.Snapshots, func(a kraft.File) string { return a.Name })
	for i, f := range in.Snapshots {
		if i < len(in.Snapshots)-1 {
			out.unread = append(out.unread, logdir.UnreadRange{Segment: -1, File: f.Name, Length: f.Size, Epoch: -1})
		} else if damage, err := kraft.VerifySnapshot(f); err != nil || len(damage) > 0 {
			return digested{}
		}
	}
	return out
}

func baseOffsetOf(dir *logdir.Partition, name string) int64 {
	i := slices.IndexFunc(dir.Segments, func(s *logdir.Segment) bool { return s.Log != nil && s.Log.Name == name })
	return dir.Segments[i].BaseOffset
}

// fileNames lists the segments and snapshots of a directory without opening them.
func fileNames(dir *logdir.Partition) (names kraft.Input) {
	for _, s := range dir.Segments {
		if s.HasCurrentLog() {
			names.Logs = append(names.Logs, kraft.File{Name: s.Log.Name})
		}
	}
	for _, f := range dir.Snapshots {
		if strings.HasSuffix(f.Name, ".checkpoint") {
			names.Snapshots = append(names.Snapshots, kraft.File{Name: f.Name})
		}
	}
	return names
}

// outlineFrom derives the log of a copy from the first reference that holds all of it. It returns nil if none does.
func outlineFrom(references []*pendingCopy, c *pendingCopy) *kraft.Log {
	var open metadataFiles
	defer open.close()
	names, start, end := fileNames(c.Dir), oldestMetadata(c.Dir, false), lists.Last(c.digests).To
	for _, r := range references {
		if r.Log.StartOffset > start || r.Log.EndOffset < end {
			continue
		}
		if in, err := open.input(r.Dir, false); err == nil {
			if log, ok := r.Log.Outline(in, names, c.digests); ok {
				return log
			}
		}
	}
	return nil
}
