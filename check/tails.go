package check

import (
	"cmp"
	"fmt"

	"kafsck/broker"
	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/replica"
)

// later counts the segments behind one that hold anything.
func (v *view) later(segment int) int {
	n := 0
	for _, s := range v.log.Segments[segment+1:] {
		if s.Log.Size > 0 {
			n++
		}
	}
	return n
}

// cutsOff reports whether the next start deletes good segments behind the zeros at the end of a sealed one.
func (v *view) cutsOff(a replica.Anomaly) bool {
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

// zeroTailFate says what the next start does with the zeros at the end of a segment, and what that leaves
// to do: in the newest segment they are cut off or stop the broker, in a sealed one they are passed over
// or cost all that follows. "" where the copy does not tell.
func (v *view) zeroTailFate(a replica.Anomaly) (x startAdvice) {
	n := v.later(a.Segment)
	if n == 0 {
		return v.zerosAtEnd(a)
	}
	behind := v.log.Segments[a.Segment+1].BaseOffset
	at := behind // no offset is missing between the zeros and the next segment
	if a.From >= 0 {
		at = a.From
	}
	if cut, ok := v.startAction(a.Segment, broker.ActTruncate); ok && cut.From < cut.ToOffset {
		at = min(at, cut.From) // damage before the zeros
	}
	drops := fmt.Sprintf("cut the log at offset %d and delete the %s after it, with %s", at, words.Count(n, "segment", "segments"), span(behind, v.log.LogEndOffset))
	const cuts = "kafsck repair plan cuts the zeros off and keeps what follows"
	switch v.reading(a.Segment) {
	case readRecovered, readDropped:
		x.kafka = fmt.Sprintf("The next start reads this segment (no clean shutdown marker, recovery point below %d). It will %s.", behind, drops)
		if v.reading(a.Segment) == readDropped {
			x.kafka = "The next start deletes this segment and the later ones, because of an earlier fault in the log."
		}
		x.next = "Do not start this broker as it is: " + cuts + "; kafsck predict start shows what a start deletes."
		x.byHand = "Do not start this broker as it is: kafsck predict start shows what a start deletes."
	case readNever:
		x.kafka = fmt.Sprintf("With the clean shutdown marker the start leaves the zeros where they are, and readers skip to the next segment. A start without the marker that reads this segment (recovery point below %d) would %s.", behind, drops)
		x.next = "Leave .kafka_cleanshutdown where it is until they are gone: " + cuts + "."
		x.byHand = "Leave .kafka_cleanshutdown where it is until the zeros are gone."
	case readBelow:
		x.kafka = fmt.Sprintf("The next start does not read this segment: it is below the recovery point. Readers skip to the next one. A start with a recovery point below %d would %s.", behind, drops)
		x.next = "Do not lower or delete the recovery point before they are gone: " + cuts + "."
		x.byHand = "Do not lower or delete the recovery point before the zeros are gone."
	case readAlone:
		x.kafka = words.If(v.log.Segments[a.Segment].Index == nil, "The .index of this segment is missing", "Kafka refuses the .txnindex of this segment") +
			", so the next start reads only this one: it cuts the zeros off and keeps what follows."
		x.next = "Nothing for these zeros: the start cuts them off. kafsck repair plan does it beforehand."
		x.byHand = "Nothing for these zeros: the start cuts them off."
	}
	return x
}

// zerosAtEnd: behind the zeros there is no batch.
func (v *view) zerosAtEnd(a replica.Anomaly) (x startAdvice) {
	switch v.reading(a.Segment) {
	case readNever:
		if l := v.loaded(); l.Outcome != broker.BrokerAborts || l.File != v.log.Segments[a.Segment].Log.Name {
			if v.last(a.Segment) {
				return v.tornWithMarker() // too few zeros for a batch header
			}
			return x
		}
		x.kafka = "With the clean shutdown marker the start aborts (CorruptRecordException): it looks for the log end in these bytes."
		x.next = "kafsck repair plan cuts the zeros off; until then the broker cannot start with the marker."
		x.byHand = "The broker cannot start with the marker until the zeros are gone."
	case readRecovered, readAlone:
		x.kafka = "The next start cuts the zeros off."
		x.next = "Nothing for the zeros: the start cuts them off, and so does kafsck repair plan."
		x.byHand = "Nothing for the zeros: the start cuts them off."
	case readDropped:
		x.kafka = "The next start deletes this segment, because of an earlier fault in the log."
		x.byHand = "See the other findings of this log before the broker starts; kafsck predict start shows what a start deletes."
		x.next = x.byHand
	default:
		return x
	}
	if v.lacks != "" {
		x.add("But records of this copy are gone with them: a replica that holds them must lead, not this one (kafsck diff).")
	}
	return x
}

// tornWithMarker says what a clean start makes of a torn batch. Kafka looks for the log end from the last
// index entry on, and takes the base offset of the segment if that entry points at the torn batch.
func (v *view) tornWithMarker() (x startAdvice) {
	switch l := v.loaded(); {
	case l == nil || l.Outcome != broker.OK:
		return x
	case v.reading(len(v.log.Segments)-1) != readNever:
		return startAdvice{kafka: "The next start rebuilds an index of this segment, and so cuts these bytes off in spite of the clean shutdown marker."}
	case l.LogEndOffset < v.log.LogEndOffset:
		x.kafka = fmt.Sprintf("With the clean shutdown marker the bytes stay, and the log end falls to %d, because the last entry of the .index points at the torn batch: newer epochs are cut from leader-epoch-checkpoint, intact records from %[1]d on become invisible, and new ones take their offsets.", l.LogEndOffset)
	default:
		x.kafka = fmt.Sprintf("With the clean shutdown marker the bytes stay. The log end is right (%d) and no intact record is lost, but new batches are written after these bytes, where readers fail.", l.LogEndOffset)
	}
	x.next = "kafsck repair plan cuts these bytes off; a start with the marker does not."
	x.byHand = "A start with the marker does not cut these bytes off: see kafsck predict start first."
	if v.lacks != "" {
		x.add("Records below the high watermark are gone from this copy: a replica that holds them must lead, not this one (kafsck diff).")
	}
	return x
}

// tailFate puts what the next start does with a torn or zero tail into its finding.
func (v *view) tailFate(f *finding.Finding, a replica.Anomaly) {
	var x startAdvice
	switch {
	case f.Code == finding.ZeroTail:
		if a.Kind == replica.BadChecksum { // the zeros begin inside it
			a = *v.zeros
		}
		x = v.zeroTailFate(a)
	case f.Code == finding.TornTail && v.marker() && v.last(a.Segment):
		x = v.tornWithMarker()
	}
	f.Kafka, f.Next, f.ByHand = x.kafka, cmp.Or(x.next, f.Next), x.byHand
}
