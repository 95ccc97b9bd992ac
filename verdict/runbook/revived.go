package runbook

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/verdict"
)

// deleteRevived ends the list with the cure for deleted keys that no replica is rid of any more, so that no refetch removes them.
func (r *runbook) deleteRevived() (ends bool) {
	x := r.check()
	if x == nil || r.list.Has(steps.Start, steps.Restore) {
		return false
	}
	left := lists.Without(x.Revived, func(revived model.Revived) bool {
		return slices.ContainsFunc(r.restart.Refetches.List, func(f verdict.Refetch) bool { return f.Name == revived.Partition })
	})
	if len(left) == 0 {
		return false
	}
	var names []string
	for _, revived := range left {
		names = lists.AppendNew(names, revived.Partition)
	}
	first := left[0].Holders[0]
	s := r.add(steps.Manual, "delete the keys again", nil, "Have the owners of %s send a new tombstone for each key that has come back. This lists those of %s:",
		words.Few(names, examples), left[0].Partition)
	s.Command = r.Again("export", "--quiet", "--partition", left[0].Partition, "--from", first.Broker.Name, "--where", atOffsets(first.Values), "--value-format", "text")
	s.Question = true
	flags := []string{"--disputed", strings.Join(names, ",") + "=" + string(model.WereLost)}
	s.Instead = []steps.Alternative{
		{Text: askFor(r.newEvidence()) + " Then run:", Command: r.verdictOnNextEvidence()},
		{Text: "Or, if those keys may stay:", Command: r.goOn("", flags...), Task: verdictTask(flags...)},
	}
	return true
}

// maxListedRanges keeps a condition short enough for a command line.
const maxListedRanges = 200

// atOffsets returns the condition of --where that selects the first of some ranges of offsets.
func atOffsets(list []replica.Span) string {
	var terms []string
	for _, s := range lists.Head(spans.Merge(list), maxListedRanges) {
		terms = append(terms, fmt.Sprintf("offset in %d..%d", s.From, s.To-1))
	}
	return strings.Join(terms, " or ")
}
