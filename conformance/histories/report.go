package main

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/internal/historytest"
)

// row counts the answers on one kind of shape, or the loops of one operator.
type row struct {
	answers, otherLaws int
	outcomes           [historytest.Harmed + 1]int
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

func (r *row) print(name string, first, last historytest.Outcome) {
	fmt.Printf("| %s | %d |", name, r.answers)
	for _, n := range r.outcomes[first : last+1] {
		fmt.Printf(" %d |", n)
	}
}

// printTables prints the tables of docs/reference/measurements.md.
func printTables(trials []*trial) {
	shapes, loops := map[string]row{}, map[string]row{}
	for _, t := range trials {
		for shape, result := range t.results {
			rows, name := shapes, shape.Kind()
			if shape == closedLoop {
				rows = loops
				name, _ = habitOf(t.script)
			}
			r := rows[name]
			r.add(result)
			rows[name] = r
		}
	}
	if len(shapes) > 0 {
		fmt.Println("\n| Shape | Answers | Exact | True bound or doubt | No trace | Silent | False loss | Break another law | Needless doubts |")
		fmt.Println("|---|--:|--:|--:|--:|--:|--:|--:|--:|")
	}
	for _, kind := range slices.Sorted(maps.Keys(shapes)) {
		r := shapes[kind]
		r.print(kind, historytest.Exact, historytest.FalseLoss)
		fmt.Printf(" %d | %d of %d (%.0f %%) |\n", r.otherLaws, r.needless, r.intact, 100*float64(r.needless)/float64(max(r.intact, 1)))
	}
	if len(loops) > 0 {
		fmt.Println("\n| Operator | Loops | Recovered | Exported | Undecided | Break a law |")
		fmt.Println("|---|--:|--:|--:|--:|--:|")
	}
	for _, name := range slices.Sorted(maps.Keys(loops)) {
		r := loops[name]
		r.print(name, historytest.Recovered, historytest.Harmed)
		fmt.Println()
	}
	printNamed(trials)
	printHarm(trials)
}

// printNamed prints how much of its loss the verdict on the complete disks names, for the histories that have one.
func printNamed(trials []*trial) {
	var all, some, none int
	for _, t := range trials {
		switch r := t.results[historytest.Complete]; {
		case r.Lost == 0:
		case r.Named == r.Lost:
			all++
		case r.Named > 0:
			some++
		default:
			none++
		}
	}
	if total := all + some + none; total > 0 {
		fmt.Println("\n| Histories that lose an acknowledged record | All lost records are named | Some | None |")
		fmt.Println("|--:|--:|--:|--:|")
		fmt.Printf("| %d | %d | %d | %d |\n", total, all, some, none)
	}
}

// printHarm prints the final reads beside those of their twins.
func printHarm(trials []*trial) {
	reads := map[string][]*historytest.Harm{}
	for _, t := range trials {
		r := t.results[closedLoop]
		if r.Loop == nil {
			continue
		}
		inputs := "all inputs"
		if name, _ := habitOf(t.script); habits[name].isPartial {
			inputs = "some inputs"
		}
		reads[inputs+", with kafsck"] = append(reads[inputs+", with kafsck"], r.Loop)
		reads[inputs+", without"] = append(reads[inputs+", without"], r.Twin)
	}
	if len(reads) > 0 {
		fmt.Println("\n| Operators | Final reads | A record is missing | Aborted or deleted data are readable | A consumer is blocked |")
		fmt.Println("|---|--:|--:|--:|--:|")
	}
	for _, name := range slices.Sorted(maps.Keys(reads)) {
		var counts [3]int
		for _, harm := range reads[name] {
			for column, has := range []bool{harm.Drops, harm.Returns, harm.Blocks} {
				if has {
					counts[column]++
				}
			}
		}
		fmt.Printf("| %s | %d | %d | %d | %d |\n", name, len(reads[name]), counts[0], counts[1], counts[2])
	}
}

// printFailures prints the failures of a trial, and returns how many of them are not known.
func printFailures(t *trial, known []string) (unexpected int) {
	for _, f := range t.failures {
		label := "KNOWN"
		if !slices.ContainsFunc(known, f.matches) {
			label = "FAIL"
			unexpected++
		}
		fmt.Printf("%s %s: %s\n", label, f.id(), f.Detail)
	}
	return unexpected
}
