package incident

import (
	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/replica"
)

// RemotePart is the offsets that a log serves from remote storage alone.
type RemotePart = model.RemotePart

// EarlierPart is a range of offsets below a log's first segment that some directory still has.
type EarlierPart = model.EarlierPart

// EpochRanges returns the offsets of a span that the entries of a leader-epoch-checkpoint give to each epoch.
func EpochRanges(entries epoch.Cache, in replica.Span) epoch.Lineage {
	return model.RangesOf(entries, in)
}
