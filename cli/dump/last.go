package dump

import (
	"context"
	"math"

	"kafsck/logdir/logseek"
	"kafsck/records/search"
	"kafsck/segment"
)

// LastHits moves the beginning of the search in a file so far towards its end that it still has the last n matches. room is
// the memory that is left for keeping the matches of this log.
func (o *Options) LastHits(ctx context.Context, reader *search.Reader, f *LogFile, n int64, room *int64) search.EndHits {
	inPositions := func(frame *segment.Frame) bool { return o.Positions.Overlaps(frame.Pos, frame.End()-1) }
	return reader.FindLast(f.File, search.Last{Count: n, StartFor: seeker(ctx, f), Wants: inPositions, Room: room})
}

// BeginAt lets the search of a file begin at or before an offset.
func (f *LogFile) BeginAt(ctx context.Context, offset int64) {
	f.From = 0
	f.Found = nil
	if log, canSeek := seekableLog(f.Dir, f.Content.Name, f.Content.Size); canSeek && offset > f.BaseOffset {
		f.From, _ = log.StartFor(ctx, offset) // It is 0 after an error.
	}
}

// seeker returns a function that gives a position at least so many offsets before the end of a segment, or else 0.
func seeker(ctx context.Context, f *LogFile) func(back int64) int64 {
	fromStart := func(int64) int64 { return 0 }
	log, canSeek := seekableLog(f.Dir, f.Content.Name, f.Content.Size)
	if !canSeek {
		return fromStart
	}
	position, _ := log.StartFor(ctx, math.MaxInt64) // It is 0 after an error.
	file, err := logseek.Open(ctx, f.Content)
	if err != nil {
		return fromStart
	}
	defer file.Close()
	frame, err := file.FrameAt(position)
	if err != nil {
		return fromStart
	}
	end, _ := frame.Offsets()
	return func(back int64) int64 {
		if back >= end-f.BaseOffset {
			return 0
		}
		position, _ := log.StartFor(ctx, end-back)
		return position
	}
}

// HasFoundFrom reports whether LastHits has kept all matches of a file from an offset on.
func (f *LogFile) HasFoundFrom(offset int64) bool {
	return f.Found != nil && f.From == 0 && f.Found.CompleteFrom <= offset
}
