package watch

import "kafsck/batch"

// Marker decodes the record of a COMMIT or ABORT marker. ok is false if the control batch is empty,
// malformed or of another type.
func Marker(h *batch.Header, raw []byte) (c batch.Control, timestamp int64, ok bool) {
	if raw == nil || h.RecordCount < 1 {
		return batch.Control{}, 0, false
	}
	v := batch.View{Header: *h, Raw: raw}
	for r, err := range v.Records(nil) {
		if err != nil {
			break
		}
		c, err := batch.ParseControl(r.Key, r.Value)
		if err != nil || c.Type != batch.ControlAbort && c.Type != batch.ControlCommit {
			break
		}
		return c, r.Timestamp, true
	}
	return batch.Control{}, 0, false
}
