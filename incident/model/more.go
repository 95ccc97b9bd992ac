package model

import "slices"

// Side says where further lost records may lie.
type Side string

// The sides of a range. They appear in JSON output.
const (
	Below Side = "below"
	Above Side = "above"
	// Elsewhere is any offset of a replica that is not among the inputs.
	Elsewhere Side = "elsewhere"
)

// More is one reason why a fault may have taken more records than a loss names.
type More struct {
	Side Side
	Why  string
	// Ask lists the brokers whose disks would decide it.
	Ask []int32
}

// More lists the reasons why the loss may be larger. Everything that says "at least" goes by this list.
func (l *Loss) More() (list []More) {
	if l.Uncounted != "" && !l.IsUncountedOnlyAfter {
		list = append(list, More{Side: Below, Why: l.Uncounted})
	}
	if l.UncountedAfter != "" {
		list = append(list, More{Side: Above, Why: l.UncountedAfter})
	}
	if l.IsOpenEnded() {
		list = append(list, More{Side: Above, Why: "no input shows where the lost records end", Ask: l.AskFor})
	}
	if len(l.MayHaveMore) > 0 {
		list = append(list, More{Side: Elsewhere, Why: "a replica that is not among the inputs may have further lost records", Ask: l.MayHaveMore})
	}
	return list
}

// IsOpenEnded reports whether the evidence of the loss does not show its end.
func (l *Loss) IsOpenEnded() bool { return l.Basis == "trace" && (l.To == nil || !l.ToExact) }

// HasUncounted reports whether the loss may be larger for another reason than its own open end.
func (l *Loss) HasUncounted() bool { return len(l.More()) > BoolToInt(l.IsOpenEnded()) }

// IsLowerBound reports whether the fault may have taken more records than the loss names.
func (l *Loss) IsLowerBound() bool { return len(l.More()) > 0 }

// MayEndLater reports whether the records directly after the range may be lost too.
func (l *Loss) MayEndLater() bool {
	return slices.ContainsFunc(l.More(), func(m More) bool { return m.Side == Above })
}
