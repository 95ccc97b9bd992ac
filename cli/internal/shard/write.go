package shard

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"slices"

	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/report"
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
	first := prologue{Run: run, HotCopies: inc.HotCopies, Notes: inc.Case.Notes, Errors: saveErrors(slices.Concat(inc.Case.Errors, inc.Errors))}
	for _, cl := range inc.Clusters {
		first.Clusters = append(first.Clusters, saveCluster(cl))
	}
	w.state.encode(&first)
	return w
}

// Add saves the next partition.
func (w *Writer) Add(p *incident.Partition) {
	w.state.encode(savePartition(p, w.inc.Clusters, w.typed))
}

// End writes the state and the checksum. notes and errs are those that arose after the partitions
// were judged.
func (w *Writer) End(notes []logdir.Note, errs []logdir.PathError) {
	w.state.encode(&epilogue{w.inc.LaterEvidence(), notes, saveErrors(errs)})
	w.state.zip.Close() // cannot fail: it writes to memory
	for chunk := range slices.Chunk(w.state.packed.Bytes(), chunkBytes) {
		w.JSON.ShardState(chunk)
	}
	w.JSON.ShardEnd(hex.EncodeToString(w.sum.Sum(nil)))
}
