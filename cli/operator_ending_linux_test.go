package cli

import (
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
)

// endingKind says who has ended a run of the operator.
type endingKind string

const (
	closed endingKind = "closed"
	// decision is a step whose choices only the owners of the cluster can weigh.
	decision endingKind = "decision"
	// fakeLimit is a step that would work on a real cluster.
	fakeLimit endingKind = "limit"
	// productError is any other ending.
	productError endingKind = "error"
	// reachedStart ends the runs that leave the cluster down.
	reachedStart endingKind = "reached a start"
)

// ending is how a run of the operator has ended.
type ending struct {
	kind   endingKind
	reason string
}

// goesOn is the result of a step that does not end the run.
var goesOn ending

func (e ending) String() string { return string(e.kind) + words.Prefixed(": ", e.reason) }

func limit(reason string) ending { return ending{fakeLimit, reason} }

func failure(reason string) ending { return ending{productError, reason} }

// leave ends the run at a step that the operator cannot take. That is a decision only if it offers a choice, and a
// command follows each choice.
func (o *operator) leave(s steps.Step) ending {
	o.note("left to a person: %s: %s", s.Kind, s.Text)
	reason := strings.Join(lists.Head(strings.Fields(s.Text), 4), " ")
	choices := slices.Clone(s.Instead)
	if s.Command != "" {
		choices = append(choices, steps.Alternative{Command: s.Command})
	}
	lacksCommand := func(a steps.Alternative) bool { return a.Command == "" }
	if len(choices) < 2 || slices.ContainsFunc(choices, lacksCommand) {
		return failure("no way on: " + reason)
	}
	return ending{decision, reason}
}

// pinnedEndings has the ending of some seeds, and the kinds of their steps in the order in which each is first taken.
var pinnedEndings = map[uint64]string{
	// These take a recording as it is. With ZooKeeper, in 16, only the locks show that idle brokers run.
	5:  "closed [keep-stopped keep plan repair inspect start copy restore restart-clients close save manual]",
	8:  "closed [keep-stopped keep plan repair inspect start elect format copy restore restart-clients close]",
	10: "closed [keep-stopped setting keep add-input plan repair inspect save start copy restore restart-clients close]",
	16: "closed [keep-stopped keep plan repair inspect save start copy keep-running restore restart-clients close manual stop add-input]",
	24: "closed [keep-stopped keep add-input inspect start copy save restore close]",
	// These stop a broker for a repair after the restore, or export in vain, or start a broker unasked before an election.
	42: "closed [keep-stopped keep plan repair inspect start copy save keep-running restore restart-clients close manual stop add-input]",
	61: "limit: it ends no transaction [keep-stopped keep plan repair inspect elect setting save start format undo-setting copy abort restore restart-clients close]",
	63: "closed [keep-stopped keep add-input save inspect start copy restore close]",
	72: "closed [keep-stopped keep plan repair inspect save keep-running restore restart-clients copy close stop start]",
	// These start a broker unasked while it is asked for records, or replace a disk before an election.
	112: "limit: it ends no transaction [keep-stopped keep save format start copy inspect keep-running restore restart-clients close abort]",
	119: "limit: it ends no transaction [keep-stopped keep add-input plan repair inspect save keep-running restore copy close manual stop start abort]",
	129: "closed [keep-stopped keep elect format start copy inspect close]",
	142: "limit: it creates no topic [keep-stopped keep add-input inspect copy stop plan repair save start restore restart-clients close create-topic]",
	148: "closed [keep-stopped keep add-input plan repair inspect start copy save keep-running restore restart-clients close]",
	// These stop all brokers for a blocked producer, meet a later fault, say that all brokers were down, or leave a gap before a last batch.
	20:  "closed [keep-stopped keep add-input inspect start copy save restore stop plan repair elect restart-clients close]",
	283: "closed [keep-stopped keep plan start copy inspect stop repair save restore close manual]",
	375: "limit: it creates no topic [keep-stopped setting keep save add-input plan repair inspect start copy restore restart-clients close create-topic]",
	545: "closed [keep-stopped keep add-input inspect stop copy plan repair elect manual save start restore restart-clients close]",
	// The export leaves out a partition, so only the closing check finds the group that is beyond its end.
	264: "limit: it takes no commits of groups [keep-stopped keep stop copy inspect plan repair elect save start restore restart-clients close manual reset-groups]",
	// These start a broker unasked although it was stated to be stopped, or need records before a plan on incomplete inputs.
	218: "closed [keep-stopped keep keep-running plan repair inspect save start format copy restore close stop]",
	504: "closed [keep-stopped keep add-input inspect stop copy plan repair save start restore restart-clients close]",
	750: "limit: it ends no transaction [keep-stopped add-input keep inspect plan repair stop start format copy save restore restart-clients close manual abort]",
	925: "limit: it ends no transaction [keep-stopped keep add-input inspect stop copy save format start restore close manual plan repair abort]",
	// This one repeats an export after an election.
	1815: "closed [keep-stopped keep add-input inspect elect setting save format start undo-setting copy restore close manual]",
	// These end with a decision.
	5109: "decision: The committed transaction in [keep-stopped keep add-input plan repair inspect save start restore restart-clients copy close manual]",
	5114: "decision: A stop and a [keep-stopped keep save format start copy inspect restore close stop plan add-input repair manual]",
	5115: "decision: Add a controller's __cluster_metadata-0, [keep-stopped keep add-input]",
	// A first plan from bundles has left damage, and a second one can remove it.
	736347: "decision: A start can truncate [keep-stopped keep add-input inspect stop copy plan repair manual]",
}
