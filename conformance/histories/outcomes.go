package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/historytest"
)

const outcomesFile = "outcomes.txt"

// outcomes has the stored outcome of each fixed history, by its name and shape.
type outcomes map[string]map[historytest.Shape]historytest.Outcome

func readOutcomes() (outcomes, error) {
	lines, err := readLines(outcomesFile)
	stored := outcomes{}
	for _, line := range lines {
		fields := strings.Fields(line)
		stored[fields[0]] = map[historytest.Shape]historytest.Outcome{}
		for _, field := range fields[1:] {
			shape, name, _ := strings.Cut(field, "=")
			if stored[fields[0]][historytest.Shape(shape)], err = historytest.ParseOutcome(name); err != nil {
				return nil, fmt.Errorf("%s: %w", outcomesFile, err)
			}
		}
	}
	return stored, err
}

// compare adds a failure for each outcome that is worse than the stored one, and returns how many are better.
func (stored outcomes) compare(t *trial) (better int) {
	for _, shape := range slices.Sorted(maps.Keys(t.results)) {
		want, isStored := stored[t.name][shape]
		switch got := t.results[shape].Outcome; {
		case isStored && got > want:
			detail := fmt.Sprintf("the outcome is %v, but %s has %v", got, outcomesFile, want)
			t.failures = append(t.failures, failure{historytest.Violation{Kind: "outcome", Detail: detail}, t.name, shape})
		case isStored && got < want:
			better++
		}
	}
	return better
}

func writeOutcomes(trials []*trial) error {
	lines := []string{"# The outcome of each fixed history in each shape. A worse one fails the run. \"run.sh -store fixed\" writes this file."}
	for _, t := range trials {
		line := t.name
		for _, shape := range slices.Sorted(maps.Keys(t.results)) {
			line += fmt.Sprintf(" %s=%v", shape, t.results[shape].Outcome)
		}
		lines = append(lines, line)
	}
	return writeLines(outcomesFile, lines)
}
