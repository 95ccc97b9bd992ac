package repair

import (
	"kafsck/incident/model"
	"kafsck/repair/assemble"
)

// ProvesLogStart reports whether the other files prove the log start of a copy whose log-start-offset-checkpoint is
// malformed, empty or missing. A plan then writes that offset, so that no deleted record reappears.
func ProvesLogStart(p *model.Partition, c *model.Copy) bool {
	_, known := assemble.RecoverLogStart(p, c)
	return known
}

// MayUndoDeletion reports whether a new line in log-start-offset-checkpoint could bring back deleted records of a copy.
func MayUndoDeletion(p *model.Partition, c *model.Copy) bool {
	return len(assemble.ChooseLogStart(p, c, -1, c.Log.LogEndOffset).Effects) > 0
}
