package repair

import (
	"context"
	"io"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/repair/actions"
	"kafsck/repair/assemble"
	"kafsck/repair/carve"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/repair/salvage"
)

// Plan lists the actions of a repair. It is defined as [kafsck/repair/plan.Plan].
type Plan = plan.Plan

// Action is one repair, with its reason and its edits. It is defined as [kafsck/repair/plan.Action].
type Action = plan.Action

// Edit is the change of one file. It is defined as [kafsck/repair/plan.Edit].
type Edit = plan.Edit

type (
	AfterCrash        = plan.AfterCrash
	Continuation      = plan.Continuation
	Apart             = plan.Apart
	BuildOptions      = actions.BuildOptions
	Refetched         = actions.Refetched
	CarveOptions      = carve.CarveOptions
	CarvePlanOptions  = carve.CarvePlanOptions
	CarvedGap         = carve.CarvedGap
	CarvedLog         = carve.CarvedLog
	CarvedPiece       = carve.CarvedPiece
	Carving           = carve.Carving
	Change            = epochfile.Change
	ClosedSegments    = plan.ClosedSegments
	Contradicted      = plan.Contradicted
	Cost              = plan.Cost
	Patch             = plan.Patch
	CrashTxn          = plan.CrashTxn
	Done              = plan.Done
	DoneFiles         = plan.DoneFiles
	DonePartition     = plan.DonePartition
	DoneStart         = plan.DoneStart
	Dropped           = plan.Dropped
	EndedBy           = plan.EndedBy
	EpochEntry        = epochfile.EpochEntry
	EpochOptions      = epochfile.EpochOptions
	EpochPlan         = epochfile.EpochPlan
	Extended          = plan.Extended
	Footprint         = plan.Footprint
	Gap               = plan.Gap
	GapHas            = plan.GapHas
	GapWhy            = plan.GapWhy
	Input             = epochfile.Input
	Kept              = plan.Kept
	Kind              = plan.Kind
	Left              = plan.Left
	Malformed         = plan.Malformed
	LogEnd            = plan.LogEnd
	MissingTail       = plan.MissingTail
	Collection        = assemble.Collection
	NeedDetail        = assemble.NeedDetail
	NeedRelease       = actions.NeedRelease
	NeedTails         = actions.NeedTails
	NewBatch          = plan.NewBatch
	NewMarker         = plan.NewMarker
	NotDone           = plan.NotDone
	OffsetLine        = plan.OffsetLine
	OldFile           = epochfile.OldFile
	Op                = plan.Op
	OpenTxn           = plan.OpenTxn
	Overtaken         = plan.Overtaken
	Piece             = plan.Piece
	PlanCommitted     = plan.PlanCommitted
	PlanInput         = plan.PlanInput
	PlanLoss          = plan.PlanLoss
	PlanOther         = plan.PlanOther
	PlanTxn           = plan.PlanTxn
	Promise           = plan.Promise
	RefusedEntry      = epochfile.RefusedEntry
	Root              = plan.Root
	Running           = assemble.Running
	SalvageOptions    = salvage.SalvageOptions
	Salvaged          = plan.Salvaged
	SalvagedOf        = plan.SalvagedOf
	SalvagedPartition = plan.SalvagedPartition
	Source            = epochfile.Source
	StaleID           = plan.StaleID
	StartCut          = actions.StartCut
	StartReads        = plan.StartReads
	Truncation        = actions.Truncation
	Uncut             = actions.Uncut
	Unextended        = plan.Unextended
	Unnamed           = plan.Unnamed
)

