package plan

import (
	"slices"

	"kafsck/internal/words"
)

// EffectKind is something other than a lost record that an action changes for the broker or its clients.
type EffectKind string

// The kinds of effects.
const (
	// RecordsReturn means that the log starts earlier, so that consumers get records that may have been deleted.
	RecordsReturn EffectKind = "deleted-records-return"
	// KeysReturn means that a compacted log gets values whose tombstones may be gone.
	KeysReturn EffectKind = "deleted-keys-return"
	// OffsetsReused means that the log ends earlier, so that a leader gives those offsets to new records.
	OffsetsReused EffectKind = "offsets-reused"
	// ProofRemoved means that offsets stay missing from the log, and that a file which shows this is removed or replaced.
	ProofRemoved EffectKind = "proof-removed"
	// UncleanStop means that the clean shutdown marker is removed or emptied.
	UncleanStop EffectKind = "unclean-stop"
)

var effectKinds = []EffectKind{RecordsReturn, KeysReturn, OffsetsReused, ProofRemoved, UncleanStop}

// Effect is one effect of an action.
type Effect struct {
	Kind EffectKind `json:"kind"`
	// Dir is the partition directory below the action's root, or "" for the entire log directory.
	Dir  string `json:"dir,omitempty"`
	From int64  `json:"from,omitempty"` // offsets [From, To)
	To   int64  `json:"to,omitempty"`
	// Unsure is set if no file shows whether anything was deleted.
	Unsure bool `json:"unsure,omitempty"`
	// Says describes it for a reader of the plan's file.
	Says string `json:"says,omitempty"`
}

// HasEffect reports whether the action states an effect of that kind.
func (a *Action) HasEffect(kind EffectKind) bool {
	return slices.ContainsFunc(a.Effects, func(e Effect) bool { return e.Kind == kind })
}

// namedLogs is how many logs one sentence about effects names.
const namedLogs = 20

// EffectsSaid describes the action's effects, in one clause for each kind.
func (a *Action) EffectsSaid() []string {
	var said, returning, unsure, reused, missing words.Phrases
	for _, e := range a.Effects {
		offsets := words.Offsets(e.From, e.To)
		switch {
		case e.Kind == RecordsReturn && e.Unsure:
			unsure.Add(e.Dir)
		case e.Kind == RecordsReturn:
			returning.Addf("%s of %s", offsets, e.Dir)
		case e.Kind == KeysReturn:
			said.Addf("deleted keys may come back, from %s", offsets)
		case e.Kind == OffsetsReused && a.Committed == nil: // Committed says so too
			reused.Addf("%s of %s", offsets, e.Dir)
		case e.Kind == ProofRemoved:
			missing.Addf("%s of %s", offsets, e.Dir)
		case e.Kind == UncleanStop:
			said.Add("the broker's last stop then counts as unclean")
		}
	}
	if len(missing) > 0 {
		said.Add("this replica still lacks these offsets, which a later check may no longer show: " + words.Some(missing, namedLogs))
	}
	if len(reused) > 0 {
		said.Add("if this broker leads next, it uses these offsets again: " + words.Some(reused, namedLogs))
	}
	if len(returning) > 0 {
		said.Add("consumers get these records again, although they may have been deleted: " + words.Some(returning, namedLogs))
	}
	if len(unsure) > 0 {
		said.Add("if records were deleted from the first segment of these logs, consumers get them again: " + words.Some(unsure, namedLogs))
	}
	return said
}

// UndoesDeletion reports whether an action serves records again of which no input shows whether a client had deleted them.
// KeepDeletion is the other remedy.
func (a *Action) UndoesDeletion() bool {
	isOfStart := a.Kind == RewriteEpochs || (a.Kind == FixLine && !slices.Contains(a.Findings, "log-starts-differ"))
	return isOfStart && a.Confirm && a.HasEffect(RecordsReturn)
}
