package check

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// headerRules check the header fields of batches that have a valid CRC.
var headerRules = []rule{
	{anomaly.HeaderImpossible, is(finding.BatchHeaderImpossible, damage), "batch has a header that contradicts itself", "batches have headers that contradict themselves"},
	{anomaly.AttributesUnknown, is(finding.BatchAttributesUnknown, note), "batch has attribute bits that Kafka does not use", "batches have attribute bits that Kafka does not use"},
	{anomaly.TimestampNegative, is(finding.TimestampNegative, warning), "batch has a negative timestamp", "batches have negative timestamps"},
}

// defaultRetention is Kafka's default for retention.ms, log.retention.hours=168.
const defaultRetention = 7 * 24 * time.Hour

// future reports timestamps that are in the future. Deletion by time stops at the first segment that is too young
// (UnifiedLog.deleteOldSegments), so all later segments are kept too.
func (v *view) future() []finding.Finding {
	n := v.Anomalies.Counts[anomaly.FutureTimestamp]
	if n == 0 {
		return nil
	}
	severity := warning
	if ms, _ := v.retention().Limits(); ms < 0 {
		severity = note // retention by time does not apply
	}
	var f finding.Finding
	examples := 0
	for _, a := range v.Anomalies.Kept {
		if a.Kind != anomaly.FutureTimestamp {
			continue
		}
		ms, err := strconv.ParseInt(a.Got, 10, 64)
		if err != nil {
			ms = v.MaxTimestamp
		}
		where := fmt.Sprintf("%s: largest timestamp %s (%d)", v.file(a), date(ms), ms)
		if a.From >= 0 {
			where = fmt.Sprintf("%s position %d, %s: largest timestamp %s (%d); %s", v.file(a), a.Position, span(a.From, a.To), date(ms), ms, a.Detail)
		}
		if examples++; examples == 1 {
			at := v.location(a)
			f = raise(finding.FutureTimestamp, severity, at, words.Count(n, "segment has a timestamp in the future", "segments have timestamps in the future"), finding.Evidence{Claim: where, Place: v.place(a)})
			f.Count, f.Files = n, []string{v.file(a)}
			if severity == warning {
				f.Summary += v.heldSince(a.Segment, ms, &f)
			}
			continue
		}
		f.AddFile(v.file(a))
		if examples <= maxExamples {
			f.Evidence = append(f.Evidence, finding.Evidence{Claim: where, Place: v.place(a)})
		}
	}
	if examples == 0 {
		return nil
	}
	return only(f)
}

// heldSince says until when a segment blocks deletion by time, and which segments it keeps.
func (v *view) heldSince(segment int, ms int64, f *finding.Finding) string {
	retention, from := v.s.RetentionMs, "retention.ms of the topic is %s"
	if retention == 0 {
		retention, from = defaultRetention.Milliseconds(), "assuming the default retention.ms of %s, since the topic's setting is unknown"
	}
	var waiting int64
	for _, s := range v.Segments[segment:] {
		waiting += s.Log.Size
	}
	release := "the end of time"
	if ms <= math.MaxInt64-retention {
		release = date(ms + retention)
	}
	behind := len(v.Segments) - segment - 1
	held := "the segment"
	if behind > 0 {
		held += " and " + words.Quantity(behind, "segment") + " after it"
	}
	f.AddClaim(from+"; not deleted until then: %s, and any copies in tiered storage", span64(retention), held)
	return fmt.Sprintf("; retention waits until %s, which keeps %s on disk", release, inBytes(waiting))
}

// span64 formats a duration in milliseconds, as days if it is a whole number of them.
func span64(ms int64) string {
	const day = 24 * 3600 * 1000
	if ms%day == 0 {
		return words.Quantity(int(ms/day), "day")
	}
	return words.Comma(ms) + " ms"
}

// date shows a timestamp in ms.
func date(ms int64) string {
	t := time.UnixMilli(ms).UTC()
	if t.Year() > 9999 || t.Year() < 0 {
		return fmt.Sprintf("year %d", t.Year())
	}
	return t.Format("2006-01-02 15:04:05Z")
}

// recordsMissing reports batches with fewer records than offsets, on a topic that the metadata shows as not compacted.
// Kafka writes no such batch (LogValidator), unless the topic was compacted earlier.
func (v *view) recordsMissing() []finding.Finding {
	isUnexplained := v.DenseFrom() == math.MaxInt64 && !v.s.Compacted
	if !isUnexplained || !v.s.PolicyKnown || v.State != replica.Live {
		return nil
	}
	return only(raise(finding.RecordsMissingInBatches, note, v.s.At(v.Partition.Dir), "batches have fewer records than offsets, on a topic that is not compacted"))
}
