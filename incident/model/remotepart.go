package model

import (
	"math"

	"kafsck/epoch"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// RemotePart is the offsets that a log serves from remote storage alone. It has no batches there, so only leader epochs
// can be compared. For a log without such offsets, both ends are its log start offset.
type RemotePart struct {
	replica.Span
	// Epochs come from the log's own leader-epoch-checkpoint, or else from the remote segments and the other replicas.
	Epochs epoch.Lineage
	// Unknown are the offsets below Epochs, for which no input has one.
	Unknown replica.Span
}

// RemotePartOf describes what a readable copy has below its first local segment.
func (p *Partition) RemotePartOf(c *Copy) RemotePart {
	local := c.Log.LogStartOffset
	part := RemotePart{Span: replica.Span{From: local, To: local}}
	tier := p.TierOf(c)
	if !c.State.Served() || !tier.HasRemotePart() || local > tier.LocalStart {
		return part
	}
	var entries epoch.Cache
	if traced := p.RemoteEpochsOf(c); traced != nil {
		for _, e := range traced.Entries {
			entries = append(entries, e.Entry)
		}
		part.From = tier.Start
		part.Unknown = replica.Span{From: traced.Unknown.From, To: min(traced.Unknown.To, local)}
	} else if entries = FittingEpochs(c); len(entries) > 0 {
		// A deletion cuts this file at once, and the checkpointed log start follows later.
		part.From = min(max(tier.Start, entries[0].StartOffset), local)
	}
	part.Epochs = RangesOf(entries, part.Span)
	return part
}

// StartOf returns the start of a readable copy's entire log. Retention or a request has deleted the records below it.
func (p *Partition) StartOf(c *Copy) int64 { return p.RemotePartOf(c).From }

// RangesOf returns the offsets of a span that the entries of a leader-epoch-checkpoint give to each epoch.
func RangesOf(entries epoch.Cache, in replica.Span) (ranges epoch.Lineage) {
	for i, e := range entries {
		r := epoch.Range{Epoch: e.Epoch, From: max(e.StartOffset, in.From), To: in.To}
		if i+1 < len(entries) {
			r.To = min(r.To, entries[i+1].StartOffset)
		}
		if r.From < r.To {
			ranges = append(ranges, r)
		}
	}
	return ranges
}

// ReplacedInRemotePart returns the offsets of a holder's batches at which the remote part of a log has another epoch.
func (p *Partition) ReplacedInRemotePart(log, holder *Copy) (offsets []replica.Span) {
	if holder.Log.LogStartOffset >= log.Log.LogStartOffset {
		return nil
	}
	remote := p.RemotePartOf(log).Epochs
	for _, own := range holder.Log.Lineage {
		for _, r := range remote {
			s := replica.Span{From: max(own.From, r.From, holder.Log.LogStartOffset), To: min(own.To, r.To)}
			if own.Epoch >= 0 && own.Epoch != r.Epoch && s.From < s.To {
				offsets = append(offsets, s)
			}
		}
	}
	return spans.Merge(offsets)
}

// ReplacedBelowSegments returns the offsets of a holder's records that a log lacks below those that its segments serve.
func (p *Partition) ReplacedBelowSegments(log, holder *Copy) []replica.Span {
	newer := p.NewerBelowStart(log, holder)
	if len(newer) > 0 {
		newer = spans.Clip(newer, p.DeletedIn(holder), math.MaxInt64)
	}
	return spans.Merge(append(newer, p.ReplacedInRemotePart(log, holder)...))
}
