package report

import (
	"math"

	"kafsck/internal/words"
	"kafsck/report/dumptext"
	"kafsck/verdict/absence"
	"kafsck/verdict/narrate"
)

type noRecordLine struct {
	Type string `json:"type"`
	place
	From        int64   `json:"from"`
	To          *int64  `json:"to"`
	Reason      string  `json:"reason"`
	StillOnDisk bool    `json:"stillOnDisk"`
	Cause       *string `json:"cause"`
	Time        *string `json:"time"`
	TimeMs      *int64  `json:"timeMs"`
	Why         string  `json:"why"`
}

// NoRecord writes why a partition directory has no record at some offsets.
func (j *JSON) NoRecord(dir *dumptext.DumpFile, c *absence.Copy, a absence.Absence) {
	reason, evidence := narrate.Absence(c, a.Cause)
	l := noRecordLine{Type: "no-record", place: placeOfFile(dir), From: a.From, Reason: string(a.Reason), StillOnDisk: a.StillOnDisk}
	l.Why = reason + "." + words.Prefixed(" ", evidence)
	if a.To < math.MaxInt64 {
		l.To = &a.To
	}
	if d := a.Deletion; d != nil {
		l.Cause = text(string(d.Cause))
		l.Time, l.TimeMs = timestamp(d.LastMs)
	}
	if a.Reason == absence.Lost {
		l.Cause = text(a.Loss.Cause)
		if e := a.Loss.Election; e != nil {
			l.Time, l.TimeMs = timestamp(e.TimeMs)
		}
	}
	j.Line(l)
}

type reusedLine struct {
	Type string `json:"type"`
	place
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	Cause     string `json:"cause"`
	Committed string `json:"committed"`
}

// Reused writes the offsets at which a partition directory has newer records in the place of lost ones.
func (j *JSON) Reused(dir *dumptext.DumpFile, r absence.Reuse) {
	j.Line(reusedLine{Type: "reused-offsets", place: placeOfFile(dir), From: r.From, To: r.To, Cause: r.Loss.Cause, Committed: string(r.Loss.Committed)})
}
