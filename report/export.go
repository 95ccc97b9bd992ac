package report

import (
	"kafsck/report/inventory"
	"kafsck/report/jsonline"
	"kafsck/report/page"
	"kafsck/verdict"
)

type exportedLine struct {
	subject
	Broker       brokerID         `json:"broker"`
	State        string           `json:"state"`
	Dir          string           `json:"dir"`
	Why          string           `json:"why"`
	Output       *string          `json:"output"`
	From         *int64           `json:"from"`
	To           *int64           `json:"to"`
	Records      int64            `json:"records"`
	Redacted     bool             `json:"redacted,omitempty"`
	Control      int64            `json:"controlRecords"`
	States       map[string]int64 `json:"transactionStates"`
	Filtered     int64            `json:"recordsFiltered"`
	Skipped      int64            `json:"stretchesSkipped"`
	SkippedOf    int64            `json:"offsetsSkipped"`
	Missing      int64            `json:"stretchesMissing"`
	MissingOf    int64            `json:"offsetsMissing"`
	Undecided    int64            `json:"recordsUndecided"`
	Overlaps     int64            `json:"recordsOverlapping"`
	Tail         int64            `json:"bytesInTornTail"`
	BelowStart   bool             `json:"belowLogStart"`
	MayBeDeleted int64            `json:"mayBeDeletedBelow,omitempty"`
	Against      *againstLine     `json:"against,omitempty"`
}

type againstLine struct {
	Broker  brokerID         `json:"broker"`
	Dir     string           `json:"dir"`
	Marks   map[string]int64 `json:"marks"`
	Grades  map[string]int64 `json:"committed"`
	Retried int64            `json:"retried"`
	NoCopy  int              `json:"lossesWithoutCopy"`
}

type notExportedLine struct {
	subject
	Broker   brokerID `json:"broker"`
	File     string   `json:"file"`
	Position int64    `json:"position"`
	Length   int64    `json:"length"`
	From     int64    `json:"from"`
	To       int64    `json:"to"`
	Limit    bool     `json:"limit"`
	Why      string   `json:"why"`
}

// NotExported writes a line for a byte range that could not be exported.
func (j *JSON) NotExported(partition, topicID string, s *inventory.ExportSkipped) {
	j.Line(notExportedLine{jsonline.About("not-exported", partition, topicID), brokerOf(s.Broker), s.File, s.Position, s.Length, s.From, s.To, s.Limit, s.Reason})
}

type missingLine struct {
	subject
	Broker brokerID `json:"broker"`
	From   int64    `json:"from"`
	To     int64    `json:"to"`
}

// Missing writes a line about offsets [from, to) that the log lacks.
func (j *JSON) Missing(p *inventory.ExportedPartition, from, to int64) {
	j.Line(missingLine{jsonline.About("offsets-missing", p.Partition, p.TopicID), brokerOf(p.Broker), from, to})
}

// Exported writes the line that follows a partition's records.
func (j *JSON) Exported(p *inventory.ExportedPartition) {
	l := exportedLine{subject: jsonline.About("exported", p.Partition, p.TopicID), Broker: brokerOf(p.Broker), State: string(p.State), Dir: p.Dir, Why: p.Why,
		Output: text(p.File), Records: p.Records, Redacted: p.Redacted, Control: p.Control, States: p.States, Filtered: p.Filtered, Skipped: p.SkippedN, SkippedOf: p.SkippedOf, Tail: p.Tail, BelowStart: p.BelowStart,
		Missing: p.MissingN, MissingOf: p.MissingOf, Undecided: p.Undecided.Records, Overlaps: p.Overlaps.Records}
	l.MayBeDeleted = p.MayBeDeleted.To
	if l.States == nil {
		l.States = map[string]int64{}
	}
	if p.From <= p.To {
		l.From, l.To = &p.From, &p.To
	}
	if a := p.Against; a != nil {
		l.Against = &againstLine{brokerOf(a.Broker), a.Dir, a.Marks, map[string]int64{}, a.Retried, a.NoCopy}
		for g, n := range a.Grades {
			l.Against.Grades[string(g)] = n
		}
	}
	j.Line(l)
}

// ExportSummary writes the last JSON line of an export. If redacted is true, no records can be restored from the
// export.
func (j *JSON) ExportSummary(exitCode int, list []*inventory.ExportedPartition, errors int, redacted bool) {
	j.ScopedExportSummary(exitCode, list, errors, redacted, new(page.Scope))
}

// ScopedExportSummary is ExportSummary for an export that may have used a quick read.
func (j *JSON) ScopedExportSummary(exitCode int, list []*inventory.ExportedPartition, errors int, redacted bool, s *page.Scope) {
	type line struct {
		Type       string           `json:"type"`
		ExitCode   int              `json:"exitCode"`
		Partitions int              `json:"partitions"`
		Records    int64            `json:"records"`
		Redacted   bool             `json:"redacted,omitempty"`
		PutBack    *bool            `json:"canBePutBack,omitempty"` // present only if false
		Skipped    int64            `json:"stretchesSkipped"`
		Missing    int64            `json:"offsetsMissing"`
		Undecided  int64            `json:"recordsUndecided"`
		Marks      map[string]int64 `json:"marks,omitempty"`
		Errors     int              `json:"errors"`
		Quick      *quickLine       `json:"quick,omitempty"`
	}
	l := line{Quick: quickLineOf(s.Quick), Type: "summary", ExitCode: exitCode, Partitions: len(list), Redacted: redacted, Errors: errors}
	if redacted {
		l.PutBack = new(bool)
	}
	for _, p := range list {
		l.Records += p.Records
		l.Skipped += p.SkippedN
		l.Missing = verdict.Sum(l.Missing, p.MissingOf)
		l.Undecided += p.Undecided.Records
		if p.Against != nil {
			if l.Marks == nil {
				l.Marks = map[string]int64{}
			}
			for k, n := range p.Against.Marks {
				l.Marks[k] += n
			}
		}
	}
	j.Line(l)
}

// leftOutLine is a partition that is missing from an export.
type leftOutLine struct {
	subject
	Why string `json:"why"`
}

// LeftOut writes a line for each partition that an export lacks.
func (j *JSON) LeftOut(e *inventory.Export) {
	for _, l := range inventory.LeftOutOf(e) {
		j.Line(leftOutLine{jsonline.About("left-out", l.Name, l.TopicID), l.Why})
	}
}
