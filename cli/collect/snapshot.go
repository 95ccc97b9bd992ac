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
	tree    *gentleFS
	// isOlderThanCheckpoints marks a listing from before the checkpoints were read. It fits them only if nothing has changed since.
	isOlderThanCheckpoints bool
}

func (s snapshot) isMetadata() bool {
	return s.LogDir.Metadata != nil && s.Dir == s.LogDir.Metadata.Dir
}

// newSnapshot returns a snapshot whose directory still has to be listed through its tree.
func (x *collection) newSnapshot(p *logdir.Partition) snapshot {
	s := snapshot{Partition: p, listing: bundle.Listing{Path: p.Dir, ReadFromMs: now()}}
	s.tree = &gentleFS{FS: p.LogDir.FS, pace: &x.pace, quick: x.Quick, hideCleaned: p.LogDir.Live}
	if earlier := x.listed[p.HostPath]; earlier != nil {
		s.tree.FS = earlier.WithRecoveredFiles(s.tree.FS, p.Root)
	}
	// --since does not apply to internal topics and the metadata log, because any of their records
	// may be needed as evidence.
	if _, internal := internaltopic.TopicOf(p.Topic); !internal && !s.isMetadata() {
		s.tree.sinceMs = x.SinceMs
	}
	return s
}

// cacheReads keeps what is read of a log that no broker uses in memory, until release is called.
func (s snapshot) cacheReads() (release func()) {
	if !s.LogDir.Live && !s.isMetadata() {
		s.tree.small = new(smallFiles)
		if !s.LogDir.CleanShutdown {
			s.tree.cache = new(pageCache)
		}
	}
	return func() {
		s.tree.cache.release()
		s.tree.small.release()
	}
}

// callersListing returns the caller's listing of a directory, unless that is unusual or a broker uses the directory.
func (x *collection) callersListing(p *logdir.Partition) *logdir.Partition {
	earlier := x.listed[p.HostPath]
	isUsable := earlier != nil && earlier.HasPlainListing()
	if !isUsable || earlier.LogDir.Live || p.LogDir.Live {
		return nil
	}
	return earlier
}

// listFrom is list with the files of an earlier listing.
func (x *collection) listFrom(p, earlier *logdir.Partition) snapshot {
	s := x.newSnapshot(p)
	s.Partition = p.RelistFrom(earlier, s.tree)
	s.isOlderThanCheckpoints = true
	return s
}

func (x *collection) list(p *logdir.Partition) snapshot {
	s := x.newSnapshot(p)
	if p.IsFormerReplica() { // it has no directory to list
		return s
	}
	var failed []logdir.PathError
	s.Partition, failed = p.Relist(s.tree)
	for _, e := range failed {
		s.gone = s.gone || e.Path == p.Dir && errors.Is(e.Err, fs.ErrNotExist)
		if !rofs.IsBadSectors(e) { // bad sectors are added after the directory has been read
			s.listing.Errors = append(s.listing.Errors, failure(e))
		}
	}
	s.listing.OlderSegments = s.tree.older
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
