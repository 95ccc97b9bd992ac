package repair

import "kafsck/repair/plan"

// Effect is what an action changes for the broker or its clients, apart from lost records. It is defined as
// [kafsck/repair/plan.Effect].
type Effect = plan.Effect

// EffectKind says which effect that is.
type EffectKind = plan.EffectKind

// The kinds of effects.
const (
	RecordsReturn = plan.RecordsReturn
	KeysReturn    = plan.KeysReturn
	OffsetsReused = plan.OffsetsReused
	ProofRemoved  = plan.ProofRemoved
	UncleanStop   = plan.UncleanStop
)

// SkippedLog is the code in Plan.Left of a log whose actions were all left out.
const SkippedLog = plan.SkippedLog
