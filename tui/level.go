package tui

import (
	"kafsck/finding"
	"kafsck/internal/verdict"
)

// level is how bad something is. It has a letter as well as a colour.
type level uint8

// symbol is the letter that stands for a level: one cell wide.
func (l level) symbol() string {
	return [levels]string{" ", "·", "n", "!", "D", "L", "E"}[l]
}

// word is the level in words.
func (l level) word() string {
	return [levels]string{"", "ok", "note", "warning", "damage", "loss", "not read"}[l]
}

// fault reports whether "only faults" shows it.
func (l level) fault() bool { return l >= levelWarning }

// when returns l if the condition holds, else no level.
func (l level) when(condition bool) level {
	if condition {
		return l
	}
	return levelNone
}

// The levels, from nothing to worst; the middle four are finding's severities.
const (
	levelNone    level = iota // nothing known, or nothing to say
	levelOK                   // looked at, nothing found
	levelNote                 // explained, harmless
	levelWarning              // worth a look
	levelDamage               // wrong bytes
	levelLoss                 // records are gone
	levelUnread               // could not be read: nothing is known
	levels
)

// levelOf is the level of a finding's severity.
func levelOf(s finding.Severity) level { return levelNote + level(min(s, finding.Loss)) }

// classLevel is the colour and symbol of a class.
func classLevel(c verdict.Class) level {
	switch c {
	case verdict.OK:
		return levelOK
	case verdict.NotRead:
		return levelUnread
	case verdict.Damaged, verdict.Repairable:
		return levelDamage
	case verdict.Lost, verdict.MaybeLost, verdict.AtRisk, verdict.LosesAnyway:
		return levelLoss
	}
	return levelWarning
}
