package exportrun

import (
	"context"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/verdict/runbook"
)

// findPipelines describes, for kafsck-restore, the pipelines that read or write the exported topics.
func (x *Exporter) findPipelines(ctx context.Context) {
	if x.o.Redact {
		return
	}
	if x.o.isForRestore() {
		x.app.ComplainAll(x.trace.Errors) // the pipelines are undecided then, which makes the restore ask
		x.pipelines = x.trace.Pipelines
		x.dropProved()
		// A plan may have truncated output that an earlier export has. The steps restore that export too, with its own
		// rewinds, and these would write the saved output a second time.
		if slices.ContainsFunc(x.appliedPlans(), runbook.Planned.NeedsItsExport) {
			for i := range x.pipelines {
				x.pipelines[i].Rewinds, x.pipelines[i].Duplicates = []groupreset.Rewind{}, 0
			}
		}
		// The present logs do not show that the earlier exports have the lost records.
		for i := 0; x.o.Missing && len(x.Paths.Progress.Exports) > 0 && i < len(x.pipelines); i++ {
			x.pipelines[i].Rewinds = []groupreset.Rewind{}
			x.pipelines[i].Doubt = nil
		}
	}
	if len(x.removedTopics) == 0 {
		return
	}
	for _, p := range x.Inc.Pipelines(ctx) {
		// Restored input has new offsets, and the pipeline would process all of it again.
		if p.Undecided = slices.ContainsFunc(p.Inputs, func(topic string) bool { return x.removedTopics[topic] }); p.Undecided {
			x.pipelines = append(x.pipelines, p)
		}
	}
}
