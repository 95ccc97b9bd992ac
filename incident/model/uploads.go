package model

import (
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Uploaded returns the offsets that the listed remote segments have, in ascending order. It leaves out the segments that
// end in an older epoch than the copy has there, because they belong to a history that an election has ended.
func (p *Partition) Uploaded(c *Copy) (offsets []replica.Span) {
	epochs := FittingEpochs(c)
	if len(epochs) == 0 {
		epochs = c.Log.Lineage.Rebuild()
	}
	for _, s := range p.Remote.Held {
		if s.Cache().Latest() >= epochs.EpochFor(s.To-1) {
			offsets = append(offsets, replica.Span{From: s.From, To: s.To})
		}
	}
	return spans.Merge(offsets)
}

// UploadedEnd returns the end of Uploaded, or 0.
func (p *Partition) UploadedEnd(c *Copy) int64 {
	if last := lists.LastOrNil(p.Uploaded(c)); last != nil {
		return last.To
	}
	return 0
}
