// Package steps defines the steps of a runbook and lays them out for a terminal. It decides nothing: package
// runbook chooses the steps. The type is separate from it so that plans can store steps, and so that
// kafsck-restore can print its own without depending on the analysis.
package steps

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

// Kind says what a step does. The values appear in JSON output and in plans.
type Kind string

// The kinds, in the order in which an incident needs them.
const (
	KeepStopped     Kind = "keep-stopped" // the brokers must not start before a start step
	AddInput        Kind = "add-input"    // give kafsck more evidence, and run it again
	Setting         Kind = "setting"      // change the cluster's configuration
	Keep            Kind = "keep"         // put the evidence, and the records that some replica lacks, into the incident's folder
	Save            Kind = "save"         // export records that a later step deletes
	CreateTopic     Kind = "create-topic"
	Stop            Kind = "stop"
	Copy            Kind = "copy" // take new copies or bundles of the log directories
	Plan            Kind = "plan"
	Repair          Kind = "repair"
	Manual          Kind = "manual"           // a correction that kafsck cannot make
	Format          Kind = "format"           // prepare a new disk for a broker
	StartController Kind = "start-controller" // start combined nodes without their brokers
	Start           Kind = "start"
	Elect           Kind = "elect"
	Abort           Kind = "abort" // end a hanging transaction
	Restore         Kind = "restore"
	ResetGroups     Kind = "reset-groups"
	Clients         Kind = "restart-clients"
	UndoSetting     Kind = "undo-setting"
	Close           Kind = "close"
	Inspect         Kind = "inspect" // run a command that changes nothing
)

// Step is one thing to do.
type Step struct {
	Kind    Kind    `json:"kind"`
	Brokers []int32 `json:"brokers"`
	// Title names the step in a few words, and Text says what to do in whole sentences. Neither is escaped.
	Title string `json:"title"`
	Text  string `json:"text"`
	// Command is a line for a shell. It is empty if the step has to be done by hand.
	Command string `json:"command,omitempty"`
	// OnBroker means that Command runs on each of Brokers, and not where kafsck ran.
	OnBroker bool `json:"onBroker,omitempty"`
	// IfDown means that the step applies only to those of Brokers that are down, which the inputs do not show.
	IfDown bool `json:"ifDown,omitempty"`
	// Continues means that Command prints the remaining steps, which then replace those of this list.
	Continues bool          `json:"continues,omitempty"`
	Instead   []Alternative `json:"instead,omitempty"`
}

// Alternative is a command that can replace a step. Text says when to prefer it.
type Alternative struct {
	Text    string `json:"text"`
	Command string `json:"command"`
}

// List is steps in the order in which to take them.
type List []Step

// Has reports whether a step has one of the kinds.
func (l List) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(l, func(s Step) bool { return slices.Contains(kinds, s.Kind) })
}

// Brokers returns the brokers of all steps of a kind, sorted.
func (l List) Brokers(kind Kind) (ids []int32) {
	for _, s := range l {
		if s.Kind == kind {
			ids = append(ids, s.Brokers...)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Next returns the index of the first step that asks for an action, or -1.
func (l List) Next() int {
	return slices.IndexFunc(l, func(s Step) bool { return s.Kind != KeepStopped })
}

// Sentence returns Text. If an action has no command, it says so, because the reader would look for one.
func (s Step) Sentence() string {
	return s.Text + words.If(s.Command == "" && s.Kind != KeepStopped, " (No command.)", "")
}

// The prefixes have the same width, so that sentences and commands line up.
const (
	nextPrefix = "Next: "
	thenPrefix = "Then: "
	indent     = "      "
)

// Lines lays out the list. "Next:" marks the first action. Unless all is set, the steps after a command that prints
// them again are only named, since their details may change by then.
func (l List) Lines(all bool) (out []string) {
	next := l.Next()
	for i := range l {
		s := &l[i]
		number, command := fmt.Sprintf("%4d. ", i+1), indent
		if i == next && s.Command == "" {
			number = nextPrefix
		} else if i == next {
			command = nextPrefix
		}
		out = append(out, Wrap(number, s.Sentence())...)
		if s.Command != "" {
			out = append(out, command+visible.Escape(s.Command))
		}
		for _, a := range s.Instead {
			out = append(append(out, Wrap(indent, a.Text)...), indent+visible.Escape(a.Command))
		}
		if rest := l[i+1:]; s.Continues && !all && len(rest) > 0 {
			return append(out, Wrap(thenPrefix, rest.titles()+". The last command above prints these steps.")...)
		}
	}
	return out
}

func (l List) titles() string {
	var titles []string
	for _, s := range l {
		titles = append(titles, s.Title)
	}
	return strings.Join(slices.Compact(titles), "; ")
}

// screenWidth is the width of the screen that a verdict with its steps must fit.
const screenWidth = 100

// Wrap escapes prose and wraps it for that screen, or for a narrower terminal. The first line begins with first, and
// the others are indented to match.
func Wrap(first, prose string) []string {
	width := min(words.Width(), screenWidth)
	return visible.Wrap(first, strings.Repeat(" ", min(visible.Width(first), width/2)), visible.Escape(prose), width)
}

// Height returns how many rows of that screen the lines take. A long command takes several.
func Height(lines []string) (rows int) {
	for _, line := range lines {
		rows += max(1, (visible.Width(line)+screenWidth-1)/screenWidth)
	}
	return rows
}
