package assemble

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// wording is the text shared by all actions of a kind. does is a format string with one verb, for the subject. why
// explains why the remedy is right, and is empty if only the evidence can explain that.
type wording struct{ does, why string }

const (
	withLog     = "%s; indexes and checkpoints are updated to match"
	fromBatches = "the new files are built from the batches"
	rebuilds    = "rebuilds %s"
)

var wordings = map[plan.Kind]wording{
	plan.CutTail:      {withLog, "those bytes contain no complete batch, so no readable record is lost"},
	plan.Reorder:      {withLog, "all batches are kept unchanged"},
	plan.SplitSegment: {withLog, "all batches are kept unchanged"},
	plan.TakeRange:    {withLog, "the other replica has the same history, and its batches in the range are intact"},
	plan.Quarantine:   {withLog, ""},
	plan.Truncate:     {withLog, "save the records first if you may need them"},
	plan.Extend:       {withLog, "all in-sync replicas crashed, and Kafka may elect any of them, so all must have the same records"},

	plan.RebuildIndex:     {rebuilds, fromBatches},
	plan.RebuildTimeIndex: {rebuilds, fromBatches},
	plan.RebuildTxnIndex:  {rebuilds, fromBatches},
	plan.RebuildSnapshot:  {rebuilds, fromBatches},
	plan.RemoveFile:       {"removes %s", "Kafka does not need these files"},
	plan.RewriteEpochs:    {"leader-epoch-checkpoint with %s", ""},

	plan.FinishCleaning: {"finishes the interrupted compaction, which changes %s", "the cleaner's output is complete, and a start would do the same"},
	plan.UndoCleaning:   {"discards the cleaner's output and keeps the original segments, which changes %s", "the original segments still have all records"},
	plan.FinishRename:   {"%s", ""},

	plan.FixLine:             {"%s; other lines are unchanged", ""},
	plan.RewriteOffsets:      {"writes %s", "only lines that fit their logs are kept"},
	plan.KeepDeletion:        {"writes %s", "you have decided that a client had deleted the records below that start"},
	plan.LowerRecovery:       {"makes the next start scan all of %s", "without the clean shutdown marker, the start also scans the last segment of every other log in the directory"},
	plan.WritePartitionMeta:  {"partition.metadata with topic id %s", ""},
	plan.WriteMetaProperties: {"meta.properties with %s", ""},
	plan.WriteQuorumState:    {"quorum-state with raft epoch %s and no vote", "no other node votes, so a forgotten vote cannot elect a second leader"},
	plan.MoveAside:           {"moves %s out of the log directory", ""},
	plan.Refetch:             {"%s, so that the broker fetches the log again", ""},
	plan.RestoreMetadata:     {"%s", "no intact copy among the inputs is newer"},
}

// Describe sets Does and Why of an action from the wording of its kind. subject names what the action changes, and
// defaults to the action's files. evidence holds clauses about this particular case, beginning with the cause.
func Describe(a *plan.Action, subject string, evidence ...string) {
	if subject == "" {
		subject = words.Quantity(len(a.Edits), "file") + ": " + words.Few(FileNames(a.Edits), 3)
	}
	w := wordings[a.Kind]
	if a.FromLeader {
		w = wording{"%s, the running leader; the start needs no recovery for that", "the leader's batches are intact, and fit those around them"}
	}
	a.Does = fmt.Sprintf(w.does, subject)
	a.Why = strings.Join(slices.DeleteFunc(append(slices.Clip(evidence), w.why), func(clause string) bool { return clause == "" }), "; ")
}

// undo describes how an action of this kind can be undone.
func undo(kind plan.Kind) string {
	if kind == plan.SalvageLog || kind == plan.WriteDirectory {
		return "the inputs are unchanged"
	}
	return "everything that it removes or replaces is kept as a backup"
}

// FileNames returns the files that some edits change.
func FileNames(edits []plan.Edit) (out []string) {
	for _, e := range edits {
		out = append(out, e.File)
	}
	return out
}

// Brokers names some brokers: "broker 1", or "brokers 1 and 2".
func Brokers(names []string) string {
	return words.Plural(len(names), "broker ", "brokers ") + words.List(names)
}
