package batches

import "kafsck/tui/internal/record"

// hideSecret takes a secret value out of the fields of a record. The hex panel still shows the
// bytes of the file.
func (d *batchData) hideSecret(i int, list []field) []field {
	r, ok := d.record(i)
	if !ok || !d.decoder.IsSecret(&r) {
		return list
	}
	for k := range list {
		if list[k].name == "value" {
			list[k].value = record.Hidden(r.Value)
			break
		}
	}
	return list
}
