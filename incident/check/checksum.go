package check

import (
	"context"
	"fmt"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Finding the bit that explains a CRC mismatch reads the damaged batches again, so it is limited for each log.
const (
	maxExplained      = 64
	maxExplainedBytes = 64 << 20
)

// ExplainChecksums looks for a single flipped bit, or a wrong magic byte, that explains each CRC mismatch.
func ExplainChecksums(ctx context.Context, l *replica.Log) error {
	if l.Anomalies.Counts[anomaly.BadChecksum] == 0 || l.FromBundle() { // collect has explained those of a bundle
		return nil
	}
	tried, bytes := 0, int64(0)
	for a := range lists.Pointers(l.Anomalies.Kept) {
		if a.Kind != anomaly.BadChecksum || a.Detail != "" || bytes+a.Length > maxExplainedBytes {
			continue
		}
		if tried++; tried > maxExplained || ctx.Err() != nil {
			break
		}
		bytes += a.Length
		raw, err := l.ReadRaw(a.Segment, a.Position, a.Length, nil)
		if err != nil {
			return err
		}
		explainChecksum(l, a, raw)
	}
	return ctx.Err()
}

func explainChecksum(l *replica.Log, a *anomaly.Anomaly, raw []byte) {
	flip, ok := batch.FindFlip(raw)
	if len(raw) >= batch.HeaderSize && raw[16] == 2 {
		v, _ := batch.ParseView(raw) // a wrong length is reported below
		a.Want, a.Got = fmt.Sprintf("0x%08x", v.ComputedCRC()), fmt.Sprintf("0x%08x", v.CRC)
	}
	switch {
	case ok:
		a.Detail = fmt.Sprintf("a single flipped bit explains the mismatch: position %d, bit %d of %s", a.Position+flip.Position, flip.Bit, describeFlip(flip))
		return
	case len(raw) < batch.HeaderSize:
		return
	}
	v, _ := batch.ParseView(raw) // the error is expected, because the magic byte is wrong
	whole := v.CRC == v.ComputedCRC()
	switch {
	case whole && v.Magic > 2:
		l.Anomalies.Counts[a.Kind]--
		a.Kind = UnknownMagic
		l.Anomalies.Counts[a.Kind]++
		a.Want, a.Got = "magic 2", fmt.Sprintf("magic %d at position %d", v.Magic, a.Position+16)
	case whole && v.Size() != int64(len(raw)):
		a.Detail = fmt.Sprintf("the length field at position %d is wrong; the rest of the batch is intact", a.Position+8)
		a.Want, a.Got = fmt.Sprint(len(raw)-batch.LogOverhead), fmt.Sprint(v.Length)
	}
}

// describeFlip names what a flipped bit belongs to.
func describeFlip(f batch.Flip) string {
	switch {
	case f.Field == "records":
		return "the records, " + words.Comma(f.Position-batch.HeaderSize) + " bytes after the header"
	case f.Field == "crc":
		return "the stored CRC itself"
	}
	return f.Field
}
