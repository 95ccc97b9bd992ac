package headers

import (
	"io"
	"math"

	"kafsck/logdir"
	"kafsck/replica/block"
	"kafsck/segment"
)

// The cleaner merges several segments into one, with the name of the first. A folder that was copied to twice has that
// segment beside the old ones, whose names then lie within its range:
//
//	0.log | 16 | 56 | 57 |     12.log | 12 … 31 |     32.log | 32 … 51 |     60.log | 60 |

// isInMergedSegment reports whether b, which lies beyond the name of the next segment, is in such a segment. following are the
// intact batches after it. Rising offsets need a second sign, because a segment that was overwritten with a later one
// has those too.
func (c *Corrector) isInMergedSegment(b *block.Block, following []block.Block) bool {
	if len(following) == 0 || following[0].Segment != b.Segment {
		return c.endsMergedSegment(b)
	}
	gap := following[0].WrittenBase - b.Next()
	return gap > 0 || (gap == 0 && (c.isCleaned(b) || c.isIndexed(b)))
}

// endsMergedSegment is isInMergedSegment for the last batch of a segment, which no other batch confirms. The time index alone
// does not either, because a recovery would have built it from a wrong offset.
func (c *Corrector) endsMergedSegment(b *block.Block) bool { return c.isCleaned(b) && c.isIndexed(b) }

// isCleaned takes the proved bound, because it lets a batch keep an offset that looks wrong.
func (c *Corrector) isCleaned(b *block.Block) bool {
	return c.Partition != nil && b.WrittenBase < c.Partition.Cleaner().Proved
}

func (c *Corrector) isIndexed(b *block.Block) bool {
	return lastIndexedOffset(c.Segments[b.Segment]) >= b.WrittenBase
}

// lastIndexedOffset returns the offset of the last entry in a segment's time index. Kafka adds one for the newest timestamp
// when it closes a segment. An index that cannot be read confirms nothing, and the check of the indexes reports it.
func lastIndexedOffset(s *logdir.Segment) int64 {
	const none = math.MinInt64
	if s.TimeIndex == nil {
		return none
	}
	f, err := s.TimeIndex.Open()
	if err != nil {
		return none
	}
	defer f.Close()
	shape, err := segment.ShapeOfTimeIndex(f, s.TimeIndex.Size)
	if err != nil || shape.Entries == 0 {
		return none
	}
	last := io.NewSectionReader(f, (shape.Entries-1)*segment.TimeEntrySize, segment.TimeEntrySize)
	for e, err := range segment.ScanTimeIndex(last, segment.TimeEntrySize, s.BaseOffset) {
		if err == nil {
			return e.Offset
		}
	}
	return none
}
