package shard

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"slices"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/report"
	"kafsck/verdict/runbook"
	"kafsck/verdict/starts"
)

// chunkBytes keeps a line of state below 64 KiB, the limit of many line readers.
const chunkBytes = 45_000

// Writer adds what a merge needs to the JSON output of a shard.
type Writer struct {
	// JSON receives the ordinary output lines.
	JSON *report.JSON

	inc   *incident.Incident
	typed func(string) string
	state *encoder
	sum   hash.Hash
}

// NewWriter begins the output of a shard.
func NewWriter(out io.Writer, version string, spec Spec, run Run, inc *incident.Incident) *Writer {
	w := &Writer{inc: inc, typed: run.Paths.Typed, state: newEncoder(), sum: sha256.New()}
	w.JSON = report.NewJSON(io.MultiWriter(out, w.sum), run.Question.Verb, version)
	w.JSON.Shard(spec.Number, spec.Count, len(inc.Refs()), stateFormat, fingerprint(inc.Case), run.Flags)
	progress := &run.Paths.Progress
	run.Running = progress.Running
	run.Dead = progress.Dead
	run.NoOutage = progress.NoOutage
	run.Unfinished = run.Paths.Unfinished
	if run.Question.Verb == "triage" {
		run.LastStart = run.Scope.Metadata.OneDisk.LastStart()
	}
	first := prologue{Run: run, HotCopies: inc.HotCopies, Notes: inc.Case.Notes, Errors: saveErrors(slices.Concat(inc.Case.Errors, inc.Errors))}
	for _, cl := range inc.Clusters {
		first.Clusters = append(first.Clusters, saveCluster(cl))
	}
	w.state.encode(&first)
	return w
}

// Add saves the next partition.
func (w *Writer) Add(p *model.Partition) {
	w.state.encode(savePartition(p, w.inc.Clusters, w.typed))
}

// End writes the state and the checksum. notes and errs are those that arose after the partitions
// were judged, and s is the state of this shard alone.
func (w *Writer) End(notes []logdir.Note, errs []logdir.PathError, s runbook.State) {
	last := &epilogue{Evidence: w.inc.LaterEvidence(), Notes: notes, Errors: saveErrors(errs), Disks: saveDisks(s.Case.Disks, runbook.LostFolders(s))}
	if s.Case.HasOneBroker && s.TryPlan != nil {
		// This shard may not show that the broker is one of several, so it tries every log that may need a repair.
		starts.Judge(starts.Facts{Case: s.Case, Metadata: &s.Metadata, TryPlan: func(partitions []string) *plan.Plan {
			plan := s.TryPlan(partitions)
			last.Trial = saveTrial(partitions, plan)
			return plan
		}})
	}
	w.state.encode(last)
	w.state.zip.Close() // cannot fail: it writes to memory
	for chunk := range slices.Chunk(w.state.packed.Bytes(), chunkBytes) {
		w.JSON.ShardState(chunk)
	}
	w.JSON.ShardEnd(hex.EncodeToString(w.sum.Sum(nil)))
}
