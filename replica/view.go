package replica

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/readfile"
	"kafsck/segment"
)

// State says what role a set of segment files has for its broker.
type State string

// The states of a Source. The first four apply to an entire directory, and the others to files inside one.
const (
	Live     State = "live"
	Future   State = "future"
	Delete   State = "delete"
	Stray    State = "stray"
	Deleted  State = "deleted"  // *.log.deleted: removed from the log, waiting for the file delete delay
	Swap     State = "swap"     // *.log.swap of an unfinished swap, which the next start deletes
	Replaced State = "replaced" // originals that a complete swap set replaces at the next start
	Cleaned  State = "cleaned"  // *.log.cleaned: unfinished output of the cleaner
	Prestart State = "prestart" // the end of the log before an earlier start, in a file of kafsck prestart
)

// IsSetAside reports whether the state is that of files inside a directory, and not of the directory's own log.
func (s State) IsSetAside() bool {
	return slices.Contains([]State{Deleted, Swap, Replaced, Cleaned, Prestart}, s)
}

// Source is one set of segment files that together form a log.
type Source struct {
	Partition *logdir.Partition
	State     State
	Segments  []*logdir.Segment // each has a .log; ordered by base offset
	Swapped   bool              // Segments includes .swap files that replace the originals
}

// ownsDirectory reports whether the source is the directory's own log, and not files set aside in it.
func (s *Source) ownsDirectory() bool {
	return s.State == Live || s.State == Future || s.State == Stray || s.State == Delete
}

// View divides the segments of a directory into the log that a broker would load and the files that it would set
// aside. It follows passes 1 to 3 of LogLoader.load:
//
//  1. All .cleaned files are dropped, and so are the .swap files at or above the lowest .cleaned base offset.
//  2. The remaining .swap files are complete. Segments whose base offset lies in their range are dropped.
//  3. Those .swap files become live segments, and replace any segment of the same name.
//
// The first source is always the directory's own log, even if it has no segment. An error means that a segment
// could not be read. The ends that kafsck prestart has kept come last.
func View(p *logdir.Partition) ([]Source, error) {
	view := filesView
	if p.Collected != nil {
		view = collectedView
	}
	sources, err := view(p)
	if err != nil {
		return nil, err
	}
	for _, end := range p.Prestart {
		if len(end.Segments) > 0 {
			sources = append(sources, Source{Partition: end, State: Prestart, Segments: end.Segments})
		}
	}
	return sources, nil
}

// filesView is View for the files of a directory.
func filesView(p *logdir.Partition) ([]Source, error) {
	own := Source{Partition: p, State: dirState(p.State)}
	lowestCleaned := int64(math.MaxInt64)
	for _, s := range p.Segments {
		for _, f := range []*logdir.File{s.Log, s.Index, s.TimeIndex, s.TxnIndex} {
			if f != nil && logdir.SuffixOf(f.Name) == logdir.Cleaned {
				lowestCleaned = min(lowestCleaned, s.BaseOffset)
			}
		}
	}

	aside := map[State][]*logdir.Segment{}
	var plain, swaps []*logdir.Segment
	for _, s := range p.Segments {
		switch {
		case s.Log == nil:
		case s.Suffix == logdir.Deleted:
			lists.AppendAt(aside, Deleted, s)
		case s.Suffix == logdir.Cleaned:
			lists.AppendAt(aside, Cleaned, s)
		case s.Suffix == logdir.Swap && s.BaseOffset >= lowestCleaned:
			lists.AppendAt(aside, Swap, s)
		case s.Suffix == logdir.Swap:
			swaps = append(swaps, s)
		default:
			plain = append(plain, s)
		}
	}

	if len(swaps) > 0 {
		from, to := int64(math.MaxInt64), int64(math.MinInt64)
		bases := map[int64]bool{}
		for _, s := range swaps {
			end, err := probedEnd(s)
			if err != nil {
				return nil, err
			}
			from, to = min(from, s.BaseOffset), max(to, end.offset)
			bases[s.BaseOffset] = true
		}
		for _, s := range plain {
			if s.BaseOffset >= from && s.BaseOffset < to || bases[s.BaseOffset] {
				lists.AppendAt(aside, Replaced, s)
			} else {
				own.Segments = append(own.Segments, s)
			}
		}
		own.Segments = append(own.Segments, swaps...)
		own.Swapped = true
	} else {
		own.Segments = plain
	}
	sortSegments(own.Segments)

	sources := []Source{own}
	for _, state := range []State{Deleted, Replaced, Swap, Cleaned} {
		chains, err := chain(aside[state])
		if err != nil {
			return nil, err
		}
		for _, segs := range chains {
			sources = append(sources, Source{Partition: p, State: state, Segments: segs})
		}
	}
	return sources, nil
}

