package check

import (
	"fmt"
	"math"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

const (
	// maxExamples bounds the examples in the evidence of one finding.
	maxExamples = 4
	// maxPlaces bounds the places in a finding about a log. It is higher, because each place may need its own repair.
	maxPlaces = 16
)

// verdict is a rule's result for one anomaly. An empty code means that there is no finding.
type verdict struct {
	code     finding.Code
	severity finding.Severity
}

// rule judges the anomalies of one kind.
type rule struct {
	kind      anomaly.Kind
	judge     func(*view, anomaly.Anomaly) verdict
	one, many string // the summary after a count of 1, and of more
}

// view holds a log and the facts about it that several rules need.
type view struct {
	*replica.Log
	s       Subject
	load    Loader
	overlap map[int]bool // segments whose first batch lies below the end of the one before
	torn    bool         // the log ends in a torn batch or in zeros
	lacks   string       // the evidence that this copy was once longer, or ""
	aside   map[int64]bool
	zeros   *anomaly.Anomaly // the zero tail of the log, nil without one
	end     int64            // see keptEnd
}

// is returns a rule that always gives the same code and severity.
func is(code finding.Code, severity finding.Severity) func(*view, anomaly.Anomaly) verdict {
	return func(*view, anomaly.Anomaly) verdict { return verdict{code, severity} }
}

// marker reports whether the clean shutdown marker lets a broker load this log without checking it.
func (v *view) marker() bool {
	return v.State == replica.Live && v.Partition.LogDir.CleanShutdown
}

// last reports whether a segment is the newest one of the log.
func (v *view) last(segment int) bool { return segment == len(v.Segments)-1 }

func tornTail(v *view, a anomaly.Anomaly) verdict {
	if v.marker() || v.lacks != "" {
		return verdict{finding.TornTail, warning}
	}
	return verdict{finding.TornTail, note}
}

// zeroTail judges zeros at the end of a segment. After a kill they are normal: either log.preallocate left them, or a
// write had not reached the disk. A preallocated file has the size of segment.bytes, which is usually a round number.
// So if the log was flushed to its end and the size is not round, a write was lost.
func zeroTail(v *view, a anomaly.Anomaly) verdict {
	size, flushed := a.Position+a.Length, v.RecoveryPoint
	mayBePreallocated := size%100 == 0 || size%1024 == 0 || size == v.s.SegmentBytes
	switch {
	case v.cutsOff(a):
		return verdict{finding.ZeroTail, damage}
	case v.marker(), v.lacks != "", v.State == replica.Live && !v.last(a.Segment):
		return verdict{finding.ZeroTail, warning}
	case flushed != nil && *flushed >= v.end && !mayBePreallocated:
		return verdict{finding.ZeroTail, warning}
	}
	return verdict{finding.ZeroTail, note}
}

// holdsZeros reports whether the zeros of a tail begin inside the batch before them.
func holdsZeros(a, zeros *anomaly.Anomaly) bool {
	return a.Kind == anomaly.BadChecksum && a.Segment == zeros.Segment && a.Position+a.Length == zeros.Position
}

// checksum judges a CRC mismatch. If a tail of zeros begins inside the batch, the mismatch is part of that finding.
func checksum(v *view, a anomaly.Anomaly) verdict {
	if v.zeros != nil && holdsZeros(&a, v.zeros) {
		return zeroTail(v, *v.zeros)
	}
	return verdict{finding.BatchCRCMismatch, damage}
}

// zeroHole judges zeros that batches follow. If they reach the end of a closed segment and no offset is missing after
// them, the file was preallocated and never trimmed.
func zeroHole(v *view, a anomaly.Anomaly) verdict {
	isCleaned := v.s.Compacted && !v.s.HasHole
	explained := a.From < 0 || isCleaned || (v.Sparse && a.To <= v.DenseFrom()) // no offset is missing, or compaction explains the gap
	if explained && a.Position+a.Length == v.Segments[a.Segment].Log.Size && !v.last(a.Segment) {
		if v.cutsOff(a) {
			return verdict{finding.ZeroTail, damage}
		}
		return verdict{finding.ZeroTail, warning}
	}
	return verdict{finding.LogBytesZeroed, damage}
}

// belowSegment judges a batch below its segment's base offset. A compressed message of format 0 or 1 has only its last
// offset in the header, so only that offset is trusted.
func belowSegment(v *view, a anomaly.Anomaly) verdict {
	if v.HasLegacy && a.To > v.Segments[a.Segment].BaseOffset {
		return verdict{}
	}
	return verdict{finding.BatchBelowSegment, damage}
}

// formatBack reports an older message format after a newer one. It ignores files that were set aside, because they may
// come from several logs.
func formatBack(v *view, _ anomaly.Anomaly) verdict {
	if !v.State.Served() {
		return verdict{}
	}
	return verdict{finding.MessageFormatFallsBack, note}
}

func backwards(v *view, a anomaly.Anomaly) verdict {
	if v.overlap[a.Segment] {
		return verdict{finding.SegmentOverlap, damage}
	}
	return verdict{finding.DuplicateOffsets, damage}
}

// overflows reports whether an offset does not fit the index of its segment
// (LogSegment.ensureOffsetInRange).
func (v *view) overflows(segment int, offset int64) bool {
	base := v.Segments[segment].BaseOffset
	return base >= 0 && offset > base && offset-base > math.MaxInt32
}

// insideGap judges a gap inside a segment. If the offsets jump beyond what the segment's index can store, it reports an
// overflow instead.
func insideGap(v *view, a anomaly.Anomaly) verdict {
	d := gap(finding.OffsetGap, damage)(v, a)
	if d.code != "" && v.overflows(a.Segment, a.To) && !v.overflows(a.Segment, a.From) {
		return verdict{finding.SegmentOffsetOverflow, warning}
	}
	return d
}

// overflow finds a newest segment that ends above what its index can hold, whether or not
// its offsets are dense.
func (v *view) overflow() []finding.Finding {
	n := len(v.Segments) - 1
	if n < 0 || !v.overflows(n, v.LogEndOffset-1) {
		return nil
	}
	s := v.Segments[n]
	at := v.s.At(s.Log.Path)
	at.From, at.To = s.BaseOffset+math.MaxInt32+1, v.LogEndOffset
	f := raise(finding.SegmentOffsetOverflow, warning, at, summaries[finding.SegmentOffsetOverflow](1),
		finding.Evidence{Place: finding.InFile(s.Log.Path), Claim: s.Log.Path + ", last offset", Want: fmt.Sprintf("at most %d", s.BaseOffset+math.MaxInt32), Got: fmt.Sprint(v.LogEndOffset - 1)})
	return only(f)
}

// gap returns a rule for missing offsets. Compaction leaves gaps, and so can files that were set aside, which are only
// pieces of a log. Everywhere else offsets are consecutive, because transaction markers have offsets too.
func gap(code finding.Code, severity finding.Severity) func(*view, anomaly.Anomaly) verdict {
	return func(v *view, a anomaly.Anomaly) verdict {
		isExplained := (v.s.Compacted && !v.s.HasHole) || !v.State.Served() || !v.IsUnexplainedGap(a)
		if isExplained || v.aside[a.From] {
			return verdict{}
		}
		return verdict{code, severity}
	}
}

var rules = []rule{
	{anomaly.BadChecksum, checksum, "batch has a CRC that does not match its bytes", "batches have CRCs that do not match their bytes"},
	{UnknownMagic, is(finding.BatchMagicUnknown, damage), "batch has an invalid magic byte", "batches have invalid magic bytes"},
	{anomaly.JunkBytes, is(finding.LogBytesUnreadable, damage), "byte range is not a batch", "byte ranges are not batches"},
	{anomaly.ZeroHole, zeroHole, "range of zero bytes is followed by batches", "ranges of zero bytes are followed by batches"},
	{anomaly.ZeroTail, zeroTail, "segment ends in zero bytes", "segments end in zero bytes"},
	{anomaly.TornTail, tornTail, "segment ends in a partly written batch", "segments end in partly written batches"},
	{anomaly.BaseOutOfLine, is(finding.BaseOffsetOutOfLine, damage), "batch has a base offset that does not fit between the adjacent batches (the CRC does not cover this field)", "batches have base offsets that do not fit between the adjacent batches (the CRC does not cover this field)"},
	{anomaly.EpochOutOfLine, is(finding.EpochOutOfLine, damage), "batch has a leader epoch that does not belong at its offset (the CRC does not cover this field)", "batches have leader epochs that do not belong at their offsets (the CRC does not cover this field)"},
	{anomaly.Backwards, backwards, "batch starts below the end of the one before it", "batches start below the end of those before them"},
	{anomaly.Gap, insideGap, "gap in the offsets, although the topic is not compacted", "gaps in the offsets, although the topic is not compacted"},
	{anomaly.SegmentGap, gap(finding.SegmentGap, loss), "gap between two segments, although the topic is not compacted", "gaps between segments, although the topic is not compacted"},
	{anomaly.BelowSegment, belowSegment, "batch is below the base offset of its segment", "batches are below the base offsets of their segments"},
	{anomaly.FormatBack, formatBack, "message of an older format follows a newer one", "messages of an older format follow newer ones"},
	{anomaly.EmbeddedBatch, is(finding.EmbeddedBatch, note), "intact batch is inside damaged bytes; it is not part of the log", "intact batches are inside damaged bytes; they are not part of the log"},
}

// UnknownMagic is a batch in which only the magic byte is wrong. It is a special case of anomaly.BadChecksum, which
// ExplainChecksums recognises by reading the batch again.
const UnknownMagic anomaly.Kind = "magic-unknown"

func plural(one, many string) func(int) string {
	return func(n int) string { return words.Count(n, one, many) }
}

// summaries has the summaries of codes that a rule gives only in some cases, because one kind of anomaly can lead to
// several findings.
var summaries = map[finding.Code]func(int) string{
	finding.SegmentOverlap:        plural("batch repeats offsets of the previous segment", "batches repeat offsets of the previous segment"),
	finding.SegmentOffsetOverflow: plural("segment has offsets at least 2³¹ above its base offset, which its index cannot store", "segments have offsets at least 2³¹ above their base offsets, which their indexes cannot store"),
	finding.ZeroTail:              plural("segment ends in zero bytes", "segments end in zero bytes"),
	finding.ProducersNotCompared:  func(int) string { return "some producers were not checked" },
}

// Log judges the anomalies of one log. Facts of one cause are one finding.
func Log(l *replica.Log, s Subject) []finding.Finding { return LogWith(l, s, latestLoader(l)) }

// LogWith is Log for a caller that predicts the next start itself. load may be called many times.
func LogWith(l *replica.Log, s Subject, load Loader) (out []finding.Finding) {
	v := newView(l, s)
	v.load = load
	all := slices.Concat(rules, headerRules, producerRules, recordRules)
	if l.State.Served() {
		all = append(all, indexRules...) // nothing reads the indexes of what was set aside
	}
	for _, r := range all {
		for _, f := range v.judge(r) {
			out = merge(out, f)
		}
	}
	for _, f := range slices.Concat(v.overflow(), v.future(), v.inSeconds(), v.recordsMissing(), v.cleanerStuck(), v.oldestRemoved()) {
		out = merge(out, f)
	}
	for i := range out {
		if len(out[i].Places) <= maxPlaces { // the evidence already lists every place
			out[i].Places = nil
		}
	}
	return out
}

// merge adds a finding, to one of the same code and severity if there is one: two
// kinds of anomaly may have one cause.
func merge(list []finding.Finding, f finding.Finding) []finding.Finding {
	for o := range lists.Pointers(list) {
		if o.Code != f.Code || o.Severity != f.Severity {
			continue
		}
		for _, e := range f.Evidence {
			if len(o.Evidence) < maxPlaces {
				o.Evidence = lists.AppendNew(o.Evidence, e)
			}
		}
		o.Ranges = lists.AppendNew(o.Ranges, f.Ranges...)
		o.Places = append(o.Places, f.Places...)
		for _, file := range f.Files {
			o.AddFile(file)
		}
		return list
	}
	return append(list, f)
}

func newView(l *replica.Log, s Subject) *view {
	v := &view{Log: l, s: s, overlap: map[int]bool{}, aside: map[int64]bool{}}
	for _, a := range l.Anomalies.Kept {
		switch {
		case a.Kind == anomaly.Backwards && a.Position == 0 && a.Segment > 0:
			v.overlap[a.Segment] = true
		case a.Kind == anomaly.TornTail || a.Kind == anomaly.ZeroTail:
			v.torn = true
			if a.Kind == anomaly.ZeroTail {
				v.zeros = &a
			}
		}
	}
	v.end = keptEnd(l)
	if pastEnd(l) > s.Extent.ResumesAt() || s.Extent.ResumesAt() <= l.LogEndOffset { // otherwise all that it lacks was deleted
		v.lacks = lacks(l)
	}
	// The gap of a segment whose other files remain needs no finding of its own.
	if l.State.Served() {
		for h := range halves(l) {
			v.aside[h.base] = h.gone
		}
	}
	return v
}

// keptEnd returns the log end offset after an unclean start. If the log ends in zeros that begin inside a batch, the
// start removes that batch too.
func keptEnd(l *replica.Log) int64 {
	end, last := l.LogEndOffset, len(l.Segments)-1
	anomalies := l.Anomalies.Kept
	for zeros := range lists.Pointers(anomalies) {
		if zeros.Kind != anomaly.ZeroTail || zeros.Segment != last {
			continue
		}
		for a := range lists.Pointers(anomalies) {
			if holdsZeros(a, zeros) && a.From >= 0 {
				end = min(end, a.From)
			}
		}
	}
	return end
}

// lacks returns the evidence that a log was once longer, or "". The evidence is a high watermark or recovery point
// above the end that a start keeps.
func lacks(l *replica.Log) string {
	end := keptEnd(l)
	switch {
	case !l.State.Served():
		return ""
	case l.HighWatermark != nil && *l.HighWatermark > end:
		return fmt.Sprintf("this replica's high watermark is %d, but its log ends at %d", *l.HighWatermark, end)
	case l.RecoveryPoint != nil && *l.RecoveryPoint > end:
		return fmt.Sprintf("this replica had flushed up to offset %d, but its log ends at %d", *l.RecoveryPoint, end)
	}
	return ""
}

// pastEnd returns the offset that the log once reached, according to the same checkpoints.
func pastEnd(l *replica.Log) int64 {
	end := l.LogEndOffset
	for _, o := range []*int64{l.HighWatermark, l.RecoveryPoint} {
		if o != nil {
			end = max(end, *o)
		}
	}
	return end
}

func (v *view) judge(r rule) (out []finding.Finding) {
	total := v.Anomalies.Counts[r.kind]
	if total == 0 {
		return nil
	}
	var groups lists.Groups[verdict, anomaly.Anomaly]
	notKept := total
	for _, a := range v.Anomalies.Kept {
		if a.Kind != r.kind {
			continue
		}
		notKept--
		d := r.judge(v, a)
		if d.code == "" {
			continue
		}
		if !v.State.Served() && d.severity > finding.Warning {
			d.severity = finding.Warning // no broker reads these files again
		}
		if v.State == replica.Deleted {
			d.severity = finding.Note // they are about to be removed, and those deleted at different times do not fit together
		}
		if replica.IsGap(a) {
			a.From = max(a.From, v.DenseFrom())
		}
		groups.Add(d, a)
	}
	if (v.Sparse || v.s.HasHole) && replica.IsGap(anomaly.Anomaly{Kind: r.kind}) {
		notKept = 0 // the gaps that were only counted may be the cleaner's
	}
	for d, list := range groups.All {
		out = append(out, v.finding(r, d, len(list)+notKept, list))
		notKept = 0 // anomalies that were only counted go to the first finding
	}
	return out
}

func (v *view) finding(r rule, d verdict, n int, list []anomaly.Anomaly) finding.Finding {
	summary := plural(r.one, r.many)
	code := d.code
	if s := summaries[code]; s != nil {
		summary = s
	}
	if code == finding.SegmentOverlap && v.s.Compacted {
		summary = func(int) string {
			return words.Count(len(v.overlap), "old segment lies", "old segments lie") + " within the range of a compacted one"
		}
	}
	if replica.IsGap(list[0]) && v.s.HasHole {
		summary = plural("gap that the cleaner has not made, because the leader has batches there", "gaps that the cleaner has not made, because the leader has batches there")
	}
	first := list[0]
	f := raise(code, d.severity, v.location(first), summary(n))
	f.Count = n
	ranked := n > 1 && d.severity > note && Has(code, DamagedBytes|Tail)
	isCut := func(a anomaly.Anomaly) bool { return ranked && v.isCutAt(a) }
	slices.SortStableFunc(list, func(a, b anomaly.Anomaly) int { return weight(b, isCut(b)) - weight(a, isCut(a)) })
	for i, a := range list {
		if code == finding.ZeroTail && a.Kind == anomaly.ZeroHole {
			a.From, a.To = -1, -1 // no offset is missing there
			if i == 0 {
				f.At.From, f.At.To = -1, -1
			}
		}
		if d.severity > note && a.From >= 0 && a.To > a.From {
			f.Ranges = append(f.Ranges, finding.Range{From: a.From, To: a.To})
		}
		f.Places = append(f.Places, v.place(a))
		f.AddFile(v.file(a))
		if i >= maxPlaces {
			continue
		}
		if isCut(a) {
			a.Detail += words.If(a.Detail == "", "", "; ") + "the next start recovers this segment and truncates the log here"
		}
		if code == finding.ZeroTail && a.Kind == anomaly.BadChecksum {
			a.Detail, a.Want, a.Got = "the zeros begin inside this batch", "", ""
		}
		f.Evidence = append(f.Evidence, v.evidence(a))
	}
	if Has(code, Tail) && v.lacks != "" && v.last(first.Segment) {
		f.AddClaim("%s, so it has lost records", v.lacks)
		f.At.From, f.At.To = v.end, pastEnd(v.Log)
	}
	v.tailFate(&f, first)
	return f
}

// weight orders the examples of a finding. The place where the next start truncates the log comes first, and then the
// places whose cause is known.
func weight(a anomaly.Anomaly, cut bool) int {
	switch {
	case cut:
		return 2
	case a.Detail != "":
		return 1
	}
	return 0
}

// file is the file that an anomaly is about.
func (v *view) file(a anomaly.Anomaly) string {
	if a.File != nil {
		return a.File.Path
	}
	return v.Segments[a.Segment].Log.Path
}

func (v *view) place(a anomaly.Anomaly) finding.Place {
	return finding.Place{File: v.file(a), Position: a.Position, Length: a.Length, From: a.From, To: a.To}
}

func (v *view) evidence(a anomaly.Anomaly) finding.Evidence {
	where := v.file(a)
	if a.Position >= 0 && a.Length > 0 {
		where += fmt.Sprintf(" position %d, %s", a.Position, inBytes(a.Length))
	} else if a.Position >= 0 {
		where += fmt.Sprintf(" position %d", a.Position)
	}
	if a.From >= 0 && a.To > a.From {
		where += ", " + span(a.From, a.To)
	}
	if a.Detail != "" {
		where += ": " + a.Detail
	}
	return finding.Evidence{Claim: where, Want: a.Want, Got: a.Got, Place: v.place(a)}
}

// location returns where an anomaly is.
func (v *view) location(a anomaly.Anomaly) finding.Location {
	at := v.s.At(v.file(a))
	at.Position, at.Length, at.From, at.To, at.Epoch = a.Position, a.Length, a.From, a.To, a.Epoch
	return at
}
