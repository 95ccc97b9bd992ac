package check

import (
	"cmp"
	"fmt"

	"kafsck/format/checkpoint"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/extent"
)

// Subject is what the rules need to know of a log beyond its facts.
type Subject struct {
	Partition string // "t-0"
	TopicID   string
	Broker    string
	Compacted bool
	// HasHole is set if the running leader has batches in a gap of a compacted log. The log's DenseFrom says where that begins.
	HasHole bool
	// PolicyKnown is set if the cluster metadata gives the cleanup policy. Otherwise Compacted is inferred from the
	// files.
	PolicyKnown bool
	// RetentionMs is the topic's retention.ms, -1 for no limit, 0 if unknown.
	RetentionMs int64
	// AlsoDeletes is set if retention applies to a compacted topic: its cleanup.policy is compact,delete.
	AlsoDeletes bool
	// OthersBeginEarlier is set if another replica among the inputs has offsets below the first segment.
	OthersBeginEarlier bool
	// RemoteOffsets is how many offsets below the first segment may be in remote storage.
	RemoteOffsets int64
	// SegmentBytes is the size to which a segment may be preallocated, or 0 if it is not known.
	SegmentBytes int64
	// Extent says what Kafka has removed from the log. With the zero value, only the log start excuses anything.
	Extent extent.Extent
}

// At returns a location that has only the names filled in, without positions or offsets.
func (s Subject) At(file string) finding.Location {
	return finding.Location{Partition: s.Partition, TopicID: s.TopicID, Broker: s.Broker, File: file, Position: -1, Length: -1, From: -1, To: -1, Epoch: -1}
}

// onBroker locates a finding in a file of a broker that belongs to no partition.
func onBroker(name, file string) finding.Location { return Subject{Broker: name}.At(file) }

// raise makes a finding with the advice of its code. The table must list the severity for that code, so that the
// documentation stays true.
func raise(code finding.Code, severity finding.Severity, at finding.Location, summary string, evidence ...finding.Evidence) finding.Finding {
	return finding.Finding{Code: code, Severity: severity, At: at, Count: 1, Summary: summary, Evidence: evidence, Next: Next(code)}
}

// raisef is raise with a formatted summary and no evidence.
func raisef(code finding.Code, severity finding.Severity, at finding.Location, format string, args ...any) finding.Finding {
	return raise(code, severity, at, fmt.Sprintf(format, args...))
}

// only is the result of a check that has one finding.
func only(f finding.Finding) []finding.Finding { return []finding.Finding{f} }

// Next returns the standard advice for a code.
func Next(code finding.Code) string {
	c, ok := Lookup(code)
	if !ok {
		panic(fmt.Sprintf("check: code %q is not in the table", code))
	}
	return c.Do
}

// says returns evidence that has no expected and actual values.
func says(format string, args ...any) finding.Evidence {
	return finding.Evidence{Claim: fmt.Sprintf(format, args...)}
}

// badLine shows the line at which Kafka refuses a file.
func badLine(path string, m *checkpoint.Malformed) finding.Evidence {
	return finding.Evidence{Place: finding.InFile(path), Claim: fmt.Sprintf("%s line %d", path, m.Line), Got: cmp.Or(m.Text, "(nothing)")}
}

// inBytes formats a size, such as "69,030 bytes".
func inBytes(n int64) string {
	if n == 1 {
		return "1 byte"
	}
	return words.Comma(n) + " bytes"
}

// span names the offsets [from, to). Damage can make the range empty; it is then named by its start.
func span(from, to int64) string {
	return words.If(to <= from, fmt.Sprint("offset ", from), words.Offsets(from, to))
}

// ByHand returns the advice for a finding that a plan does not repair, where suggesting a plan would be useless. It is
// "" if making a plan is the only advice.
func ByHand(f *finding.Finding) string {
	c := byCode[f.Code]
	switch {
	case f.ByHand != "":
		return f.ByHand
	case f.Next != "" && f.Next != c.Do:
		return f.Next // the rule knew more than the table, whose advice may be harmful here
	case c.DoByHand != "" || c.Plan > finding.Note:
		return c.DoByHand
	}
	return c.Do
}

// raiseForFiles returns one finding for all the files, with the sizes of the first ones as evidence.
func raiseForFiles(code finding.Code, severity finding.Severity, s Subject, files []*logdir.File, summary string) finding.Finding {
	f := raise(code, severity, s.At(files[0].Path), summary, fileList(files)...)
	f.Count = len(files)
	f.Files = paths(files)
	return f
}

// mismatch is the evidence that a file has another value than it should.
func mismatch(file, want, got string) finding.Evidence {
	return finding.Evidence{Place: finding.InFile(file), Claim: file, Want: want, Got: got}
}

// firstExamples returns the items that a finding shows as evidence.
func firstExamples[T any](list []T) []T { return lists.Head(list, maxExamples) }
