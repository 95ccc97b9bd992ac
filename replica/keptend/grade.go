package keptend

import "kafsck/format/bundle"

// ForkOf returns the lowest offset from which on this run or an earlier one has seen an end truncated, or nil.
func ForkOf(l *bundle.LogEnd, now *bundle.LogNow) *int64 {
	if now == nil || now.Fork == nil {
		return l.Fork
	}
	if l.Fork != nil && *l.Fork <= *now.Fork {
		return l.Fork
	}
	return now.Fork
}

// IsGraded reports whether the stored grade of an end covers all that was truncated of it, and no run has overridden it.
func IsGraded(l *bundle.LogEnd, now *bundle.LogNow) bool {
	if l.Grade == nil || l.Lost != nil {
		return false
	}
	fork := ForkOf(l, now)
	return fork == nil || *fork >= l.Grade.From
}

// GradeByElections returns the grade, without its time, of an end in the state Harmless that has none yet.
func GradeByElections(l *bundle.LogEnd) *bundle.Grade {
	g := &bundle.Grade{From: committedEnd(l)}
	// The log of another broker may still show the truncation that this one hides.
	g.NeverCommitted = []bundle.GradedRange{AfterCleanElections(g.From, l.Last.End)}
	return g
}

// AfterCleanElections is the evidence that those of some offsets which a leader lacks were never committed.
func AfterCleanElections(from, to int64) bundle.GradedRange {
	return bundle.GradedRange{From: from, To: to, Source: "the broker's metadata log",
		Claim: "every leader after these records was elected cleanly, and a clean leader has every committed record"}
}

// committedEnd returns the offset below which no clean election truncates a kept end.
func committedEnd(l *bundle.LogEnd) int64 {
	if l.HighWatermark == nil {
		return 0
	}
	return *l.HighWatermark
}
