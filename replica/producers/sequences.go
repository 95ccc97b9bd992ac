package producers

import (
	"fmt"
	"math"

	"kafsck/batch"
	"kafsck/internal/words"
	"kafsck/replica/anomaly"
)

// checkSequence compares a data batch with its producer's state before that batch. For example:
//
//	epoch: sequences    7: 0–9 | 7: 10–14 | 7: 17–19 | 7: 10–14 | 8: 0–4 | 7: 20–24
//	                                        gap        repeat              epoch back
//
// These are the checks that a leader applies to client requests (ProducerAppendInfo.checkProducerEpoch and
// checkSequence). Kafka accepts any sequence number from an unknown producer, so nothing is reported if the broker
// may have forgotten the producer. Nothing is reported either if a batch in between may be missing because of
// damage or compaction.
func (w *Watcher) checkSequence(p *Producer, position int64, h *batch.Header) {
	if p.breaks < 0 {
		w.checkFirstSequence(position, h)
		return
	}
	if h.ProducerEpoch == p.ProducerEpoch && h.BaseSequence == p.LastSequence+1 {
		return
	}
	if w.state.wentBackwards || w.forgotten(p, h) {
		return
	}
	if h.ProducerEpoch < p.ProducerEpoch {
		w.reportEpochBack(p, position, h, "batch")
		p.fenced = true // avoids a sequence anomaly for every later batch of the two epochs
		return
	}
	if h.BaseSequence < 0 || p.breaks != w.state.breaks || p.fenced {
		return // batches written by a coordinator have no sequence number
	}
	want, last := int32(0), "new producer epoch"
	if h.ProducerEpoch == p.ProducerEpoch && p.LastSequence >= 0 {
		want = batch.IncrementSequence(p.LastSequence, 1)
		last = fmt.Sprintf("previous batch at offset %d", p.LastOffset)
	}
	if h.BaseSequence == want {
		return
	}
	// Sequence numbers wrap at 2³¹. A jump of less than half that range is a gap, and a larger one is a repeat.
	ahead := int64(h.BaseSequence) - int64(want)
	if ahead < 0 {
		ahead += math.MaxInt32 + 1
	}
	kind := anomaly.SequenceGap
	if ahead >= 1<<30 {
		kind = anomaly.SequenceRepeat
	}
	if !w.Anomalies.Room(kind) {
		return
	}
	detail := fmt.Sprintf("producer %d, epoch %d (%s): %d sequence numbers are missing", h.ProducerID, h.ProducerEpoch, last, ahead)
	if kind == anomaly.SequenceRepeat {
		detail = fmt.Sprintf("producer %d, epoch %d (%s): these sequence numbers were already used", h.ProducerID, h.ProducerEpoch, last)
	}
	a := w.batchAnomaly(kind, position, h)
	a.Want, a.Got, a.Detail = fmt.Sprintf("sequence %d", want), fmt.Sprintf("sequence %d", h.BaseSequence), detail
	w.Anomalies.Add(a)
}

// checkFirstSequence reports a producer whose first batch does not begin with 0, in a log that has every record so far.
func (w *Watcher) checkFirstSequence(position int64, h *batch.Header) {
	hasAllRecords := w.state.First == 0 && w.state.Complete && w.state.breaks == 0
	if h.BaseSequence <= 0 || !hasAllRecords || !w.Anomalies.Room(anomaly.FirstSequence) {
		return
	}
	a := w.batchAnomaly(anomaly.FirstSequence, position, h)
	a.Want = "sequence 0"
	a.Got = fmt.Sprintf("sequence %d", h.BaseSequence)
	a.Detail = fmt.Sprintf("the log lacks the first %s of producer %d", words.Quantity(h.BaseSequence, "record"), h.ProducerID)
	w.Anomalies.Add(a)
}

