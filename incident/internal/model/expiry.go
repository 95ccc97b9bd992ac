package model

import "kafsck/internal/admin/clusterstate"

// Expiry says that retention deletes all records of a log soon after its broker's start. The zero value
// says that it does not.
type Expiry struct {
	Records int64
	// Limit is the setting that the records exceed. ByDefault is set if no input sets it, so that the
	// expiry rests on Kafka's default.
	Limit     clusterstate.Setting
	ByDefault bool
}

// Configured reports whether records expire by a setting that is among the inputs.
func (e *Expiry) Configured() bool { return e.Records > 0 && !e.ByDefault }
