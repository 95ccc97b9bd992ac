package payloads

import (
	"fmt"
	"slices"
)

// record is a data record of one log.
type record struct {
	*written
	offset    int64
	key       string
	body      string // key, value and headers
	timestamp int64
	// outcome is "committed", "aborted" or "open". A record outside of transactions is committed.
	outcome string
	// hasOwnMarker is set if the same leader has written the marker. A later one may end another transaction.
	hasOwnMarker bool
}

func bodyOf(key, value []byte, header string) string {
	return fmt.Sprintf("%q %v %q %v %q", key, key == nil, value, value == nil, header)
}

// recordsOf returns the records that a log had before it was cleaned.
func recordsOf(b *broker) (list []record) {
	outcome := "open"
	markerEpoch := int32(-1)
	for _, w := range slices.Backward(b.log) {
		if w.Control {
			outcome = map[bool]string{true: "committed", false: "aborted"}[w.commits]
			markerEpoch = w.Epoch
			continue
		}
		for i, r := range slices.Backward(w.Records) {
			x := record{written: w, offset: w.BaseOffset + int64(i), key: string(r.Key), timestamp: max(r.Timestamp, w.AppendTime), outcome: "committed"}
			header := ""
			for _, h := range r.Headers {
				header += string(h.Value)
			}
			x.body = bodyOf(r.Key, r.Value, header)
			if w.Transactional {
				x.outcome = outcome
				x.hasOwnMarker = markerEpoch == w.Epoch
			}
			list = append(list, x)
		}
	}
	slices.Reverse(list)
	return list
}

func (r *record) sequence() int64 { return int64(r.Producer.Sequence) + r.offset - r.BaseOffset }

func (r *record) isRetryOf(o *record) bool {
	if r.Producer == nil || o.Producer == nil {
		return false
	}
	isSameNumber := r.Producer.Epoch == o.Producer.Epoch && r.sequence() == o.sequence()
	return isSameNumber && r.body == o.body && (r.AppendTime > 0 || r.timestamp == o.timestamp)
}

func (r *record) isInPlaceOf(o *record) bool {
	return r.offset == o.offset && r.body == o.body && r.timestamp == o.timestamp
}

// ownRecords returns the records of a log that another log has never fetched.
func ownRecords(b, other *broker) []record {
	return slices.DeleteFunc(recordsOf(b), func(r record) bool { return slices.Contains(other.log, r.written) })
}

// unmatched returns how many of the wanted records are left if each offered one stands for at most one of them. It
// finds a maximum matching by augmenting paths.
func unmatched(wanted, offered []record, standsFor func(offered, wanted *record) bool) (left int) {
	partner := map[int]int{}
	var assign func(w int, tried map[int]bool) bool
	assign = func(w int, tried map[int]bool) bool {
		for o := range offered {
			if tried[o] || !standsFor(&offered[o], &wanted[w]) {
				continue
			}
			tried[o] = true
			if other, isTaken := partner[o]; !isTaken || assign(other, tried) {
				partner[o] = w
				return true
			}
		}
		return false
	}
	for w := range wanted {
		if !assign(w, map[int]bool{}) {
			left++
		}
	}
	return left
}
