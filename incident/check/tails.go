package check

import (
	"cmp"
	"fmt"

	"kafsck/broker"
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/replica/anomaly"
)

// later counts the non-empty segments after a given one.
func (v *view) later(segment int) int {
	n := 0
	for _, s := range v.Segments[segment+1:] {
		if s.Log.Size > 0 {
			n++
		}
	}
	return n
}

// cutsOff reports whether the next start deletes intact segments because an earlier, closed segment ends in zeros.
func (v *view) cutsOff(a anomaly.Anomaly) bool {
	if v.later(a.Segment) == 0 {
		return false
	}
	r := v.reading(a.Segment)
	return r == readRecovered || r == readDropped
}

// startAdvice is what the next start does with a tail, and the finding's Next and ByHand for that case.
type startAdvice struct{ kafka, next, byHand string }

// add appends a sentence to the advice.
func (x *startAdvice) add(sentence string) {
	x.next += " " + sentence
	x.byHand += " " + sentence
}

// zeroTailFate says what the next start does with zeros at the end of a segment, and what the operator should do. In
// the newest segment, the start truncates them or fails. In a closed segment, it either ignores them or deletes
// everything after them. The result is empty if the copy does not show which.
func (v *view) zeroTailFate(a anomaly.Anomaly) (x startAdvice) {
	n := v.later(a.Segment)
	if n == 0 {
		return v.zerosAtEnd(a)
	}
	behind := v.Segments[a.Segment+1].BaseOffset
	at := behind // no offset is missing between the zeros and the next segment
	if a.From >= 0 {
		at = a.From
	}
	if cut, ok := v.startAction(a.Segment, broker.ActTruncate); ok && cut.From < cut.ToOffset {
		at = min(at, cut.From) // damage before the zeros
	}
	drops := fmt.Sprintf("truncate the log at offset %d and delete the following %s (%s)", at, words.Quantity(n, "segment"), span(behind, v.LogEndOffset))
	const cuts = "kafsck repair plan removes the zeros and keeps the later segments"
	switch v.reading(a.Segment) {
	case readRecovered, readDropped:
		x.kafka = fmt.Sprintf("The next start recovers this segment, because the shutdown was unclean and the recovery point is below %d. It will %s.", behind, drops)
		if v.reading(a.Segment) == readDropped {
			x.kafka = "The next start deletes this segment and the later ones, because of an earlier fault in the log."
		}
		x.next = "Do not start this broker yet. " + cuts + ". kafsck predict start shows what a start would delete."
		x.byHand = "Do not start this broker yet. kafsck predict start shows what a start would delete."
	case readNever:
		x.kafka = fmt.Sprintf("After this clean shutdown, the start leaves the zeros in place, and readers skip to the next segment. An unclean start with a recovery point below %d would %s.", behind, drops)
		x.next = "Keep .kafka_cleanshutdown until the zeros are removed. " + cuts + "."
		x.byHand = "Keep .kafka_cleanshutdown until the zeros are removed."
	case readBelow:
		x.kafka = fmt.Sprintf("The next start does not recover this segment, because it is below the recovery point. Readers skip to the next segment. A start with a recovery point below %d would %s.", behind, drops)
		x.next = "Do not lower or delete the recovery point until the zeros are removed. " + cuts + "."
		x.byHand = "Do not lower or delete the recovery point until the zeros are removed."
	case readAlone:
		x.kafka = words.If(v.Segments[a.Segment].Index == nil, "The .index of this segment is missing", "Kafka refuses the .txnindex of this segment") +
			", so the next start recovers only this segment. It removes the zeros and keeps the later segments."
		x.next = "The zeros need no action, because the start removes them. kafsck repair plan can remove them beforehand."
		x.byHand = "The zeros need no action, because the start removes them."
	}
	return x
}

// zerosAtEnd covers zeros that no batch follows.
func (v *view) zerosAtEnd(a anomaly.Anomaly) (x startAdvice) {
	switch v.reading(a.Segment) {
	case readNever:
		if l := v.loaded(); l.Outcome != broker.BrokerAborts || l.File != v.Segments[a.Segment].Log.Name {
			if v.last(a.Segment) {
				return v.tornWithMarker() // too few zeros for a batch header
			}
			return x
		}
		x.kafka = "With the clean shutdown marker present, the start aborts (CorruptRecordException), because it looks for the log end in these bytes."
		x.next = "kafsck repair plan removes the zeros. Until then, the broker cannot start while .kafka_cleanshutdown exists."
		x.byHand = "The broker cannot start while both the zeros and .kafka_cleanshutdown exist."
	case readRecovered, readAlone:
		x.kafka = "The next start removes the zeros."
		x.next = "The zeros need no action, because the start removes them. kafsck repair plan can remove them beforehand."
		x.byHand = "The zeros need no action, because the start removes them."
	case readDropped:
		x.kafka = "The next start deletes this segment, because of an earlier fault in the log."
		x.byHand = "See the other findings of this log before the broker starts; kafsck predict start shows what a start deletes."
		x.next = x.byHand
	default:
		return x
	}
	if v.lacks != "" {
		x.add("However, this replica has lost records. Elect another replica that has them (see kafsck diff).")
	}
	return x
}

// tornWithMarker says what a clean start makes of a torn batch. Kafka looks for the log end from the last
// index entry on, and takes the base offset of the segment if that entry points at the torn batch.
func (v *view) tornWithMarker() (x startAdvice) {
	switch l := v.loaded(); {
	case l == nil || l.Outcome != broker.OK:
		return x
	case v.reading(len(v.Segments)-1) != readNever:
		return startAdvice{kafka: "The next start rebuilds an index of this segment, so it removes these bytes even though the shutdown was clean."}
	case l.LogEndOffset < v.LogEndOffset:
		x.kafka = fmt.Sprintf("After this clean shutdown, Kafka keeps the bytes. The last .index entry points at them, so the log end offset drops to %d. "+
			"Intact records from offset %[1]d on become unreadable, their offsets are reused, and newer epochs are dropped from leader-epoch-checkpoint.", l.LogEndOffset)
	default:
		x.kafka = fmt.Sprintf("After this clean shutdown, Kafka keeps the bytes. The log end offset (%d) is correct and no intact record is lost. "+
			"But new batches are appended after these bytes, and readers fail there.", l.LogEndOffset)
	}
	x.next = "kafsck repair plan removes these bytes. A start after a clean shutdown does not."
	x.byHand = "A start after a clean shutdown does not remove these bytes. Run kafsck predict start first."
	if v.lacks != "" {
		x.add("This replica has lost records below its high watermark. Elect another replica that has them (see kafsck diff).")
	}
	return x
}

// tailFate adds to the finding about a torn or zeroed tail what the next start does with it.
func (v *view) tailFate(f *finding.Finding, a anomaly.Anomaly) {
	var x startAdvice
	switch {
	case f.Code == finding.ZeroTail:
		if a.Kind == anomaly.BadChecksum { // the zeros begin inside it
			a = *v.zeros
		}
		x = v.zeroTailFate(a)
	case f.Code == finding.TornTail && v.marker() && v.last(a.Segment):
		x = v.tornWithMarker()
	}
	f.Kafka, f.Next, f.ByHand = x.kafka, cmp.Or(x.next, f.Next), x.byHand
}
