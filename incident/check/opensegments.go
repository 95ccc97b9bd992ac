package check

import (
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// OpenSegments returns the finding about the removed segments that the broker of a log directory still has open, if there are any.
func OpenSegments(broker string, d *logdir.LogDir) []finding.Finding {
	segments := d.Process.Endangered()
	if len(segments) == 0 {
		return nil
	}
	var names []string
	for _, s := range segments {
		names = append(names, s.Name)
	}
	f := raise(finding.RemovedSegmentsOpen, damage, onBroker(broker, d.Path),
		words.Count(len(segments), "segment was", "segments were")+" removed while the broker runs, and it still serves the records")
	f.Count = len(segments)
	f.AddClaim("process %d has %s open", d.Process.ID, words.Few(names, 2))
	return only(f)
}
