package loss

import (
	"math"

	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// withdrawUnreadable removes the losses that may be the result of a failed read, and records their offsets as
// undetermined. Reading less must never make the reported loss greater.
func withdrawUnreadable(p *model.Partition) error {
	if len(p.Losses) == 0 {
		return nil
	}
	for _, c := range p.Copies {
		unknown, err := unknownOffsets(c)
		if err != nil {
			return err
		}
		if unknown == nil {
			continue
		}
		var kept []model.Loss
		for _, l := range p.Losses {
			from, to := int64(0), int64(math.MaxInt64)
			if l.From != nil {
				from = *l.From
			}
			if l.To != nil {
				to = *l.To
			}
			if !mayBeUnread(p, c, &l, unknown, from, to) {
				kept = append(kept, l)
				continue
			}
			if l.Basis == "copy" {
				p.Unreadable = append(p.Unreadable, l)
			}
			if l.Counts() && l.To != nil {
				p.Undetermined = append(p.Undetermined, model.Undetermined{Broker: c.Broker, From: from, To: to, Unreadable: true, Why: "they may be in bytes that could not be read"})
			}
		}
		p.Losses = kept
	}
	return nil
}

// mayBeUnread reports whether a loss of the offsets [from, to) may disappear or shrink if the unknown offsets of c
// are read.
func mayBeUnread(p *model.Partition, c *model.Copy, l *model.Loss, unknown []replica.Span, from, to int64) bool {
	switch {
	case l.Basis == "trace": // a trace assumes that no copy has the records
		return spans.Overlaps(unknown, from, to)
	case c != p.Ruling.LeaderCopy:
		return false
	case l.Cause == model.CauseRecordLoss: // any later record may have replaced the value
		return spans.Overlaps(unknown, from, math.MaxInt64)
	}
	return spans.Overlaps(unknown, from, to)
}

// unknownOffsets returns the offsets for which a failed read hides whether a copy has records.
func unknownOffsets(c *model.Copy) (unknown []replica.Span, err error) {
	if !c.Readable() {
		return []replica.Span{{From: 0, To: math.MaxInt64}}, nil
	}
	segments := c.Log.Segments
	for i, s := range segments {
		for _, bad := range s.Log.Unreadable() {
			around := replica.Span{From: s.BaseOffset, To: math.MaxInt64}
			if i+1 < len(segments) {
				around.To = segments[i+1].BaseOffset
			}
			for b, err := range c.Log.Outline(around.From, around.To) {
				switch {
				case err != nil:
					return nil, err
				case b.Segment != i || !b.Whole():
				case b.Position+b.Length <= bad.From:
					around.From = max(around.From, b.Next())
				case b.Position >= bad.To:
					around.To = min(around.To, b.Base)
				}
			}
			unknown = append(unknown, around)
		}
	}
	return unknown, nil
}