const (
	ByCoordinator       = plan.ByCoordinator
	ByOperator          = plan.ByOperator
	ByPlan              = plan.ByPlan
	CarvedTopic         = carve.CarvedTopic
	Compose             = plan.Compose
	CutTail             = plan.CutTail
	DoneVersion         = plan.DoneVersion
	Extend              = plan.Extend
	File                = epochfile.File
	FinishCleaning      = plan.FinishCleaning
	FinishRename        = plan.FinishRename
	FixLine             = plan.FixLine
	GapDamaged          = plan.GapDamaged
	GapMissing          = plan.GapMissing
	GapTail             = plan.GapTail
	GapUnproven         = plan.GapUnproven
	Generate            = plan.Generate
	HasDamage           = plan.HasDamage
	HasEnded            = plan.HasEnded
	HasNotYet           = plan.HasNotYet
	HasNothing          = plan.HasNothing
	HasOther            = plan.HasOther
	HasUnproven         = plan.HasUnproven
	HasUnread           = plan.HasUnread
	Headers             = epochfile.Headers
	Keep                = plan.Keep
	Line                = plan.Line
	LowerRecovery       = plan.LowerRecovery
	Metadata            = epochfile.Metadata
	MetadataDir         = actions.MetadataDir
	MoveAside           = plan.MoveAside
	Refetch             = plan.Refetch
	PlanVersion         = plan.PlanVersion
	Quarantine          = plan.Quarantine
	Rebuild             = plan.Rebuild
	RebuildIndex        = plan.RebuildIndex
	RebuildSnapshot     = plan.RebuildSnapshot
	RebuildTimeIndex    = plan.RebuildTimeIndex
	RebuildTxnIndex     = plan.RebuildTxnIndex
	Remove              = plan.Remove
	RemoveFile          = plan.RemoveFile
	Rename              = plan.Rename
	Reorder             = plan.Reorder
	RestoreMetadata     = plan.RestoreMetadata
	RewriteEpochs       = plan.RewriteEpochs
	RewriteOffsets      = plan.RewriteOffsets
	SalvageLog          = plan.SalvageLog
	Sibling             = epochfile.Sibling
	SplitSegment        = plan.SplitSegment
	TakeRange           = plan.TakeRange
	Truncate            = plan.Truncate
	UndoCleaning        = plan.UndoCleaning
	Write               = plan.Write
	WriteDirectory      = plan.WriteDirectory
	WriteQuorumState    = plan.WriteQuorumState
	WriteMetaProperties = plan.WriteMetaProperties
	WritePartitionMeta  = plan.WritePartitionMeta
)

var (
	ErrChanged  = epochfile.ErrChanged
	ErrChanging = epochfile.ErrChanging
)

// Beyond returns the cuts in after that before does not make.
func Beyond(after, before []StartCut) []StartCut { return actions.Beyond(after, before) }

// Build plans the repair of an incident that was opened with Options.Files. See [actions.Build].
func Build(ctx context.Context, inc *incident.Incident, opt BuildOptions) (*Plan, error) {
	return actions.Build(ctx, inc, opt)
}

// Carve searches raw bytes for batches and groups them into logs. See [carve.Carve].
func Carve(ctx context.Context, r io.ReaderAt, opt CarveOptions) (*Carving, error) {
	return carve.Carve(ctx, r, opt)
}

// Changed reports whether err means that an input was modified or removed while in use.
func Changed(err error) bool { return epochfile.Changed(err) }

// Decode reads and validates a stored plan. The error is a *Malformed.
func Decode(b []byte) (*Plan, error) { return plan.Decode(b) }

// EditLines sets or removes lines of an offset checkpoint and leaves the others unchanged.
func EditLines(content []byte, edits []OffsetLine) ([]byte, error) {
	return plan.EditLines(content, edits)
}

// KeptAs returns the name below lost+found for a piece of a file of the given size.
func KeptAs(root *Root, x Piece, size int64) string { return plan.KeptAs(root, x, size) }

// PlanEpochs regenerates the leader-epoch-checkpoint of one copy of p. An error is a failed read, or a *NoRemoteEpochs.
func PlanEpochs(ctx context.Context, p *incident.Partition, c *incident.Copy, opt EpochOptions) (*EpochPlan, error) {
	return epochfile.PlanEpochs(ctx, p, c, opt)
}

// Regenerates reports whether a broker uses, or will use, the copy's leader-epoch-checkpoint.
func Regenerates(c *incident.Copy) bool { return epochfile.Regenerates(c) }

// Salvage plans one new log for each partition from all of its copies. See [salvage.Salvage].
func Salvage(ctx context.Context, inc *incident.Incident, opt SalvageOptions) (*Plan, error) {
	return salvage.Salvage(ctx, inc, opt)
}

// StartCuts returns what a broker start removes from the .log files of a partition.
func StartCuts(l *broker.Loaded) []StartCut { return actions.StartCuts(l) }

// NotHashed is the SHA-256 of an input that was not read in full.
const NotHashed = plan.NotHashed

// TailBytes is how much is hashed at the end of an input.
const TailBytes = plan.TailBytes
