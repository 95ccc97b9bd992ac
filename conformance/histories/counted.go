package main

import (
	"fmt"
	"slices"
	"strings"
)

// many names the histories of ".ci/full many-histories". Most have several faults, so their failures are stored and counted.
const (
	many        = "many"
	manySeeds   = "1-5000"
	manyPairs   = "pairs/300"
	manyRepeats = "repeats-1-500"
	failingFile = "failing.txt"
)

func writeFailing(trials []*trial) error {
	lines := []string{"# The failures of the histories \"many\", as HISTORY SHAPE KIND. A new one fails the run. \"run.sh -store many\" writes this file."}
	for _, t := range trials {
		for _, f := range t.failures {
			lines = append(lines, f.id())
		}
	}
	return writeLines(failingFile, lines)
}

// passing returns the stored failures that have not occurred. They would excuse the return of a mended fault.
func passing(stored []string, trials []*trial) []string {
	stored = slices.Clone(stored)
	for _, t := range trials {
		for _, f := range t.failures {
			stored = slices.DeleteFunc(stored, func(id string) bool { return id == f.id() })
		}
	}
	return stored
}

// printTotal counts the histories that break any law, known or not.
func printTotal(trials []*trial) {
	var failing int
	var broken []string
	for _, t := range trials {
		if len(t.failures) > 0 {
			failing++
		}
		if slices.ContainsFunc(t.failures, failure.BreaksPromise) {
			broken = append(broken, t.name)
		}
	}
	fmt.Printf("\n%d of %d histories break a law, and %d one of the three that no twin excuses. %s\n", failing, len(trials), len(broken), strings.Join(broken, " "))
}
