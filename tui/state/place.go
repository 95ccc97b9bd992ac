package state

import "kafsck/incident/model"

// Place is where the user has asked a list of records to open. The zero value is its start.
type Place struct{ Offset, TimeMs *int64 }

// ShownCopy returns the copy whose records stand for a partition: the leader's, or else the first. It may be nil.
func ShownCopy(p *model.Partition) *model.Copy {
	if p.Ruling.LeaderCopy == nil && len(p.Copies) > 0 {
		return p.Copies[0]
	}
	return p.Ruling.LeaderCopy
}

// ShownLog identifies the log of ShownCopy without holding on to it.
type ShownLog struct {
	ID        string // as for CopyNamed; "" if there is no log that can be read
	IsLeaders bool
}

// ShownLogOf returns the log whose records stand for a partition.
func ShownLogOf(p *model.Partition) ShownLog {
	c := ShownCopy(p)
	if !c.Readable() || len(c.Log.Segments) == 0 {
		return ShownLog{}
	}
	return ShownLog{c.Log.Segments[0].Log.Path, c == p.Ruling.LeaderCopy}
}
