package main

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/internal/testing/historytest"
)

// row counts the answers on one kind of shape.
type row struct {
	answers, otherLaws int
	outcomes           [historytest.FalseLoss + 1]int
	intact, needless   int
}

func (r *row) add(result historytest.Result) {
	r.answers++
	r.outcomes[result.Outcome]++
	if result.Outcome < historytest.Silent && len(result.Violations) > 0 {
		r.otherLaws++
	}
	if result.Intact {
		r.intact++
	}
	if result.Intact && result.Outcome == historytest.Doubt {
		r.needless++
	}
}

// printTable prints the table of docs/reference/measurements.md.
func printTable(trials []*trial) {
	rows := map[string]row{}
	for _, t := range trials {
		for shape, result := range t.results {
			r := rows[shape.Kind()]
			r.add(result)
			rows[shape.Kind()] = r
		}
	}
	fmt.Println("\n| Shape | Answers | Exact | True bound or doubt | No trace | Silent | False loss | Break another law | Needless doubts |")
	fmt.Println("|---|--:|--:|--:|--:|--:|--:|--:|--:|")
	for _, kind := range slices.Sorted(maps.Keys(rows)) {
		r := rows[kind]
		fmt.Printf("| %s | %d |", kind, r.answers)
		for _, n := range r.outcomes {
			fmt.Printf(" %d |", n)
		}
		fmt.Printf(" %d | %d of %d (%.0f %%) |\n", r.otherLaws, r.needless, r.intact, 100*float64(r.needless)/float64(max(r.intact, 1)))
	}
}

// printFailures prints the failures of a trial, and returns how many of them are not known.
func printFailures(t *trial, known []string) (unexpected int) {
	for _, f := range t.failures {
		label := "KNOWN"
		if !slices.Contains(known, f.id()) {
			label = "FAIL"
			unexpected++
		}
		fmt.Printf("%s %s: %s\n", label, f.id(), f.Detail)
	}
	return unexpected
}
