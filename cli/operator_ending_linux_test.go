package cli

import (
	"slices"
	"strings"

	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
)

// endingKind says who has ended a run of the operator.
type endingKind string

const (
	closed endingKind = "closed"
	// decision is a step whose choices only the owners of the cluster can weigh.
	decision endingKind = "decision"
	// fakeLimit is a step that would work on a real cluster.
	fakeLimit endingKind = "limit"
	// productError is any other ending.
	productError endingKind = "error"
	// reachedStart ends the runs that leave the cluster down.
	reachedStart endingKind = "reached a start"
)

// ending is how a run of the operator has ended.
type ending struct {
	kind   endingKind
	reason string
}

// goesOn is the result of a step that does not end the run.
var goesOn ending

func (e ending) String() string { return string(e.kind) + words.Prefixed(": ", e.reason) }

func limit(reason string) ending { return ending{fakeLimit, reason} }

func failure(reason string) ending { return ending{productError, reason} }

// leave ends the run at a step that the operator cannot take. That is a decision only if it offers a choice, and a
// command follows each choice.
func (o *operator) leave(s steps.Step) ending {
	o.note("left to a person: %s: %s", s.Kind, s.Text)
	reason := strings.Join(lists.Head(strings.Fields(s.Text), 4), " ")
	choices := slices.Clone(s.Instead)
	if s.Command != "" {
		choices = append(choices, steps.Alternative{Command: s.Command})
	}
	lacksCommand := func(a steps.Alternative) bool { return a.Command == "" }
	if len(choices) < 2 || slices.ContainsFunc(choices, lacksCommand) {
		return failure("no way on: " + reason)
	}
	return ending{decision, reason}
}

// knownErrors begin the reasons of the errors that docs/limits.md names.
var knownErrors = []string{}

func (e ending) isKnown() bool {
	return slices.ContainsFunc(knownErrors, func(start string) bool { return strings.HasPrefix(e.reason, start) })
}

// pinnedEndings has the ending of some seeds, and the kinds of their steps in the order in which each is first taken.
var pinnedEndings = map[uint64]string{}
