package loss

import (
	"errors"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// CountKeys sets Loss.Keys and Partition.KeyEffects for a compacted topic. It runs after the known losses are set apart. The error is
// a failed read.
func (j *Finder) CountKeys() error {
	p := j.p
	var losses []*model.Loss
	for l := range lists.Pointers(p.Losses) {
		if l.Counts() && len(l.Copies) > 0 && len(l.MendedBy) == 0 {
			losses = append(losses, l)
		}
	}
	if len(losses) == 0 || !p.Compacted() || j.isInternalTopic() {
		return nil
	}
	effects, isKnown, err := keyEffects(p, losses)
	for _, l := range losses {
		l.Keys = &model.KeyCounts{IsUnknown: !isKnown}
	}
	p.KeyEffects = effects
	for at, effect := range effects {
		// Losses of other histories can have the same offsets, and each of a fork is wide.
		last, _ := slices.BinarySearchFunc(losses, at.Offset, func(l *model.Loss, offset int64) int { return 2*model.BoolToInt(*l.From > offset) - 1 })
		for _, l := range slices.Backward(losses[:last]) {
			if at.Offset < *l.To && (at.Epoch < 0 || slices.Contains(l.Epochs, at.Epoch)) {
				l.Keys.Count(effect)
				break
			}
		}
	}
	return err
}

// keyEffects is diff.KeyEffects for some losses. isKnown is false if the inputs lack keys that it needs.
func keyEffects(p *model.Partition, losses []*model.Loss) (effects map[diff.Position]diff.KeyEffect, isKnown bool, err error) {
	log := p.LossBaseline()
	if log == nil {
		log = p.StandIn()
	}
	if !log.Readable() || log.IsOutline || len(log.Log.Unread) > 0 {
		return nil, false, nil
	}
	offsets := map[*model.Copy][]replica.Span{}
	for _, whole := range losses {
		for l := range model.Pieces([]model.Loss{*whole}) {
			holder, found := lists.Find(p.Copies, func(c *model.Copy) bool {
				return c.Readable() && slices.Contains(l.Copies, c.Ref()) && c.Log.Lacks(*l.From, *l.To, bundle.Hashes) == nil
			})
			if !found || l.Estimated {
				return nil, false, nil
			}
			offsets[holder] = append(offsets[holder], replica.Span{From: *l.From, To: *l.To})
		}
	}
	var holders []diff.Witness
	for _, c := range p.Copies {
		if in := offsets[c]; in != nil {
			holders = append(holders, diff.Witness{Content: c.Content(), In: spans.Merge(in)})
		}
	}
	effects, err = diff.KeyEffects(log.Content(), holders)
	if bundle.IsMissing(err) || errors.Is(err, diff.ErrTooManyKeys) {
		return nil, false, nil
	}
	return effects, err == nil, err
}
