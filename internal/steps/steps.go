// Package steps defines the steps of a runbook and lays them out for a terminal. It decides nothing: package
// runbook chooses the steps. The type is separate from it so that plans can store steps, and so that
// kafsck-restore can print its own without depending on the analysis.
package steps

import (
	"cmp"
	"slices"

	"kafsck/internal/decision"
	"kafsck/internal/task"
)

// Kind says what a step does. The values appear in JSON output and in plans.
type Kind string

// The kinds, in the order in which an incident needs them.
const (
	KeepStopped     Kind = "keep-stopped" // the brokers must not start before a start step
	KeepRunning     Kind = "keep-running" // the brokers must not stop before a stop step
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
	// Content has the lines of a file that Text asks for.
	Content []string `json:"content,omitempty"`
	// OnBroker means that Command runs on each of Brokers, and not where kafsck ran.
	OnBroker bool `json:"onBroker,omitempty"`
	// File has to be copied into the working directory on the broker first.
	File string `json:"file,omitempty"`
	// IfDown means that the step applies only to those of Brokers that are down, which the inputs do not show.
	IfDown bool `json:"ifDown,omitempty"`
	// Continues means that Command prints the remaining steps, which then replace those of this list.
	Continues bool          `json:"continues,omitempty"`
	Instead   []Alternative `json:"instead,omitempty"`
	// Optional means that the list goes on even if the step cannot be taken. Text says what that costs.
	Optional bool `json:"-"`
	// IsPremise means that the step only names an assumption. It takes one line, with the command of its alternative.
	IsPremise bool `json:"-"`
	// IsLater means that the step is only named. A later list has its details, if newer evidence still calls for it.
	IsLater bool `json:"-"`
	// IsEpilogue means that no later list repeats the step, so it is given in full even after one that Continues.
	IsEpilogue bool `json:"-"`
	// Question means that the step asks for one of its alternatives, and not for files. OnlyHeaders means that it collects
	// no records. Both matter only while the list is built.
	Question, OnlyHeaders bool `json:"-"`
	// ChecksStart means that the step is part of the verdict after a start, which a list of later steps does not name.
	ChecksStart bool `json:"-"`
	// Nodes names the Brokers of a KeepStopped step, if some may be controllers.
	Nodes string `json:"-"`
	// StartCost says what a start of the Brokers of a KeepStopped step would cost now.
	StartCost string `json:"-"`
	// Asks is the title of a question that Command puts before the later steps, or "".
	Asks string `json:"-"`
	// Condition is what the step checks before a start or a stop, or nil.
	Condition *decision.Condition `json:"-"`
	// Finding is the one that the step corrects, Evidence says where its new copies go, Awaits is what has to happen
	// before it, and Obstacle is what it leaves to a person. Text says the same, but no program may read that.
	Finding  *Finding          `json:"-"`
	Evidence *Evidence         `json:"-"`
	Awaits   Event             `json:"-"`
	Obstacle decision.Obstacle `json:"-"`
	// Decisions are those on the Brokers of a KeepStopped or a Start step. Each node has one in a list.
	Decisions []decision.Start `json:"-"`
	// Why is the reason for a KeepStopped step, which the first line of an answer gives. It is "" once Text has the reason.
	Why string `json:"-"`
	// Doubt is the open question that the step settles, if the files alone would pass for OK. It becomes the headline.
	Doubt string `json:"-"`
	// Lead is the beginning of Text that comes before the command, if GoOn has added more.
	Lead string `json:"-"`
	// Task is how kafsck recover takes the step. If it is nil, a person has to.
	Task task.Task `json:"-"`
}

// GoOn adds what the reader needs after the command: the output that lets them go on, or the meaning of a placeholder.
// Whatever has to be known before the command is run belongs into Text itself.
func (s *Step) GoOn(text string) *Step {
	if text != "" {
		s.Lead = cmp.Or(s.Lead, s.Text)
		s.Text += " " + text
	}
	return s
}

// Alternative is a command that can replace a step. Text says when to prefer it.
type Alternative struct {
	Text    string `json:"text"`
	Command string `json:"command"`
	// Repeats means that Command only gets the steps again, which kafsck recover does by itself.
	Repeats bool `json:"-"`
	// Task is as in Step.
	Task task.Task `json:"-"`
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

// Decisions returns the decisions on all nodes that the list starts or keeps stopped.
func (l List) Decisions() []decision.Start {
	all := []decision.Start{}
	for _, s := range l {
		all = append(all, s.Decisions...)
	}
	return all
}

// Next returns the index of the first step that asks for an action, or -1.
func (l List) Next() int {
	return slices.IndexFunc(l, func(s Step) bool { return s.Kind != KeepStopped && s.Kind != KeepRunning && !s.IsPremise })
}

// Doubt returns the first open question of the steps, or "".
func (l List) Doubt() string {
	for _, s := range l {
		if s.Doubt != "" {
			return s.Doubt
		}
	}
	return ""
}
