package dump

import (
	"context"
	"math"

	"kafsck/internal/logs/logseek"
	"kafsck/internal/search"
	"kafsck/segment"
)

// EndHits are the matches at the end of a file.
type EndHits struct {
	Offsets []int64 // of as many of the last matches as were asked for
	Count   int64   // of all matches from LogFile.From on
	Epoch   int32   // the leader epoch of the last match, or -1
}

// LastHits moves the beginning of the search in a file so far towards its end that it still has the last n matches. A log
// can only be read forwards, so it tries ever longer ends.
func (o *Options) LastHits(ctx context.Context, reader *search.Reader, f *LogFile, n int64) EndHits {
	const growth = 16
	startFor := seeker(ctx, f)
	for back := n; ; back = min(back, math.MaxInt64/growth) * growth {
		f.From = startFor(back)
		hits := EndHits{Epoch: -1}
		for p, err := range reader.Parts(f.File) {
			if err != nil {
				break // The second reading reports it.
			}
			if frame := p.Frame; frame.Kind == segment.Embedded || !o.Positions.Overlaps(frame.Pos, frame.End()-1) {
				continue
			}
			for _, r := range p.Matches() {
				hits.Count++
				hits.Offsets = append(hits.Offsets, r.Offset)
				if r.Legacy == nil {
					hits.Epoch = r.Frame.Batch.PartitionLeaderEpoch
				}
			}
			hits.Offsets = hits.Offsets[max(int64(len(hits.Offsets))-n, 0):]
		}
		if hits.Count >= n || f.From == 0 {
			return hits
		}
	}
}

// BeginAt lets the search of a file begin at or before an offset.
func (f *LogFile) BeginAt(ctx context.Context, offset int64) {
	f.From = 0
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
