package assemble

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/base/words"
	"kafsck/repair/internal/plan"
)

// wording is what all actions of a kind say about themselves. does has one verb for the subject. why says what makes
// the remedy right, and is empty if only the evidence can say that.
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
	plan.RewriteEpochs:    {"leader-epoch-checkpoint with %s", "the new file comes from the batch headers, and from the old file or other replicas where batches are gone"},

	plan.FinishCleaning: {"finishes the interrupted compaction, which changes %s", "the cleaner's output is complete, and a start would do the same"},
	plan.UndoCleaning:   {"discards the cleaner's output and keeps the original segments, which changes %s", "the original segments still have all records"},
	plan.FinishRename:   {"%s", ""},

	plan.FixLine:             {"%s; other lines are unchanged", ""},
	plan.RewriteOffsets:      {"writes %s", "only lines that fit their logs are kept"},
	plan.LowerRecovery:       {"makes the next start scan all of %s", "without the clean shutdown marker, the start also scans the last segment of every other log in the directory"},
	plan.WritePartitionMeta:  {"partition.metadata with topic id %s", ""},
	plan.WriteMetaProperties: {"meta.properties with %s, without a directory.id", "the broker assigns a new directory.id, and the controller then treats its replicas as moved"},
	plan.MoveAside:           {"moves %s out of the log directory", ""},
	plan.RestoreMetadata:     {"%s", "no intact copy among the inputs is newer"},
}

// Describe sets Does and Why of an action from the wording of its kind. The subject names what the action changes,
// and is its files if it is empty. The evidence is clauses about this one case, beginning with its cause.
func Describe(a *plan.Action, subject string, evidence ...string) {
	if subject == "" {
		subject = words.Count(len(a.Edits), "file", "files") + ": " + words.Few(FileNames(a.Edits), 3)
	}
	w := wordings[a.Kind]
	a.Does = fmt.Sprintf(w.does, subject)
	a.Why = strings.Join(slices.DeleteFunc(append(slices.Clip(evidence), w.why), func(clause string) bool { return clause == "" }), "; ")
}

// undo says how to go back from an action of a kind.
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
