package folder

import (
	"context"
	"slices"

	"kafsck/cli/internal/statement"
)

// scopeReleasedAnswers gives a scope to each --accept-loss that the first release stored without one. It comes from the
// evidence on which the answer was given, and is stored, so that the answer covers no later loss.
func (r *Run) scopeReleasedAnswers() {
	if r.Closed() {
		return
	}
	var scoped []Stored
	for _, s := range r.Statements {
		hasScope := func(other Stored) bool {
			return other.Statement == s.Statement && other.Moment == s.Moment && other.Scope != nil
		}
		if s.Flag != statement.AcceptLoss || slices.ContainsFunc(slices.Concat(r.Statements, scoped), hasScope) {
			continue
		}
		rounds := r.roundsUntil(s.Moment)
		last := rounds[len(rounds)-1]
		last.usesKept = last.HasKept() // The brokers may have changed their directories since.
		inc, err := r.command.peek(last.Paths())
		if err != nil {
			r.note("--accept-loss %s does not count, because %s cannot be read: %v", s.Value, last.Dir, err)
			continue
		}
		s.Round = last.number
		s.Scope = scopeOf(context.Background(), &s, inc, rounds, false)
		inc.Case.Close()
		scoped = append(scoped, s)
	}
	known := slices.Concat(r.Statements, scoped)
	_ = r.record(scoped) // If the folder cannot be written, the next command finds the same scope again.
	r.Statements = known
}

// roundsUntil returns the rounds that the folder is certain to have had at a moment. Of several with that very moment,
// only the first is.
func (f *Folder) roundsUntil(m Moment) []Round {
	for i := range f.Rounds {
		switch at := f.Rounds[i].seen.Moment; {
		case at == m:
			return f.Rounds[:i+1]
		case i > 0 && !at.isBefore(m):
			return f.Rounds[:i]
		}
	}
	return f.Rounds
}
