package collect

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"iter"
	"slices"

	"kafsck/format/bundle"
	"kafsck/format/internaltopic"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// snapshot is a partition directory as it was listed at one moment. Its logs are read only up to
// the sizes in that listing.
type snapshot struct {
	*logdir.Partition
	listing bundle.Listing // includes the content of the small text files
	gone    bool
	cache   *pageCache // nil unless the broker has crashed
}

func (s snapshot) isMetadata() bool {
	return s.LogDir.Metadata != nil && s.Dir == s.LogDir.Metadata.Dir
}

func (x *collection) list(p *logdir.Partition) snapshot {
	s := snapshot{Partition: p, listing: bundle.Listing{Path: p.Dir, ReadFromMs: now()}}
	if p.IsFormerReplica() { // it has no directory to list
		return s
	}
	tree := &gentleFS{FS: p.LogDir.FS, pace: &x.pace, quick: x.Quick, hideCleaned: p.LogDir.Live}
	if !p.LogDir.Live && !p.LogDir.CleanShutdown && !s.isMetadata() {
		s.cache = new(pageCache)
		tree.cache = s.cache
	}
	// --since does not apply to internal topics and the metadata log, because any of their records
	// may be needed as evidence.
	if _, internal := internaltopic.TopicOf(p.Topic); !internal && !s.isMetadata() {
		tree.sinceMs = x.SinceMs
	}
	var failed []logdir.PathError
	s.Partition, failed = p.Relist(tree)
	for _, e := range failed {
		s.gone = s.gone || e.Path == p.Dir && errors.Is(e.Err, fs.ErrNotExist)
		if !rofs.IsBadSectors(e) { // bad sectors are added after the directory has been read
			s.listing.Errors = append(s.listing.Errors, failure(e))
		}
	}
	s.listing.OlderSegments = tree.older
	return s
}

// stateOf is a digest of names, sizes and times.
func stateOf(files iter.Seq[*logdir.File]) string {
	h := fnv.New64a()
	for f := range files {
		fmt.Fprintln(h, f.Name, f.Size, f.ModTime.UnixNano())
	}
	return fmt.Sprintf("%x", h.Sum64())
}

// stillValid reports whether the files that are in both listings are unchanged except for appends.
// It also compares leader-epoch-checkpoint, because a truncation changes that file.
func (s snapshot) stillValid(later snapshot) bool {
	if (s.Epochs == nil) != (later.Epochs == nil) || s.TopicID != later.TopicID ||
		s.Epochs != nil && !slices.Equal(s.Epochs.Entries, later.Epochs.Entries) {
		return false
	}
	sizes := map[string]int64{}
	for f := range later.AllFiles() {
		sizes[f.Name] = f.Size
	}
	active := activeSegment(s.Partition)
	return !slices.ContainsFunc(s.Segments, func(seg *logdir.Segment) bool {
		if seg.Log == nil {
			return false
		}
		size, there := sizes[seg.Log.Name]
		return there && (size < seg.Log.Size || size > seg.Log.Size && seg != active)
	})
}

// sameFiles reports whether nothing but appends has happened.
func (s snapshot) sameFiles(later snapshot) bool {
	return s.gone == later.gone && s.stillValid(later) &&
		slices.EqualFunc(slices.Collect(s.AllFiles()), slices.Collect(later.AllFiles()), func(a, b *logdir.File) bool { return a.Name == b.Name })
}

// swapping reports whether the cleaner is in the middle of replacing segments.
func (s snapshot) swapping() bool {
	return slices.ContainsFunc(slices.Collect(s.AllFiles()), func(f *logdir.File) bool { return f.Suffix == logdir.Swap })
}

func activeSegment(p *logdir.Partition) *logdir.Segment {
	for _, s := range slices.Backward(p.Segments) {
		if s.HasCurrentLog() {
			return s
		}
	}
	return nil
}
