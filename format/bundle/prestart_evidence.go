package bundle

// Stop says whether a log directory had the marker of a clean shutdown. It is "" in the files of earlier releases.
type Stop string

// The values of Stop. A start that fails after it has removed the marker also leaves UncleanStop.
const (
	CleanStop   Stop = "clean"
	UncleanStop Stop = "unclean"
)

// EndsBelowWatermark reports whether the log lacked the offsets from Last.End up to its own high watermark.
func (l *LogEnd) EndsBelowWatermark() bool {
	isUnread := l.Last == LastBatch{} && len(l.Segments) == 0
	return !isUnread && l.HighWatermark != nil && *l.HighWatermark > l.Last.End
}

// Grade records that a run found no committed record lost among those that a start has truncated, or may have truncated.
// It outlives the metadata that showed this.
type Grade struct {
	TimeMs int64 `json:"timeMs"`
	// From is the first offset that was graded. The grade reaches to the end of the kept batches.
	From           int64         `json:"from"`
	NeverCommitted []GradedRange `json:"neverCommitted,omitempty"`
	// Resent are the offsets whose records the log had in other batches.
	Resent []GradedRange `json:"resent,omitempty"`
	// AssumesFlush is set if the grade is right only if a leader completed a shutdown that it is known to have begun.
	AssumesFlush bool `json:"assumesFlush,omitempty"`
}

// GradedRange is the offsets [From, To) of a Grade, with the evidence on them.
type GradedRange struct {
	From   int64  `json:"from"`
	To     int64  `json:"to"`
	Claim  string `json:"claim,omitempty"`
	Source string `json:"source,omitempty"`
}
