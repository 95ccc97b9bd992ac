package model

import (
	"kafsck/internal/base/lists"
	"kafsck/internal/base/spans"
	"kafsck/replica"
)

// Uploaded returns the offsets that the listed remote segments have, in ascending order. It leaves out the segments that
// end in an older epoch than the copy has there, because they belong to a history that an election has ended.
func (p *Partition) Uploaded(c *Copy) (offsets []replica.Span) {
	epochs := fittingEpochs(c)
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

// LostBeforeUpload returns the offsets of a copy's first local segments if their .log files were removed before they
// reached remote storage. The list of remote segments may be older than the copy, so their indexes must still be there.
func (p *Partition) LostBeforeUpload(c *Copy) (offsets replica.Span, isLost bool) {
	tier := p.TierOf(c)
	if !tier.HasRemotePart() || c.State != replica.Live || c.Hot() {
		return replica.Span{}, false
	}
	uploaded := p.UploadedEnd(c)
	if uploaded == 0 || uploaded >= tier.LocalStart {
		return replica.Span{}, false
	}
	for _, s := range c.Log.Partition.Segments {
		hasIndex := s.Index != nil || s.TimeIndex != nil
		if s.Log == nil && hasIndex && s.BaseOffset < tier.LocalStart {
			return replica.Span{From: max(uploaded, tier.Start), To: tier.LocalStart}, true
		}
	}
	return replica.Span{}, false
}
