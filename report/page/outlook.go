package page

import (
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// ElectionWarning warns of a forced election that would lose records which are safe now.
func ElectionWarning(s *Scope) []string {
	if text := forcedElection(s); text != "" {
		return steps.Wrap("DO NOT ", text)
	}
	return nil
}

func forcedElection(s *Scope) string { return narrate.ForcedElection(SoFar(s)) }

// RebuildLines lays out Rebuilds.
func RebuildLines(s *Scope) []string {
	if text := Rebuilds(s); text != "" {
		return steps.Wrap("", text)
	}
	return nil
}

// Rebuilds names the followers that will discard their logs, or returns "".
func Rebuilds(s *Scope) string {
	o := &SoFar(s).Outlook
	return words.When(o.Rebuilds > 0, words.Capital(narrate.Brokers(o.Rebuilt))+" will be rebuilt in "+words.Partitions(o.Rebuilds)+"; see kafsck predict catchup.")
}
