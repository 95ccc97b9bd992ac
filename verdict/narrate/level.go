package narrate

import (
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/verdict"
)

// Level is a degree of severity, for the colour and the symbol of a line.
type Level uint8

// Symbol returns the single character that stands for a level.
func (l Level) Symbol() string {
	return [Levels]string{" ", "·", "n", "!", "D", "L", "E"}[l]
}

// Word returns the name of the level.
func (l Level) Word() string {
	return [Levels]string{"", "ok", "note", "warning", "damage", "loss", "not read"}[l]
}

// Fault reports whether the level is a warning or worse. The browser's "only faults" filter shows just
// those levels.
func (l Level) Fault() bool { return l >= LevelWarning }

// When returns l if the condition holds, and LevelNone otherwise.
func (l Level) When(condition bool) Level {
	if condition {
		return l
	}
	return LevelNone
}

// The levels, in rising order. LevelNote to LevelLoss match the severities of findings.
const (
	LevelNone    Level = iota // nothing known, or nothing to say
	LevelOK                   // looked at, nothing found
	LevelNote                 // explained, harmless
	LevelWarning              // worth a look
	LevelDamage               // wrong bytes
	LevelLoss                 // records are gone
	LevelUnread               // could not be read: nothing is known
	Levels
)

// LevelOf returns the level of a finding's severity.
func LevelOf(s finding.Severity) Level { return LevelNote + Level(min(s, finding.Loss)) }

// ClassLevel returns the level of a verdict class.
func ClassLevel(c verdict.Class) Level {
	switch c {
	case verdict.OK:
		return LevelOK
	case verdict.NotRead:
		return LevelUnread
	case verdict.Damaged, verdict.Repairable:
		return LevelDamage
	case verdict.Lost, verdict.MaybeLost, verdict.AtRisk, verdict.LosesAnyway:
		return LevelLoss
	}
	return LevelWarning
}

// GradeLevel returns the level of missing records, by whether they were committed.
func GradeLevel(g commitment.Grade) Level {
	return max(LevelNote, LevelWarning.When(g != commitment.No), LevelLoss.When(g == commitment.Yes))
}
