package loss

import (
	"fmt"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/spans"
	"kafsck/logdir/extent"
	"kafsck/replica"
)

// Segments were removed or emptied, and only the names of files show their offsets. If they were the first ones, the log seems
// to start after them, so the comparison of the logs does not reach those offsets.

// heldBelowStart returns the records of the leader's removed segments that a holder has.
func heldBelowStart(p *model.Partition, leader, holder *model.Copy) (gone []diff.Gone, err error) {
	removed := past.Of(p, leader).Removed
	if removed == nil || p.DeletedIn(holder) >= removed.To {
		return nil, nil
	}
	holdings, err := splice.Holders(leader.Log, replica.Span{From: max(removed.From, p.DeletedIn(holder)), To: removed.To}, holder.Log)
	if err != nil {
		return nil, err
	}
	for _, s := range holdings[0].Offsets(splice.Same, splice.Unknown) {
		gone = append(gone, diff.Gone{From: s.From, To: s.To, Reason: diff.Absent})
	}
	return gone, nil
}

// goneWithSegments returns the offsets of the leader's removed and emptied segments that neither a copy nor the remote tier has.
func goneWithSegments(p *model.Partition, leader *model.Copy) (out []model.Loss, err error) {
	holes := past.Of(p, leader).Holes()
	if len(holes) == 0 {
		return nil, nil
	}
	if leader.Extent().Remote.IsPossible() && !p.Remote.Searched && !p.Remote.Listed { // any segment may have been uploaded
		return nil, nil
	}
	for _, m := range holes {
		for _, s := range spans.Gaps(p.Uploaded(leader), m.From, m.To) {
			rest, err := heldNowhere(p, leader, s)
			if err != nil {
				return nil, err
			}
			if !m.MayBeSparse {
				out = append(out, gapLosses(p, rest, model.CauseMissingRange)...)
			} else if len(rest) == 1 && rest[0] == s { // otherwise another copy shows which records count
				out = append(out, sparseLoss(leader, m, s))
			}
		}
	}
	return out, nil
}

// sparseLoss is a possible loss in a compacted log. Nothing shows how many records were left, or whether later ones had replaced them.
func sparseLoss(c *model.Copy, m extent.Missing, s replica.Span) model.Loss {
	l := trace(s.From, s.To, model.CauseMissingRange, commitment.Evidence{Kind: commitment.SegmentFileKind, Says: commitment.Unknown, Source: m.Proofs[0].Path,
		Claim: fmt.Sprintf("broker %s has the indexes of these offsets without their batches, which the cleaner does not leave", c.Broker.Name)})
	l.Records = nil
	l.ToExact = true
	return l
}
