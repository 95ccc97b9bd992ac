package check

import (
	"cmp"
	"fmt"

	"kafsck/broker"
	"kafsck/incident/finding"
	"kafsck/internal/parse"
	"kafsck/internal/words"
)

// retention returns the settings by which a broker deletes the log's segments when they are old.
func (v *view) retention() *broker.LogConfig {
	return &broker.LogConfig{Delete: v.State.Served() && (!v.s.Compacted || v.s.AlsoDeletes), RetentionMs: cmp.Or(v.s.RetentionMs, defaultRetention.Milliseconds()), RetentionBytes: -1}
}

// inSeconds reports segments whose largest timestamp is a plausible date only as a number of seconds.
func (v *view) inSeconds() []finding.Finding {
	var f finding.Finding
	n := 0
	for i, s := range v.Segments {
		ms := v.SegmentTime(i)
		if !parse.LooksLikeSeconds(ms) {
			continue
		}
		file := s.Log.Path
		if n++; n == 1 {
			f = raise(finding.TimestampInSeconds, note, v.s.At(file), "")
		}
		// No clock is needed: the question is whether the segment was due when it was written.
		alone := broker.StoredLog{Segments: []broker.StoredSegment{{Size: 1, MaxTimestamp: ms}}}
		if broker.Retention(&alone, v.retention(), ms*1000).Segments() > 0 {
			f.Severity = warning
		}
		if f.AddFile(file); n <= maxExamples {
			claim := fmt.Sprintf("%s: Kafka reads the largest timestamp, %d, as %s; taken as seconds, it is %s", file, ms, date(ms), date(ms*1000))
			f.Evidence = append(f.Evidence, finding.Evidence{Claim: claim, Place: finding.InFile(file)})
		}
	}
	if n == 0 {
		return nil
	}
	f.Count, f.Summary = n, words.Count(n, "segment has", "segments have")+" timestamps in seconds, which Kafka reads as dates in 1970"
	if f.Severity == warning {
		f.Summary += "; retention deletes " + words.Plural(n, "it", "them") + " as soon as all older segments are deleted"
	}
	return only(f)
}