// checkMarker compares a marker with its producer's state before that marker.
//
// Source: ProducerAppendInfo.appendEndTxnMarker, checkCoordinatorEpoch and checkProducerEpoch.
func (w *Watcher) checkMarker(p *Producer, position int64, h *batch.Header, c *batch.Control) {
	if w.state.wentBackwards {
		return
	}
	if h.ProducerEpoch < p.ProducerEpoch && p.lastEvent() >= 0 && !w.forgotten(p, h) {
		w.reportEpochBack(p, position, h, "marker")
	}
	if p.LastMarker >= 0 && c.CoordinatorEpoch < p.CoordinatorEpoch && w.Anomalies.Room(anomaly.CoordinatorEpochBack) {
		a := w.batchAnomaly(anomaly.CoordinatorEpochBack, position, h)
		a.Want, a.Got = fmt.Sprintf("coordinator epoch %d or above", p.CoordinatorEpoch), fmt.Sprint(c.CoordinatorEpoch)
		a.Detail = fmt.Sprintf("producer %d, epoch %d, previous marker at offset %d", h.ProducerID, h.ProducerEpoch, p.LastMarker)
		w.Anomalies.Add(a)
	}
}

func (w *Watcher) reportEpochBack(p *Producer, position int64, h *batch.Header, what string) {
	// A leader accepts an older epoch only once it has forgotten the producer, and after a pause that is no fault.
	mayHaveExpired := !p.open() && p.Timestamp >= 0 && h.MaxTimestamp-p.Timestamp >= shortestExpiry.Milliseconds()
	if mayHaveExpired || !w.Anomalies.Room(anomaly.ProducerEpochBack) {
		return
	}
	a := w.batchAnomaly(anomaly.ProducerEpochBack, position, h)
	a.Want, a.Got = fmt.Sprintf("producer epoch %d or above", p.ProducerEpoch), fmt.Sprint(h.ProducerEpoch)
	a.Detail = fmt.Sprintf("%s of producer %d, which already used epoch %d at offset %d", what, h.ProducerID, p.ProducerEpoch, p.lastEvent())
	w.Anomalies.Add(a)
}

// forgotten reports whether the broker may have forgotten the producer before it accepted a batch. That happens
// when the producer expires or its batches fall below the log start offset.
func (w *Watcher) forgotten(p *Producer, h *batch.Header) bool {
	isDeleted := p.lastEvent() < w.floor || h.BaseOffset < w.floor
	hasExpired := p.Timestamp >= 0 && h.MaxTimestamp-p.Timestamp >= producerExpiry.Milliseconds()
	// A restore keeps the original timestamps, so they do not show how long ago the last one ran with the same id.
	isNewRestore := batch.IsRestoreProducer(h.ProducerID) && h.BaseSequence == 0
	return isDeleted || hasExpired || isNewRestore
}

// batchAnomaly returns an anomaly that is located at a batch.
func (w *Watcher) batchAnomaly(kind anomaly.Kind, position int64, h *batch.Header) anomaly.Anomaly {
	a := w.newAnomaly(kind)
	a.Position, a.Length = position, h.Size()
	return anomaly.AtBatch(a, h)
}

// reportOverflow reports that some producers were not checked, if there were too many.
func (w *Watcher) reportOverflow() {
	if !w.state.Overflow {
		return
	}
	a := w.newAnomaly(anomaly.ProducersNotCompared)
	a.Position, a.Detail = -1, fmt.Sprintf("the log has more than %d producers, so the rest of them and the later .txnindex and .snapshot files were not checked", maxProducers())
	w.SkipCheck(w.Partition.Dir, a.Detail)
	w.Anomalies.Add(a)
}

// reportInvalidMarker reports a control batch that has a producer id but is not a transaction marker.
func (w *Watcher) reportInvalidMarker(position int64, h *batch.Header, raw []byte) {
	if !w.Anomalies.Room(anomaly.MarkerInvalid) {
		return
	}
	a := w.batchAnomaly(anomaly.MarkerInvalid, position, h)
	a.Want, a.Got = "an ABORT or COMMIT record", "none"
	v := batch.View{Header: *h, Raw: raw}
	for r, err := range v.Records(nil) {
		if err != nil {
			a.Got = err.Error()
			break
		}
		c, err := batch.ParseControl(r.Key, r.Value)
		if a.Got = c.Type.String(); err != nil {
			a.Got = err.Error()
		}
		break
	}
	a.Detail = fmt.Sprintf("producer %d, epoch %d", h.ProducerID, h.ProducerEpoch)
	w.Anomalies.Add(a)
}
