package diagnosis

import (
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
)

// legend says each reason once, below a table whose rows refer to it by a letter. Numbers would look like brokers.
type legend struct {
	index map[string]int
	lines []string
}

// keys returns the letters of some reasons.
func (l *legend) keys(reasons ...string) string {
	if l.index == nil {
		l.index = map[string]int{}
	}
	var numbers []int
	for _, reason := range reasons {
		if _, found := l.index[reason]; !found {
			l.index[reason] = len(l.index)
			l.lines = append(l.lines, steps.Wrap(tableIndent+"("+letters(l.index[reason])+") ", reason)...)
		}
		numbers = append(numbers, l.index[reason])
	}
	var keys []string
	for _, n := range lists.Distinct(numbers) {
		keys = append(keys, letters(n))
	}
	return strings.Join(keys, " ")
}

// letters counts a, b, …, z, aa, ab.
func letters(n int) string {
	const alphabet = 26
	last := string(rune('a' + n%alphabet))
	if n < alphabet {
		return last
	}
	return letters(n/alphabet-1) + last
}
