package historytest

import (
	"fmt"
	"slices"
)

// Outcome classifies an answer, or the end of a closed loop.
type Outcome int

// The outcomes of an answer, from best to worst. The last two break a law.
const (
	Exact     Outcome = iota // it names every lost record as committed, if there is any, and has no doubt
	Doubt                    // it is true, but has a lower bound or a doubt
	NoTrace                  // it misses lost records of which the files show nothing
	Silent                   // it denies a loss that the files show
	FalseLoss                // it calls a record committed and lost that is not
)

// The outcomes of a closed loop, from best to worst. The last breaks a law.
const (
	Recovered Outcome = iota + FalseLoss + 1 // the steps have ended, and every record that was owed is readable
	Exported                                 // they have ended, but some such records are only in an export
	Undecided                                // they have stopped at a decision, or at an input that this operator lacks
	Harmed                                   // a law of the final read is broken
)

var outcomeNames = []string{"exact", "doubt", "no-trace", "silent", "false-loss", "recovered", "exported", "undecided", "harmed"}

func (o Outcome) String() string { return outcomeNames[o] }

// ParseOutcome is the inverse of Outcome.String.
func ParseOutcome(name string) (Outcome, error) {
	if i := slices.Index(outcomeNames, name); i >= 0 {
		return Outcome(i), nil
	}
	return 0, fmt.Errorf("there is no outcome %q", name)
}

// Violation is a broken law.
type Violation struct {
	Kind   string // the law and the way in which it is broken, such as "silent/copy"
	Detail string
}

// Result is the judgement of one answer, or of one closed loop.
type Result struct {
	Outcome Outcome
	// Intact says that the leaders have every committed record, so that any doubt is needless.
	Intact bool
	// Lost counts the acknowledged records that the leaders lack, and Named those of them whose offsets the answer gives.
	Lost, Named int
	// Loop and Twin describe the final reads with kafsck and without. They are nil unless the brokers were started.
	Loop, Twin *Harm
	Violations []Violation
}

// Harm says what a consumer meets on some replica, whether or not any output had announced it.
type Harm struct {
	Drops   bool // an acknowledged record that a disk had is neither readable nor in an export
	Returns bool // an aborted or deleted record, or a deleted key, is readable
	Blocks  bool // the consumer does not reach the log end
}

// Worsen lowers the outcome, unless it is worse already.
func (r *Result) Worsen(outcome Outcome) { r.Outcome = max(r.Outcome, outcome) }

// Violate keeps the first violation of each kind.
func (r *Result) Violate(kind, format string, args ...any) {
	if !slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.Kind == kind }) {
		r.Violations = append(r.Violations, Violation{kind, fmt.Sprintf(format, args...)})
	}
}
