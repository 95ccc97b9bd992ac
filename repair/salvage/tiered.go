package salvage

import (
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/past"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// withoutOffloaded leaves out the copies that end at or below an empty live log with a remote part. Local retention has
// removed their records from that log, and remote storage has them.
func (w *partitionBuilder) withoutOffloaded(usable []*source) []*source {
	empty := w.longestEmpty()
	if empty == nil || len(w.opt.Prefer) > 0 {
		return usable
	}
	if _, hasRemotePart := assemble.RemoteStart(w.p, empty.Copy); !hasRemotePart {
		return usable
	}
	if slices.ContainsFunc(usable, func(x *source) bool { return x.Usable.To > empty.LogEndOffset }) {
		return usable
	}
	return nil
}

// joinRemotePart makes the first local segment begin where the remote ones end, if a segment between them is lost.
// Consumers skip a gap in a segment, but get OFFSET_OUT_OF_RANGE for offsets that no segment covers.
func (w *partitionBuilder) joinRemotePart() {
	segments := &w.result.segments
	lost, isLost := past.LostBeforeUpload(w.p, w.ref.Copy)
	if isLost && lost.From < (*segments)[0].Base {
		segments.At(lost.From)
	}
}

// refuseShortOfRemote refuses a result that ends below its remote segments. Every replica gets the result, so the next
// leader would give their offsets to new records.
func (w *partitionBuilder) refuseShortOfRemote() error {
	uploaded := w.p.UploadedEnd(w.ref.Copy)
	if uploaded <= w.result.end {
		return nil
	}
	return w.refuse("remote storage has " + words.Offsets(w.result.end, uploaded) + ", but the salvaged log would end before them, and Kafka would reuse those offsets. " +
		"Add a replica that has them, or put the .log files of those remote segments into a copy of the partition")
}

func (w *partitionBuilder) refuse(why string) error {
	return assemble.Refusef("%s cannot be salvaged without harm to its remote segments; --partition selects the others. The reason: %s", w.p.Name, why)
}

// keepRemoteProducers carries over the state that the producers had at the end of the log's remote part.
func (w *partitionBuilder) keepRemoteProducers(n *assemble.NewLog) {
	x := w.ref
	if len(w.line) > 0 && w.line[0].from < x.Segments[0].BaseOffset {
		x = w.line[0].src
	}
	file, producers := n.KeepFirstSnapshot(x.t, x.Partition)
	if file == nil && w.result.txns {
		w.note("the producer snapshot at offset %d is missing or damaged. If a transaction began in remote storage and was aborted later, consumers can get its records", n.Segments[0].Base)
	}
	w.addInput(x.Partition, file)
	for _, p := range producers {
		if p.CurrentTxnFirstOffset >= 0 && !w.result.hasMarker[p.ProducerID] {
			w.result.open[p.ProducerID] = plan.OpenTxn{ProducerID: p.ProducerID, Epoch: p.ProducerEpoch, From: p.CurrentTxnFirstOffset}
		}
	}
}

func (w *partitionBuilder) noteRemoteListLoss() {
	if w.p.Topic == internaltopic.RemoteLogMetadata.String() && len(w.Gaps) > 0 {
		w.note(assemble.RemoteListLoss)
	}
}
