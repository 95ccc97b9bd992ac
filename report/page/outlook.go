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

// forcedElection completes "DO NOT", or returns "" if no forced election would lose records.
func forcedElection(s *Scope) string {
	o := &SoFar(s).Outlook
	if len(o.Unclean) == 0 {
		return ""
	}
	return "force an election: " + narrate.Brokers(o.Unclean) + " would lose " + o.Forced.Phrase() + "."
}

// RebuildLines names the followers that will discard their logs.
func RebuildLines(s *Scope) []string {
	o := &SoFar(s).Outlook
	if o.Rebuilds == 0 {
		return nil
	}
	return steps.Wrap("", words.Capital(narrate.Brokers(o.Rebuilt))+" will be rebuilt in "+words.Partitions(o.Rebuilds)+"; see kafsck predict catchup.")
}
