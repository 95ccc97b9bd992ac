package receipt

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/internal/words"
)

// Group is what a restore has seen of a group and done to it. It says nothing about what the group does afterwards.
type Group struct {
	ID   string          `json:"group"`
	Kind groupreset.Kind `json:"kind"`
	// Stopped means that this run or an earlier one has seen the group without members.
	Stopped   bool       `json:"stopped"`
	Positions []Position `json:"positions"`
	// Check is set for a pipeline. Its owner has to check the output for the input that it first read in that time.
	Check *Period `json:"check,omitempty"`
}

// Position is the committed offset of a group in one partition.
type Position struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Before and After differ if a restore has moved the group. They are -1 if it has no position.
	Before int64 `json:"before"`
	After  int64 `json:"after"`
	// Due means that the move to After has yet to be made.
	Due bool `json:"due,omitempty"`
	// Restored spans the offsets at which a restore has written records. Other producers' records can lie between them.
	Restored *Span `json:"restored,omitempty"`
	// MayHaveSkipped are the offsets that the group has passed, or may pass, without having read their present records.
	MayHaveSkipped []Span `json:"mayHaveSkipped,omitempty"`
	// Change is set if the last dry run has shown another move.
	Change *Change `json:"change,omitempty"`
}

// Span is the offsets [From, To).
type Span struct{ From, To int64 }

// MarshalJSON writes a span as the array [From, To].
func (s Span) MarshalJSON() ([]byte, error) { return json.Marshal([2]int64{s.From, s.To}) }

// UnmarshalJSON implements json.Unmarshaler.
func (s *Span) UnmarshalJSON(data []byte) error {
	var n []int64
	if err := json.Unmarshal(data, &n); err != nil || len(n) != 2 {
		return errors.New("a span of offsets must be [from, to]")
	}
	*s = Span{n[0], n[1]}
	return nil
}

// Change is the move that a dry run has shown for a position, and why the restore did not make exactly that one.
type Change struct {
	// From and To are -1 if the dry run has shown no move.
	From int64  `json:"from"`
	To   int64  `json:"to"`
	Why  Reason `json:"why"`
}

// Reason says why a move differs from that of the dry run.
type Reason string

// The reasons.
const (
	GroupMoved    Reason = "group-moved"    // the group has committed another offset since
	TargetChanged Reason = "target-changed" // the log, the files or the flags ask for another offset
	NotShown      Reason = "not-shown"      // the dry run had no move here
	ResetDeclined Reason = "declined"       // the operator has given --no-reset
)

// Period is a time span in milliseconds since 1970. FromMs is 0 if its start is not known.
type Period struct {
	FromMs int64 `json:"fromMs"`
	ToMs   int64 `json:"toMs"`
}

// String words the time span.
func (p Period) String() string {
	if p.FromMs <= 0 {
		return "before " + words.Time(p.ToMs)
	}
	return "during " + words.Period(p.FromMs, p.ToMs)
}

var reasons = map[Reason]string{
	GroupMoved:    "the group has moved since",
	TargetChanged: "the log or the flags have changed since",
	ResetDeclined: "you have declined that",
}

// String words the facts of a position, without the name of its partition.
func (p Position) String() string {
	before := words.NumberOr(p.Before, "no position")
	parts := []string{words.When(p.Before >= 0, "at ") + before}
	if p.Before != p.After {
		parts[0] = fmt.Sprintf("%s from %s to %d", words.If(p.Due, "to be moved", "moved"), before, p.After)
	}
	if 0 <= p.Before && p.Before < p.After {
		parts[0] += ", over " + words.Offsets(p.Before, p.After)
	}
	if c := p.Change; c != nil && c.Why == NotShown {
		parts = append(parts, "the dry run had no reset here, but the group, the log or the flags have changed since")
	} else if c != nil {
		parts = append(parts, fmt.Sprintf("the dry run had a reset from %s to %d, but %s", words.NumberOr(c.From, "no position"), c.To, reasons[c.Why]))
	}
	if len(p.MayHaveSkipped) > 0 {
		parts = append(parts, "may have skipped "+p.SkippedText())
	}
	if p.Restored != nil {
		parts = append(parts, "restored records at "+words.Offsets(p.Restored.From, p.Restored.To))
	}
	return strings.Join(parts, "; ")
}

// SkippedText words MayHaveSkipped, or returns "".
func (p Position) SkippedText() string {
	var list []string
	for _, s := range p.MayHaveSkipped {
		list = append(list, words.Offsets(s.From, s.To))
	}
	return words.List(list)
}

// MayHaveSkipped reports whether one of the group's positions has such offsets.
func (g *Group) MayHaveSkipped() bool {
	return slices.ContainsFunc(g.Positions, func(p Position) bool { return len(p.MayHaveSkipped) > 0 })
}
