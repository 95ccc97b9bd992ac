package folder

import (
	"context"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/repair/plan"
)

// This file has what is needed only for the folders of earlier releases. They kept no history, so the order of their
// files has to be guessed. The same goes for a file that lies outside the folder.

// guessRoundOfPlan reads the round from the name that a plan gives to the next one. It is -1 for a plan that was made
// without a folder.
func guessRoundOfPlan(p *plan.Plan) int {
	if p.Continuation == nil {
		return -1
	}
	next, _ := strconv.Atoi(strings.TrimPrefix(filepath.Base(p.Continuation.Evidence), roundPrefix))
	return next - 1
}

func guessOrderOfPlans(a, b *plan.Plan) int { return a.Made.Compare(b.Made) }

// guessEvidenceMs stands in for Continuation.EvidenceMs.
func guessEvidenceMs(p *plan.Plan) int64 { return p.Made.UnixMilli() }

// guessPlaceOfExport takes an export for one of the newest evidence, after all plans, so that a repetition is noticed.
func (p *Progress) guessPlaceOfExport() place {
	if p.run == nil {
		return place{round: math.MaxInt}
	}
	return place{round: p.run.Latest().number}
}

// guessIsNewer compares the cluster's clock with that of the machine that has written a receipt.
func (r *Run) guessIsNewer(x *input.SavedFile) bool { return r.Moment.TimeMs >= x.RestoredMs }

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
		r.command.release(inc)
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
