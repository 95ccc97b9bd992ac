package page

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const (
	FewPartitions = 3   // this many partitions are shown in detail, unless that exceeds LongestText
	ScreenLines   = 40  // text that fits a screen is never folded
	LongestText   = 100 // the most lines that a verb prints without --full or --partition
)

// ShowsAll reports whether --full was given. p may be nil.
func ShowsAll(p *Paths) bool { return p != nil && p.Full }

// ShowsDetail reports whether --full or --partition was given. p may be nil.
func ShowsDetail(p *Paths) bool { return p != nil && (p.Full || p.Proof) }

// ShouldFold reports whether the detailed text is too long and should be replaced by a summary. affected is the
// number of partitions that it shows. An element of detailed may hold several lines.
func ShouldFold(p *Paths, affected int, detailed []string) bool {
	if ShowsDetail(p) {
		return false
	}
	n := LineCount(detailed)
	return n > LongestText || n > ScreenLines && affected > FewPartitions
}

// UnfoldHint says how to see what a summary left out, with a partition as the example.
func UnfoldHint(p *Paths, partition, verb string, extra ...string) []string {
	if partition == "" {
		return []string{"Details: " + p.Again(verb, append(extra, "--full")...)}
	}
	return WithCommand("Details of one partition (--full shows all):", p.Again(verb, append(extra, "--partition", partition)...))
}

// WithCommand wraps prose and appends a command. The command is never wrapped, so that it can be pasted.
func WithCommand(prose, command string) []string {
	lines := Wrap("", prose)
	last := &lines[len(lines)-1]
	if visible.Width(*last)+1+visible.Width(command) <= words.Width() {
		*last += " " + command
		return lines
	}
	return append(lines, "  "+command)
}

// LineCount counts lines. An element may hold several lines.
func LineCount(lines []string) int {
	n := len(lines)
	for _, s := range lines {
		n += strings.Count(s, "\n")
	}
	return n
}

// FirstSentences prints the first few sentences, each after the label, and counts the others.
func FirstSentences(p *Paths, label string, sentences []string) []string {
	const most = 4
	var out Lines
	for i, s := range sentences {
		if i == most && len(sentences) > most+1 && !ShowsDetail(p) {
			return append(out, fmt.Sprintf("%s… and %s more (--full shows all)", label, words.Comma(len(sentences)-i)))
		}
		out.Wrap(label, s)
	}
	return out
}

// Tallies counts occurrences by name.
type Tallies map[string]int

func (t *Tallies) Add(name string) {
	if *t == nil {
		*t = Tallies{}
	}
	(*t)[name]++
}

// Sum returns the number of all occurrences.
func (t Tallies) Sum() (sum int) {
	for _, n := range t {
		sum += n
	}
	return sum
}

// names returns the names, the most frequent first.
func (t Tallies) names() []string {
	return slices.SortedFunc(maps.Keys(t), func(a, b string) int { return cmp.Or(cmp.Compare(t[b], t[a]), cmp.Compare(a, b)) })
}

// String lists the most frequent names, for a tally of partitions: "orders (12 partitions) and 3 more".
func (t Tallies) String() string { return t.Of("partition", "partitions") }

// Of is String for a tally of other things.
func (t Tallies) Of(one, many string) string {
	names := t.names()
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%s)", visible.Clip(visible.Escape(name), MaxCell), words.Count(t[name], one, many))
	}
	return words.Some(names, 3)
}

// TopicTable counts affected partitions by topic and by what is wrong with them.
type TopicTable struct {
	partitions Tallies
	problems   map[string]Tallies
	examples   map[string]string // a partition of each topic
}

func (t *TopicTable) Add(topic, partition string, problems ...string) {
	if t.problems == nil {
		t.problems, t.examples = map[string]Tallies{}, map[string]string{}
	}
	t.partitions.Add(topic)
	t.examples[topic] = cmp.Or(t.examples[topic], partition)
	counts := t.problems[topic]
	for _, p := range lists.Distinct(problems) {
		counts.Add(p)
	}
	t.problems[topic] = counts
}

// Example returns a partition of the first topic in the table, or "".
func (t *TopicTable) Example() string { return t.examples[append(t.partitions.names(), "")[0]] }

// Lines renders the table below an empty line; title heads the column of problems.
func (t *TopicTable) Lines(title string) []string {
	if len(t.partitions) == 0 {
		return nil
	}
	tab := Table{Header: []string{"TOPIC", ">PARTITIONS", title}, Wrap: true}
	for _, topic := range t.partitions.names() {
		tab.Add(topic, words.Comma(t.partitions[topic]), t.problems[topic].among(t.partitions[topic]))
	}
	return append([]string{""}, tab.Top(BodyPad, "topic", "topics")...)
}

// among is like String, but leaves out the counts if each of them equals total.
func (t Tallies) among(total int) string {
	for _, n := range t {
		if n != total {
			return t.String()
		}
	}
	return words.Some(t.names(), 4)
}

// MaxListed is how many healthy partitions are named one by one.
const MaxListed = 20
