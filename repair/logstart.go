package repair

import (
	"kafsck/incident"
	"kafsck/repair/internal/assemble"
)

// ProvesLogStart reports whether the other files prove the log start of a copy whose log-start-offset-checkpoint is
// malformed. A plan then writes that offset, so that no deleted record reappears.
func ProvesLogStart(p *incident.Partition, c *incident.Copy) bool {
	_, known := assemble.RecoverLogStart(p, c)
	return known
}
