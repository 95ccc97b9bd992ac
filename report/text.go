package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/incident"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// brokers names brokers with their noun: "brokers 1 and 3".
func brokers(refs []incident.BrokerRef) string {
	var names []string
	tier := ""
	for _, b := range refs {
		if b.IsRemoteTier() {
			tier = "the remote tier"
		} else if name := visible.Escape(b.Name); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	parts := "brokers " + words.List(names)
	switch {
	case len(names) == 0 && tier != "":
		return tier
	case len(names) == 1:
		parts = "broker " + names[0]
	}
	if tier != "" {
		parts += " and " + tier
	}
	return parts
}

// indented wraps prose: the first line begins with first, the others with as
// many spaces as first is wide. A word is never cut.
func indented(first, prose string) []string {
	indent := strings.Repeat(" ", min(utf8.RuneCountInString(first), words.Width()/2))
	var out []string
	line, empty := first, true
	for _, word := range strings.Fields(prose) {
		if !empty && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > words.Width() {
			out = append(out, line)
			line, empty = indent, true
		}
		if !empty {
			line += " "
		}
		line += word
		empty = false
	}
	return append(out, strings.TrimRight(line, " "))
}

// labelled is a row of a block of proof: a label in a column of its own.
func labelled(indent int, label, prose string) []string {
	return indented(strings.Repeat(" ", indent)+fmt.Sprintf("%-*s ", labelWidth-1, label), prose)
}

const labelWidth = 14

// table aligns cells in columns two spaces apart; a column whose header starts
// with '>' is aligned right.
type table struct {
	header []string
	rows   [][]string
	notes  map[int][]string // lines below a row
	// wrap: the last column is prose, which is wrapped where the line would get too wide.
	wrap bool
}

func (t *table) add(cells ...string) {
	for i := range cells[:max(len(cells)-1, 0)] {
		cells[i] = visible.Clip(cells[i], maxCell)
	}
	t.rows = append(t.rows, cells)
}

// maxCell is how wide a cell gets that others stand behind: foreign names can be 32 KiB
// long, and --json has them whole.
const maxCell = 120

// note puts a line below the last row.
func (t *table) note(line string) {
	if t.notes == nil {
		t.notes = map[int][]string{}
	}
	t.notes[len(t.rows)-1] = append(t.notes[len(t.rows)-1], line)
}

func (t *table) lines(indent string) []string {
	widths := make([]int, len(t.header))
	right := make([]bool, len(t.header))
	names := make([]string, len(t.header))
	for i, h := range t.header {
		names[i], right[i] = strings.CutPrefix(h, ">")
		widths[i] = utf8.RuneCountInString(names[i])
		for _, r := range t.rows {
			widths[i] = max(widths[i], utf8.RuneCountInString(r[i]))
		}
	}
	line := func(cells []string) string {
		var b strings.Builder
		b.WriteString(indent)
		for i, c := range cells {
			if i > 0 {
				b.WriteString("  ")
			}
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(c))
			if right[i] {
				b.WriteString(pad + c)
			} else {
				b.WriteString(c + pad)
			}
		}
		return strings.TrimRight(b.String(), " ")
	}
	var out []string
	if slices.ContainsFunc(names, func(n string) bool { return n != "" }) {
		out = append(out, line(names))
	}
	wrapped := func(cells []string) []string {
		last := len(cells) - 1
		if whole := line(cells); !t.wrap || utf8.RuneCountInString(whole) <= words.Width() || strings.TrimSpace(cells[last]) == "" {
			return []string{whole}
		}
		cells = slices.Clone(cells)
		prose := cells[last]
		cells[last] = "|" // holds the place
		first := strings.TrimSuffix(line(cells), "|")
		if utf8.RuneCountInString(first) > words.Width()/2+10 {
			return append([]string{strings.TrimRight(first, " ")}, indented(indent+strings.Repeat(" ", 8), prose)...)
		}
		return indented(first, prose)
	}
	for i, r := range t.rows {
		out = append(out, wrapped(r)...)
		for _, n := range t.notes[i] {
			out = append(out, indent+"  "+n)
		}
	}
	return out
}

// Paths turns what is shown into what a user can type.
type Paths struct {
	// Typed gives the path of a shown one as the user would type it.
	Typed func(shown string) string
	// Again gives the command line of another verb over the same inputs; extra words
	// stand before the PATHs.
	Again func(verb string, extra ...string) string
	// Ambiguous names partitions that exist under several topic ids or clusters.
	Ambiguous map[string]bool
	// ServerLogs: the brokers' text logs were given.
	ServerLogs bool
	// Mixed says which brokers are of which cluster, "" where all are of one.
	Mixed string
	// Full shows everything. Proof shows each partition in detail, because the user chose them by
	// name. Without either, long text is replaced by a summary.
	Full, Proof bool
	// OutDir is where suggested commands write: outside the inputs. "" is the working directory.
	OutDir string
}

// label names a partition, with its topic id where the name alone could mean
// another.
func (p *Paths) label(x *incident.Partition) string {
	name := visible.Escape(x.Name)
	if p.Ambiguous[x.Name] {
		if p.Mixed != "" && x.Cluster.ID != "" {
			return name + " (cluster " + visible.Escape(x.Cluster.ID) + ")"
		}
		name += " (" + cmp.Or(words.Prefixed("topic id ", x.TopicID), words.Prefixed("cluster ", visible.Escape(x.Cluster.ID)), "topic id unknown") + ")"
	}
	return name
}
