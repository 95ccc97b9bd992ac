package verdict

import (
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// DiskMove is a replica that a running broker has not finished moving to another of its disks.
type DiskMove struct {
	Name string
	// Copied is the log end offset of the new copy, and End that of the replica.
	Copied, End int64
}

// addMove notes a -future directory of the broker that was compared with the cluster. Its partition is in sync meanwhile, even if
// Kafka has given the move up.
func (a *Asked) addMove(p *model.Partition) {
	future, found := lists.Find(p.Copies, func(c *model.Copy) bool { return c.State == replica.Future && c.Readable() })
	if found && a.IsLocked {
		a.Moves = append(a.Moves, DiskMove{Name: p.Name, Copied: future.Log.LogEndOffset, End: p.Asked.End})
	}
}
