package loss

import (
	"kafsck/diff"
	"kafsck/incident/internal/model"
	"kafsck/internal/logs/splice"
)

// The first local segment of a tiered log was removed before its upload. The log then seems to start after it, so the
// comparison of the logs does not reach those offsets.

// heldBeforeUpload returns the records of such a segment that a holder has.
func heldBeforeUpload(p *model.Partition, leader, holder *model.Copy) (gone []diff.Gone, err error) {
	lost, isLost := p.LostBeforeUpload(leader)
	if !isLost {
		return nil, nil
	}
	holdings, err := splice.Holders(leader.Log, lost, holder.Log)
	if err != nil {
		return nil, err
	}
	for _, s := range holdings[0].Offsets(splice.Same, splice.Unknown) {
		gone = append(gone, diff.Gone{From: s.From, To: s.To, Reason: diff.Absent})
	}
	return gone, nil
}

// goneBeforeUpload returns the offsets of such a segment that no copy has.
func goneBeforeUpload(p *model.Partition, leader *model.Copy) ([]model.Loss, error) {
	lost, isLost := p.LostBeforeUpload(leader)
	if !isLost {
		return nil, nil
	}
	rest, err := heldNowhere(p, leader, lost)
	return gapLosses(p, rest, model.CauseMissingRange), err
}
