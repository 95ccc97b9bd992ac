package receipt

import "kafsck/broker/groupreset"

// DryRun has the resets that the last dry run of kafsck-restore has shown, and that no run has made since. It is stored
// as one JSON document.
type DryRun struct {
	ClusterID string  `json:"clusterId"`
	Resets    []Shown `json:"resets"`
}

// Shown is one of those resets.
type Shown struct {
	groupreset.Done
	// Beyond means that the position was beyond the log end. Nothing shows that once the log has grown, or the client
	// has jumped to its end.
	Beyond bool `json:"beyond,omitempty"`
}
