package keep

import (
	"kafsck/incident/model"
	"kafsck/internal/spans"
)

// missedPieces returns the records that a replica keeps because it has missed a tombstone or a marker. Leader epochs do not
// show that the other replicas lack them, and they are gone once that replica fetches the partition again.
func missedPieces(p *model.Partition) (list []Piece) {
	for _, m := range p.Missed {
		c := p.HolderOf(m)
		for _, run := range c.Log.Lineage {
			for _, s := range spans.Clip(m.Ranges, run.From, run.To) {
				list = append(list, Piece{s, run.Epoch, c})
			}
		}
	}
	return list
}
