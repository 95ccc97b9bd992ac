package model

import (
	"kafsck/diff"
	"kafsck/replica"
)

// OneSided returns a divergence between a wrong copy and a right one, of which only the holder has records in s.
func (p *Partition) OneSided(kind diff.Kind, s replica.Span, wrong, right, holder *Copy) Divergence {
	d := Divergence{A: right, B: wrong}
	d.Divergence = diff.Divergence{Kind: kind, From: s.From, To: s.To, CommonEnd: s.From, Bad: 1}
	if wrong == p.Ruling.LeaderCopy {
		d.A, d.B = wrong, right
		d.Bad = 0
	}
	d.Ruled = p.Ruling.Judged && d.A == p.Ruling.LeaderCopy
	for i, c := range []*Copy{d.A, d.B} {
		d.Sides[i] = diff.Side{Index: i, From: s.From, To: s.From, Epochs: []int32{}}
		if c == holder {
			d.Sides[i].To = s.To
			d.Sides[i].Epochs = append(d.Sides[i].Epochs, holder.Log.Epochs().In(s.From, s.To)...)
		}
	}
	return d
}
