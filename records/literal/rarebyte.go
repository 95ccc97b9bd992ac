package literal

import (
	"bytes"
	"sync/atomic"
)

const (
	// stopCost is how many samples take as long as one stop of bytes.IndexByte.
	stopCost = 20
	// minSurveyed is the size of the smallest input that says something about the frequency of bytes.
	minSurveyed = 2 << 10
	// surveyEvery is the number of inputs after which the rarest byte is chosen again.
	surveyEvery = 256
)

// rareByte looks for a single text by the one of its bytes that is rarest in the input. If that is rare enough, the
// vector instructions of bytes.IndexByte are faster than sampling. It serves the processors for which index has
// no vector instructions of its own.
type rareByte struct {
	text     *text
	distance int // the least average distance between stops that pays
	inputs   atomic.Uint32
	chosen   atomic.Int32 // one more than the index of the byte in the text; 0 if none is rare
}

// in reports whether b contains the text. If sampling would be faster, it gives up, and known is false.
func (r *rareByte) in(b []byte) (found, known bool) {
	if len(b) < minSurveyed {
		return false, false
	}
	if r.inputs.Add(1)%surveyEvery == 1 {
		r.survey(b)
	}
	index := int(r.chosen.Load()) - 1
	if index < 0 {
		return false, false
	}
	at := index
	for range 2 * len(b) / r.distance {
		i := bytes.IndexByte(b[at:], r.text.bytes[index])
		if i < 0 {
			return false, true
		}
		if r.text.begins(b[at+i-index:]) {
			return true, true
		}
		at += i + 1
	}
	return false, false
}

func (r *rareByte) survey(b []byte) {
	chosen := 0
	least := len(b) / r.distance
	for i := range min(len(r.text.bytes), maxLength) {
		if n := bytes.Count(b, []byte{r.text.bytes[i]}); n < least {
			chosen = i + 1
			least = n
		}
	}
	r.chosen.Store(int32(chosen))
}
