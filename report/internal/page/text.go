package page

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// Brokers names brokers with their noun: "brokers 1 and 3".
func Brokers(refs []incident.BrokerRef) string {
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

// Wrap wraps prose: the first line begins with first, the others with as
// many spaces as first is wide. A word is never cut.
func Wrap(first, prose string) []string {
	return visible.Wrap(first, strings.Repeat(" ", min(visible.Width(first), words.Width()/2)), prose, words.Width())
}

// LabelRow is a row of a block of proof: a label in a column of its own.
func LabelRow(indent int, label, prose string) []string {
	return Wrap(strings.Repeat(" ", indent)+fmt.Sprintf("%-*s ", LabelWidth-1, label), prose)
}

const LabelWidth = 14

// WideLabelRow is labelled with room for the longest kind.
func WideLabelRow(indent int, label, prose string) []string {
	return Wrap(strings.Repeat(" ", indent)+fmt.Sprintf("%-18s ", label), prose)
}

// Headline wraps prose behind the word of a headline.
func Headline(word, prose string) []string { return Wrap(fmt.Sprintf("%-6s ", word), prose) }

func BrokerIDs(ids []int32) string {
	parts := make([]string, len(ids))
	for i, id := range ids {
		parts[i] = fmt.Sprintf("broker %d", id)
	}
	return words.List(parts)
}

// ShortName shortens a name in a table.
func ShortName(name string) string { return visible.Clip(name, 44) }

// Steps are numbered sentences with commands below them.
type Steps struct {
	Out []string
	N   int
}

func (s *Steps) Step(format string, args ...any) {
	s.N++
	s.Out = append(s.Out, Wrap(fmt.Sprintf("  %d. ", s.N), fmt.Sprintf(format, args...))...)
}

func (s *Steps) Run(commands ...string) {
	for _, c := range commands {
		s.Out = append(s.Out, "       "+c)
	}
}

func every[T any](list []T, is func(T) bool) bool {
	return !slices.ContainsFunc(list, func(x T) bool { return !is(x) })
}

// Paragraphs joins blocks of lines with an empty line, leaving out empty blocks.
func Paragraphs(blocks ...[]string) (out []string) {
	for _, b := range blocks {
		if len(out) > 0 && len(b) > 0 {
			out = append(out, "")
		}
		out = append(out, b...)
	}
	return out
}

// Write prints lines.
func Write(w io.Writer, lines []string) error {
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	return err
}

// LabelRows prints items under one label. Past limit it only counts them, and says where all are.
func LabelRows(label string, items []string, limit int, where string) (out []string) {
	for i, item := range items {
		if i == limit && len(items) > limit+1 {
			return append(out, LabelRow(2, "", "… and "+words.Comma(len(items)-i)+" more, all in "+where)...)
		}
		out, label = append(out, LabelRow(2, label, item)...), ""
	}
	return out
}
