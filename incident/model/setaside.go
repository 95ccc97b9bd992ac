package model

import (
	"slices"

	"kafsck/internal/spans"
	"kafsck/replica"
)

// SpansFrom returns the offset ranges of a segment's intact batches, from a byte position to the end of the file.
func SpansFrom(c *Copy, segment int, position int64) (out []replica.Span, err error) {
	bounds := segmentBounds(c, segment)
	for b, err := range c.Blocks(bounds.From, bounds.To) {
		if err != nil {
			return nil, err
		}
		if b.Segment == segment && b.Position >= position && b.Whole() {
			out = spans.Append(out, replica.Span{From: b.Base, To: b.Next()})
		}
	}
	return out, nil
}

// IsLeftByTruncation reports whether a copy has an offset of epoch e in a .deleted file that is not from retention or the
// cleaner.
func IsLeftByTruncation(p *Partition, c *Copy, offset int64, e int32) bool {
	return c.State == replica.Deleted && slices.ContainsFunc(p.ReadableLive(), func(own *Copy) bool {
		isReplaced := own.Log.LogEndOffset <= offset || own.EpochAt(offset) > e
		return own.Broker == c.Broker && own.Extent().Recorded < offset && isReplaced
	})
}

func segmentBounds(c *Copy, segment int) replica.Span {
	from, to := c.Log.Segments[segment].BaseOffset, c.Log.LogEndOffset
	if segment+1 < len(c.Log.Segments) {
		to = c.Log.Segments[segment+1].BaseOffset
	}
	return replica.Span{From: from, To: max(from, to)}
}

// NameSetAsideFiles fills in Loss.Files. It uses the same functions as the prediction of a start, so that both name
// the same files.
func NameSetAsideFiles(p *Partition) {
	for c := range p.ReadableCopies {
		if !slices.Contains([]replica.State{replica.Deleted, replica.Replaced, replica.Swap}, c.State) {
			continue
		}
		for i := range p.Losses {
			l := &p.Losses[i]
			if l.From == nil || l.To == nil || !slices.Contains(l.Copies, c.Ref()) {
				continue
			}
			for k, segment := range c.Log.Segments {
				if mayHoldLost(c, k, p.Losses[i:i+1]) {
					l.Files = append(l.Files, CopyRef{Broker: c.Broker, State: c.State, File: segment.Log.Path})
				}
			}
		}
	}
}

// mayHoldLost reports whether a segment holds records of a loss. If that cannot be determined, as with some
// bundles, it returns true, so that the user is advised to save the file.
func mayHoldLost(c *Copy, segment int, loss []Loss) bool {
	if b := segmentBounds(c, segment); b.To <= *loss[0].From || *loss[0].To <= b.From {
		return false
	}
	ranges, err := SpansFrom(c, segment, 0)
	if err != nil {
		return true
	}
	gone, err := LossesWith(loss, c, ranges)
	return err != nil || len(gone) > 0
}
