package logdir

import (
	"cmp"
	"slices"

	"kafsck/internal/lists"
)

func (k Kind) ofSegment() bool { return (&Segment{}).slot(k) != nil }

// slot is the place of a file within a segment, nil for other files.
func (s *Segment) slot(k Kind) **File {
	switch k {
	case KindLog:
		return &s.Log
	case KindIndex:
		return &s.Index
	case KindTimeIndex:
		return &s.TimeIndex
	case KindTxnIndex:
		return &s.TxnIndex
	case KindProducerSnapshot:
		return &s.Snapshot
	}
	return nil
}

type segmentKey struct {
	base   int64
	suffix Suffix
}

// renamedFrom maps the suffix of a .log to the suffix that its other files may still have. Kafka renames the .log first
// (LogSegment.changeFileSuffixes).
//
// .deleted is left out on purpose. The next start deletes a D20.index beside a D20.log.deleted as an orphan, so it must
// be reported as one.
var renamedFrom = map[Suffix]Suffix{Swap: Cleaned, NoSuffix: Swap}

// groupSegments groups the files by base offset, and leaves out unknown ones. Two files never compete for one slot,
// because each kind has only one name for a base offset and suffix.
func groupSegments(files []*File) []*Segment {
	byKey := make(map[segmentKey]*Segment)
	get := func(k segmentKey) *Segment {
		s := byKey[k]
		if s == nil {
			s = &Segment{BaseOffset: k.base, Suffix: k.suffix}
			byKey[k] = s
		}
		return s
	}
	for _, f := range files {
		if f.Why == "" && f.Kind.ofSegment() {
			*get(segmentKey{f.BaseOffset, f.Suffix}).slot(f.Kind) = f
		}
	}
	// Files that have not been renamed yet join their .log, which was renamed first. A .log is only one step ahead, so
	// nothing is joined twice, and a filled slot is never replaced.
	segments := make([]*Segment, 0, len(byKey))
	for k, s := range byKey {
		if s.Log == nil {
			continue
		}
		segments = append(segments, s)
		from, ok := renamedFrom[k.suffix]
		if !ok {
			continue
		}
		late := byKey[segmentKey{k.base, from}]
		if late == nil || late.Log != nil {
			continue
		}
		for _, kind := range []Kind{KindIndex, KindTimeIndex, KindTxnIndex, KindProducerSnapshot} {
			to, f := s.slot(kind), late.slot(kind)
			if *to == nil {
				*to, *f = *f, nil
			}
		}
	}
	for _, s := range byKey {
		if s.Log == nil && (s.Index != nil || s.TimeIndex != nil || s.TxnIndex != nil || s.Snapshot != nil) {
			segments = append(segments, s)
		}
	}
	slices.SortFunc(segments, func(a, b *Segment) int {
		return cmp.Or(cmp.Compare(a.BaseOffset, b.BaseOffset), cmp.Compare(a.Suffix, b.Suffix))
	})
	return segments
}

// SegmentsAt returns those of a directory's or a log's segments that have a base offset.
func SegmentsAt(segments []*Segment, base int64) []*Segment {
	return lists.Between(segments, base, base, func(s **Segment) int64 { return (*s).BaseOffset })
}
