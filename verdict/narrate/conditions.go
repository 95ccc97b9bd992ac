package narrate

import (
	"slices"

	"kafsck/internal/words"
	"kafsck/verdict"
)

// Premises describes what the inputs lack, so that an OK verdict must rely on assumptions.
type Premises struct {
	verdict.Metadata
	// Absent are the brokers that have replicas, but no disk among the inputs.
	Absent []int32
	// Controller is set if a dedicated controller is among the inputs.
	Controller bool
	// Directories is the condition on log directories that are configured but not among the inputs, or "".
	Directories string
}

// Condition is something that the inputs cannot show, but that must be true for an OK to be correct.
type Condition struct {
	Name string // stable, for JSON
	Text string // completes a sentence after "only if"
}

const metadataElsewhere, controllersHaveMetadata = "metadata-exist-elsewhere", "controllers-have-metadata"

// Conditions returns the conditions of an OK.
func (p Premises) Conditions() []Condition {
	return slices.DeleteFunc([]Condition{
		{metadataElsewhere, words.If(p.Metadata.Absent, "the controllers still have their __cluster_metadata-0.", "")},
		{controllersHaveMetadata, Refetching(p.Refetching)},
		{"other-directories-intact", p.Directories},
		{"no-later-election", p.LaterElection()},
	}, func(c Condition) bool { return c.Text == "" })
}

// LaterElection returns the condition that no absent broker has been elected without the given brokers' knowledge, or
// "". A stopped broker's metadata end when it stopped, so they cannot show a later election.
func (p Premises) LaterElection() string {
	if len(p.Absent) == 0 || p.Controller || p.FromZooKeeper {
		return ""
	}
	return "no election has happened that these brokers do not know about. The disks of " + BrokerIDs(p.Absent) +
		words.If(p.ZooKeeper, ", or ZooKeeper's current version-2 directory,", ", or a controller's current metadata,") + " would show that."
}

// OnlyIf returns the conditions to show with a verdict, or nil if the verdict is worse than a warning. NOT COMPARED
// already says that other brokers are missing, so that verdict gets only the conditions on the metadata.
func (p Premises) OnlyIf(v *verdict.Case) (out []string) {
	if v.Class() > verdict.Warning {
		return nil
	}
	for _, c := range p.Conditions() {
		switch {
		case !v.LacksReplicas(), c.Name == controllersHaveMetadata:
			out = append(out, c.Text)
		case c.Name == metadataElsewhere:
			out = append(out, c.Text+" If no node has it, a start renames all partitions to -stray.")
		}
	}
	return out
}

// Reservations returns the lines that follow an all-clear, each with its status word as the label.
func (p Premises) Reservations(v *verdict.Case) (out Lines) {
	out = UnjudgedElections(v)
	for _, text := range p.OnlyIf(v) {
		out.At(LevelWarning, "ONLY IF", text)
	}
	return out
}
