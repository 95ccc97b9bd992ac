package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/incident/cleaning"
	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/replica/block"
)

// compactedDonors finds the replicas from which a plan fills the holes of a compacted log without a confirmation.
type compactedDonors struct {
	p      *model.Partition
	copy   *model.Copy
	others []*model.Copy
	// found has the answer for each hole by its first offset, because one lost segment can have many lost ranges.
	found map[int64]*model.Copy
}

// of returns the donor for a hole, or nil.
func (d *compactedDonors) of(t *splice.Target, h splice.Hole) (donor *model.Copy, err error) {
	donor, isKnown := d.found[h.From]
	if !isKnown {
		donor, err = d.find(t, h)
		d.found[h.From] = donor
	}
	return donor, err
}

func (d *compactedDonors) find(t *splice.Target, h splice.Hole) (*model.Copy, error) {
	log := d.copy.Log
	active := lists.Last(log.Segments).BaseOffset
	isShown := h.From >= active || slices.ContainsFunc(past.Of(d.p, d.copy).Holes(), func(m extent.Missing) bool { return m.From < h.To && h.From < m.To })
	lacksValues := slices.ContainsFunc(cleaning.LostValues(d.p, d.copy), func(s replica.Span) bool {
		isDamaged := slices.ContainsFunc(h.Headers, func(b block.Block) bool { return b.Base < s.To && s.From < b.Next() })
		return h.From < s.To && s.From < h.To && !isDamaged
	})
	if h.Bytes == 0 && !isShown { // the fault may instead be that the donor has lost tombstones
		return nil, nil
	}
	h.Headers = lists.Filter(h.Headers, func(b block.Block) bool { return b.Flaws == block.BadCRC })
	patch := cleaning.FindPatch(d.p, d.copy, t, h, isShown || lacksValues, d.others)
	if patch.Batches == 0 || patch.HasFewer {
		return nil, nil
	}
	donor, _ := lists.Find(d.others, func(o *model.Copy) bool { return o.Log == patch.Runs[0].Donor })
	if patch.IsSame {
		return donor, nil
	}
	var taken []replica.Span
	for _, run := range patch.Runs {
		taken = append(taken, replica.Span{From: run.Base, To: run.Next()})
	}
	revival, err := diff.Revived(diff.Exact(d.copy.Content()), diff.Exact(donor.Content()), taken, active)
	if err != nil || revival != (diff.Revival{}) || missed.MayHaveMissed(d.p, donor, d.copy) {
		return nil, err
	}
	return donor, nil
}