// WithoutOverlappingSegment returns the log's source without the first sealed segment that begins inside the
// previous one. Such an overlap appears when a copy contains both the cleaner's output and an original segment.
func (l *Log) WithoutOverlappingSegment() (src Source, found bool) {
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.Backwards && a.Position == 0 && a.Segment > 0 && a.Segment < len(l.Segments)-1 {
			src = l.Source
			src.Segments = slices.Delete(slices.Clone(l.Segments), a.Segment, a.Segment+1)
			return src, true
		}
	}
	return src, false
}

// chain divides segments that were set aside into logs without overlaps. The cleaner can leave several generations of the same
// offsets, and a truncation leaves segments of an older epoch between them.
func chain(segs []*logdir.Segment) ([][]*logdir.Segment, error) {
	sortSegments(segs)
	if len(segs) == 1 {
		return [][]*logdir.Segment{segs}, nil
	}
	var chains [][]*logdir.Segment
	var ends []segmentEnd
	for _, s := range segs {
		end, err := probedEnd(s) // so that a quick run does not read the entire segment
		if err == nil && end.offset == s.BaseOffset {
			end, err = endFrom(s, 0)
		}
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(ends, func(before segmentEnd) bool {
			return before.offset <= s.BaseOffset && (before.epoch <= end.epoch || end.epoch < 0)
		})
		if at < 0 {
			at = len(chains)
			chains = append(chains, nil)
			ends = append(ends, end)
		}
		chains[at] = append(chains[at], s)
		ends[at] = end
	}
	return chains, nil
}

func dirState(s logdir.DirState) State {
	switch s {
	case logdir.Live:
		return Live
	case logdir.Future:
		return Future
	case logdir.Delete:
		return Delete
	case logdir.Stray:
		return Stray
	}
	panic(fmt.Sprintf("replica: unknown directory state %d", s))
}

func sortSegments(segs []*logdir.Segment) {
	slices.SortStableFunc(segs, func(a, b *logdir.Segment) int {
		switch {
		case a.BaseOffset < b.BaseOffset:
			return -1
		case a.BaseOffset > b.BaseOffset:
			return 1
		}
		return 0
	})
}

// segmentEnd is the offset after the last batch of a segment, and the leader epoch of that batch. Without a batch, those are the
// base offset and -1.
type segmentEnd struct {
	offset int64
	epoch  int32
}

// probedEnd returns the end of a .swap segment as a starting broker computes it
// (LogSegment.readNextOffset). The broker reads from the last index entry on. If it finds no batch there, as in a
// truncated .log, it uses the base offset.
func probedEnd(s *logdir.Segment) (segmentEnd, error) {
	empty := segmentEnd{s.BaseOffset, -1}
	at, offset := int64(0), s.BaseOffset
	if s.Index != nil && s.Index.Size >= segment.IndexEntrySize {
		err := readfile.With(s.Index, func(r rofs.File) error {
			size := s.Index.Size / segment.IndexEntrySize * segment.IndexEntrySize
			var b [segment.IndexEntrySize]byte
			if _, err := r.ReadAt(b[:], size-segment.IndexEntrySize); err != nil {
				return &segment.ReadError{Path: s.Index.Path, Op: "read", Pos: size - segment.IndexEntrySize, Len: segment.IndexEntrySize, Err: err}
			}
			offset += int64(int32(binary.BigEndian.Uint32(b[:])))
			at = int64(int32(binary.BigEndian.Uint32(b[4:])))
			return nil
		})
		if err != nil {
			return empty, err
		}
	}
	if at < 0 || at >= s.Log.Size {
		return empty, nil
	}
	end, err := endFrom(s, at)
	if err == nil && end.offset <= offset {
		end = empty
	}
	return end, err
}

// endFrom returns the end of a segment, which it reads from a position on.
func endFrom(s *logdir.Segment, position int64) (segmentEnd, error) {
	end := segmentEnd{s.BaseOffset, -1}
	for frame, err := range s.Log.Frames(segment.ScanOptions{From: position, NextOffset: -1}) {
		if err != nil {
			return end, err
		}
		if next, intact := nextOf(frame); intact && next > end.offset {
			end.offset = next
			if frame.Kind == segment.Batch {
				end.epoch = frame.Batch.PartitionLeaderEpoch
			}
		}
	}
	return end, nil
}

// Served reports whether the broker keeps the directory open as a replica, which includes one that moves between disks.
func (s State) Served() bool { return s == Live || s == Future }
