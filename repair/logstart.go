package repair

import (
	"kafsck/incident/model"
	"kafsck/repair/assemble"
)

// MayUndoDeletion reports whether a new line in log-start-offset-checkpoint could bring back deleted records of a copy.
func MayUndoDeletion(p *model.Partition, c *model.Copy) bool {
	return len(assemble.ChooseLogStart(p, c, -1, c.Log.LogEndOffset).Effects) > 0
}
