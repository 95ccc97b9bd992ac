package files

import (
	"math"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/verdict/narrate"
)

// fileFinding is the worst that is known about a file.
type fileFinding struct {
	level narrate.Level
	note  string
	// isFlawed is set if the file's content is wrong, however little that matters. A preallocated size is no flaw.
	isFlawed bool
}

// fileFindings has an entry for the path of each file that a finding names.
type fileFindings map[string]fileFinding

func (d directory) findingsByFile() fileFindings {
	var findings []finding.Finding
	switch {
	case d.p != nil:
		findings = d.p.Findings
	case d.w.Source != nil && d.part == d.part.LogDir.Metadata:
		findings = d.w.Source.Findings
	}
	found := fileFindings{}
	for f := range lists.Pointers(findings) {
		for _, path := range append(slices.Clip(f.Files), f.At.File) {
			worst := found[path]
			if level := narrate.LevelOf(f.Severity); level > worst.level {
				worst.level, worst.note = level, string(f.Code)
			}
			worst.isFlawed = worst.isFlawed || f.Code != finding.IndexNotTrimmed
			found[path] = worst
		}
	}
	return found
}

func (found fileFindings) of(f *logdir.File) fileFinding {
	if f.Err != nil {
		return fileFinding{level: narrate.LevelUnread, note: f.Err.Error()}
	}
	return found[f.Path]
}

// indexesCheckedBelow returns the offset below which the analysis has named every segment with a wrong index.
func (d directory) indexesCheckedBelow() int64 {
	if !d.c.Readable() || !d.c.State.Served() || d.c.Log.FromBundle() {
		return math.MinInt64
	}
	l := d.c.Log
	if l.UnreadBytes() > 0 || len(l.Skipped) > 0 {
		return math.MinInt64
	}
	below := int64(math.MaxInt64)
	listed := map[anomaly.Kind]int{}
	for _, a := range l.Anomalies.Kept {
		listed[a.Kind]++
		isLastListed := listed[a.Kind] == replica.ListedAnomalies && l.Anomalies.Counts[a.Kind] > replica.ListedAnomalies
		if isLastListed && a.File != nil {
			below = min(below, a.File.BaseOffset)
		}
	}
	return below
}

// indexesOf says in one word whether the indexes of a segment are intact.
func (s *segmentsScreen) indexesOf(x *logdir.Segment, isChecked bool) string {
	var worst fileFinding
	for _, f := range []*logdir.File{x.Index, x.TimeIndex, x.TxnIndex} {
		if f != nil {
			found := s.judged.of(f)
			worst.level = max(worst.level, found.level)
			worst.isFlawed = worst.isFlawed || found.isFlawed
		}
	}
	lacksOne := x.Index == nil || x.TimeIndex == nil
	switch {
	case worst.level == narrate.LevelUnread:
		return "not read"
	case worst.level.Fault():
		return "damaged"
	case lacksOne && s.part.NamedFiles:
		return "not given"
	case lacksOne:
		return "missing"
	case worst.isFlawed:
		return "flawed"
	case !isChecked:
		return "unchecked"
	}
	return "intact"
}

// remoteRows returns the segments that only the remote tier has. If no input lists them, one row stands for all.
func (d directory) remoteRows() (rows []segmentRow) {
	if !d.c.Readable() {
		return nil
	}
	part := d.p.RemotePartOf(d.c)
	if part.From >= part.To {
		return nil
	}
	for _, x := range d.p.Remote.Held {
		if x.From < part.To && part.From < x.To {
			rows = append(rows, segmentRow{state: string(model.RemoteState), remote: &x})
		}
	}
	lists.SortStableBy(rows, func(r segmentRow) int64 { return r.remote.From })
	if len(rows) > 0 || !d.c.Extent().Remote.IsProved() {
		return rows
	}
	all := &check.RemoteSegment{From: part.From, To: part.To}
	for _, r := range part.Epochs {
		all.Epochs = append(all.Epochs, internaltopic.EpochStart{Epoch: r.Epoch, Start: r.From})
	}
	return []segmentRow{{state: string(model.RemoteState), remote: all}}
}
