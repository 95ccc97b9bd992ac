package keep

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Served returns the records that a replica has in intact batches or in remote storage.
func Served(p *model.Partition, c *model.Copy) Holding {
	h := Holding{}
	for _, r := range p.RemotePartOf(c).Epochs {
		h.Add(r.Epoch, r.From, r.To)
	}
	if lost, isLost := past.LostBeforeUpload(p, c); isLost {
		h.Remove(replica.Span{From: lost.From, To: lost.To})
	}
	h.Merge(Intact(p, c))
	return h
}

// belowSegments returns what a live replica accounts for below the offsets that its segments serve. An offset there has
// been deleted only if the log is shown to begin after it. Otherwise the replica has only the record of its own epoch.
func belowSegments(p *model.Partition, c *model.Copy) Holding {
	l := c.Log
	h := Holding{}
	remote := p.RemotePartOf(c)
	start := remote.From
	switch {
	case remote.From < remote.To:
		stored := []replica.Span{remote.Span}
		if p.Remote.Listed && !p.Remote.MayLackOldest {
			stored = p.Uploaded(c)
		}
		for _, r := range remote.Epochs {
			for _, s := range spans.Clip(stored, r.From, r.To) {
				h.Add(r.Epoch, s.From, s.To)
			}
		}
	case len(l.CredibleLoaded()) > 0: // the older segments may not have been copied
		start = min(start, c.Extent().Recorded)
		for _, r := range model.RangesOf(l.CredibleLoaded(), replica.Span{From: start, To: remote.To}) {
			h.Add(r.Epoch, r.From, r.To)
		}
	default:
		start = unknownPart(p, c).From
	}
	h.Add(AnyEpoch, math.MinInt64, start)
	for other := range p.ReadableCopies {
		h.Remove(p.NewerBelowStart(c, other)...)
	}
	return h
}

// unknownPart returns the offsets below its segments at which a log may have records whose leader epochs no input shows.
// If there are none, both ends are the start of those segments.
func unknownPart(p *model.Partition, c *model.Copy) replica.Span {
	l := c.Log
	if unknown := p.RemotePartOf(c).Unknown; unknown.From < unknown.To {
		return unknown
	}
	part := replica.Span{From: l.LogStartOffset, To: l.LogStartOffset}
	lacksEpochs := len(l.CredibleLoaded()) == 0 && l.Epochs().Latest() >= 0
	if lacksEpochs && l.Partition.IsLoose() && p.MayBeTiered() {
		part.From = 0
	}
	return part
}

// IsUncompared reports whether a piece is in danger only for want of the leader epochs of some replica's oldest offsets.
func IsUncompared(p *model.Partition, x Piece) bool {
	return slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool {
		unknown := unknownPart(p, c)
		return max(unknown.From, x.From) < min(unknown.To, x.To)
	})
}

// leftByFailover returns the records of a copy that are proved never committed, at offsets which a tiered replica has
// since moved to the remote tier. They lie above the copy's high watermark, and the metadata show every leader since they
// were written, none of which was elected uncleanly or after a crash of all in-sync replicas.
func leftByFailover(p *model.Partition, c *model.Copy) Holding {
	h := Holding{}
	if p.Stale || len(p.Crashes) > 0 {
		return h
	}
	var committedEnd int64
	if c.Log.HighWatermark != nil {
		committedEnd = *c.Log.HighWatermark
	}
	var remote epoch.Lineage
	for _, log := range p.ReadableLive() {
		remote = append(remote, p.RemotePartOf(log).Epochs...)
	}
	if len(remote) == 0 {
		return h
	}
	for _, r := range c.Log.Lineage {
		first := slices.IndexFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == r.Epoch })
		if r.To <= committedEnd || first < 0 || slices.ContainsFunc(p.Changes[first+1:], mayLoseRecords) {
			continue
		}
		for _, later := range remote {
			if later.Epoch > r.Epoch {
				h.Add(r.Epoch, max(r.From, later.From, committedEnd), min(r.To, later.To))
			}
		}
	}
	return h
}

func mayLoseRecords(c kraft.Change) bool {
	isUnclean := c.Unclean || c.Recovering
	return isUnclean || c.Uncertain || c.FromSnapshot
}
