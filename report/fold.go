package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const (
	fewPartitions = 3   // so few are shown with their proof, up to longestText
	screenLines   = 40  // text that fits a screen is never folded
	longestText   = 100 // lines, without --full or --partition
	foldedRows    = 10  // of one table in folded text
)

// full and detailed accept a nil Paths, as the printers do.
func (p *Paths) full() bool     { return p != nil && p.Full }
func (p *Paths) detailed() bool { return p != nil && (p.Full || p.Proof) }

// folds reports whether a summary replaces detailed, the text that shows each of the affected
// partitions. An element of detailed may hold several lines.
func (p *Paths) folds(affected int, detailed []string) bool {
	if p.detailed() {
		return false
	}
	n := lineCount(detailed)
	return n > longestText || n > screenLines && affected > fewPartitions
}

// top renders the first foldedRows rows and counts the others, which are called one or many.
func (t *table) top(indent, one, many string) []string {
	rest := len(t.rows) - foldedRows
	if rest <= 1 {
		return t.lines(indent)
	}
	first := *t
	first.rows = t.rows[:foldedRows]
	return append(first.lines(indent), fmt.Sprintf("%s… and %s", indent, words.Count(rest, "more "+one, "more "+many)))
}

// unfold says how to see what a summary left out, with a partition as the example.
func (p *Paths) unfold(partition, verb string, extra ...string) []string {
	if partition == "" {
		return []string{"Details: " + p.Again(verb, append(extra, "--full")...)}
	}
	return withCommand("", "Details of one partition (--full shows all):", p.Again(verb, append(extra, "--partition", partition)...))
}

// withCommand wraps prose as indented does and appends a command. The command is never wrapped,
// so that it can be pasted.
func withCommand(first, prose, command string) []string {
	lines := indented(first, prose)
	last := &lines[len(lines)-1]
	if utf8.RuneCountInString(*last)+1+utf8.RuneCountInString(command) <= words.Width() {
		*last += " " + command
		return lines
	}
	return append(lines, strings.Repeat(" ", max(utf8.RuneCountInString(first), 2))+command)
}

func lineCount(lines []string) int {
	n := len(lines)
	for _, s := range lines {
		n += strings.Count(s, "\n")
	}
	return n
}

// firstOf wraps each of the first few sentences behind a label, and counts the others.
func (p *Paths) firstOf(label string, sentences []string) []string {
	const most = 4
	var out []string
	for i, s := range sentences {
		if i == most && len(sentences) > most+1 && !p.detailed() {
			return append(out, fmt.Sprintf("%s… and %s more (--full shows all)", label, words.Comma(len(sentences)-i)))
		}
		out = append(out, indented(label, s)...)
	}
	return out
}

// tallies counts occurrences by name.
type tallies map[string]int

func (t *tallies) add(name string) {
	if *t == nil {
		*t = tallies{}
	}
	(*t)[name]++
}

// names returns the names, the most frequent first.
func (t tallies) names() []string {
	return slices.SortedFunc(maps.Keys(t), func(a, b string) int { return cmp.Or(cmp.Compare(t[b], t[a]), cmp.Compare(a, b)) })
}

// String lists the most frequent names: "orders (12), ledger (6) and 3 more".
func (t tallies) String() string {
	names := t.names()
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%s)", visible.Clip(visible.Escape(name), maxCell), words.Comma(t[name]))
	}
	return words.Some(names, 4)
}

// topicTable counts affected partitions by topic and by what is wrong with them.
type topicTable struct {
	partitions tallies
	problems   map[string]tallies
	examples   map[string]string // a partition of each topic
}

func (t *topicTable) add(topic, partition string, problems ...string) {
	if t.problems == nil {
		t.problems, t.examples = map[string]tallies{}, map[string]string{}
	}
	t.partitions.add(topic)
	t.examples[topic] = cmp.Or(t.examples[topic], partition)
	counts := t.problems[topic]
	for _, p := range slices.Compact(slices.Sorted(slices.Values(problems))) {
		counts.add(p)
	}
	t.problems[topic] = counts
}

// example returns a partition of the first topic in the table, or "".
func (t *topicTable) example() string { return t.examples[append(t.partitions.names(), "")[0]] }

// lines renders the table below an empty line; title heads the column of problems.
func (t *topicTable) lines(title string) []string {
	if len(t.partitions) == 0 {
		return nil
	}
	tab := table{header: []string{"TOPIC", ">PARTITIONS", title}, wrap: true}
	for _, topic := range t.partitions.names() {
		tab.add(visible.Escape(topic), words.Comma(t.partitions[topic]), t.problems[topic].String())
	}
	return append([]string{""}, tab.top(bodyPad, "topic", "topics")...)
}
