package transactions

// maxCarriedOver limits Tally.CarriedOver. One fault adds at most one entry for each producer.
const maxCarriedOver = 1024

// noteEpoch is called before a batch is added to t. A transaction has one producer epoch, so a batch with another one
// shows that the batches so far belong to an earlier transaction, whose marker the log lacks.
func (w *Watcher) noteEpoch(t *Transaction, epoch int16) {
	if t.Batches == 0 || t.ProducerEpoch == epoch {
		return
	}
	part := *t
	w.noteInterruptions(&part)
	w.earlier[t.ProducerID] = &part
}

// noteCarriedOver lists the batches of earlier transactions that the marker of t has ended.
func (w *Watcher) noteCarriedOver(t *Transaction) {
	earlier := w.earlier[t.ProducerID]
	delete(w.earlier, t.ProducerID)
	if t.hasLaterMarker() {
		earlier = t
	}
	if earlier == nil || t.State == Open || earlier.Records == 0 {
		return
	}
	part := *earlier
	part.State = t.State
	part.Marker = t.Marker
	part.MarkerEpoch = t.MarkerEpoch
	part.MarkerMs = t.MarkerMs
	part.waits = false
	if len(w.CarriedOver) == maxCarriedOver {
		w.CarriedOver = w.CarriedOver[1:]
	}
	w.CarriedOver = append(w.CarriedOver, part)
}

// hasLaterMarker reports whether the marker is from a later transaction than the last batch. Transaction version 2 writes
// a transaction's own marker under the next producer epoch, so only a higher one shows that.
func (t *Transaction) hasLaterMarker() bool {
	return t.Batches > 0 && int(t.MarkerEpoch) > int(t.ProducerEpoch)+1
}
