package model

import "kafsck/broker/clusterstate"

// Expiry describes a log whose records retention deletes entirely soon after its broker starts. The
// zero value means that this does not happen.
type Expiry struct {
	Records int64
	// Limit is the retention setting that the records exceed. ByDefault is set if no input has that setting, so that
	// Kafka's default was assumed.
	Limit     clusterstate.Setting
	ByDefault bool
	// InSeconds is set if all segments have timestamps in seconds. Kafka dates them to 1970, so the expiry
	// depends neither on the day of the start nor on the exact limit, and ByDefault is not set.
	InSeconds bool
}

// Configured reports whether the records expire because of a setting in the inputs, or because their timestamps are in
// seconds. It is false if the limit was only assumed.
func (e *Expiry) Configured() bool { return e.Records > 0 && !e.ByDefault }

// ExpiringCopy is a replica whose records all exceed a configured limit of retention.
type ExpiringCopy struct {
	Copy  *Copy
	Limit clusterstate.Setting
}
