package change

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// addDamage enters the files that are damaged in only one of two copies. Records that the damage has cost are a change of their own.
func (j *judge) addDamage(before, after *model.Copy, own []dropped) {
	var missing []replica.Span
	for _, x := range own {
		missing = append(missing, replica.Span{From: *x.From, To: *x.To})
	}
	old := damageOf(before)
	now := damageOf(after)
	for _, d := range now {
		if !slices.ContainsFunc(old, d.isSame) && !spans.Overlaps(missing, d.From, d.To) {
			j.add(after, model.Change{Kind: model.ChangeDamaged, File: d.file})
		}
	}
	for _, d := range old {
		hasExpired := d.isOfBatches && d.To <= after.Log.LogStartOffset
		if !hasExpired && !slices.ContainsFunc(now, d.isSame) {
			j.add(after, model.Change{Kind: model.ChangeRepaired, File: d.file})
		}
	}
}

// damage is a damaged place of a log. Only that of batches has offsets.
type damage struct {
	file        string
	isOfBatches bool
	replica.Span
}

// isSame goes by the offsets too, because a repair or the cleaner can move batches into another file.
func (d damage) isSame(other damage) bool {
	if d.isOfBatches && other.isOfBatches && d.From < d.To {
		return other.From < d.To && d.From < other.To
	}
	return d.file == other.file
}

// damageOf returns the damaged batches of a copy, and its leader-epoch-checkpoint if Kafka rejects it or the batches contradict it.
// A torn end is left out, because a running broker has one too.
func damageOf(c *model.Copy) (list []damage) {
	l := c.Log
	for _, a := range l.DamagedBytes() {
		list = lists.AppendNew(list, damage{l.Segments[a.Segment].Log.Name, true, replica.Span{From: a.From, To: a.To}})
	}
	dir := l.Partition
	isRejected := dir.Epochs != nil && dir.Epochs.Malformed != nil
	if isRejected || (l.Corrected != nil && !c.Hot()) {
		list = append(list, damage{file: dir.EpochsFile.Name})
	}
	return list
}
