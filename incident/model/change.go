package model

import (
	"slices"

	"kafsck/incident/commitment"
)

// ChangeRow says what has happened to a partition between two copies of its brokers. Package change fills it in.
type ChangeRow struct {
	// Changes are ordered with the worst first. There are none if the copies are equal.
	Changes []Change
	// Dropped are the records of the changes that drop some. Each is listed once, however many brokers have dropped it.
	Dropped []Loss
	// IsInternal is set for Kafka's own topics, whose records matter least.
	IsInternal bool
}

// IsOrdinary reports whether a healthy cluster makes all changes of the row. r may be nil.
func (r *ChangeRow) IsOrdinary() bool {
	return r == nil || len(r.Changes) == 0 || r.Changes[0].IsOrdinary
}

// HasDropped reports whether some broker has dropped records at the offsets [from, to). r may be nil.
func (r *ChangeRow) HasDropped(from, to int64) bool {
	return r != nil && slices.ContainsFunc(r.Dropped, func(l Loss) bool { return l.Overlaps(from, to) })
}

// Change is one thing that has happened in the same way to the logs of some brokers.
type Change struct {
	Kind       ChangeKind
	IsOrdinary bool
	Brokers    []BrokerRef
	// From and To are the offsets [From, To). A high watermark or a log start has gone back from To to From.
	From, To int64
	// Records counts the records at those offsets, without transaction markers. Aborted is a part of it, which is only counted
	// for dropped records.
	Records, Aborted int64
	IsEstimated      bool
	// Committed and StillOn are only set for dropped records. StillOn are the brokers that have them afterwards.
	Committed commitment.Grade
	StillOn   []BrokerRef
	// Epochs are the new leader epochs, or those of unclean elections or of dropped records.
	Epochs []int32
	// File is the name of the damaged or repaired file.
	File string `cbor:",omitempty"`
	// OldDisk and NewDisk are the log directories of a move.
	OldDisk, NewDisk string
}

// HasOffsets reports whether From and To are set.
func (c *Change) HasOffsets() bool {
	return c.File == "" && !slices.Contains([]ChangeKind{ChangeMoved, ChangeEpochs, ChangeUnclean}, c.Kind)
}

// ChangeKind names a change. The values appear in JSON.
type ChangeKind string

// The kinds of change.
const (
	ChangeReplaced      ChangeKind = "replaced"         // the log has other records at these offsets
	ChangeTruncated     ChangeKind = "truncated"        // the log ends below these offsets
	ChangeMissing       ChangeKind = "missing"          // the log has a hole or damaged bytes there
	ChangeGone          ChangeKind = "gone"             // the directory is gone, although the broker should have it
	ChangeOldestGone    ChangeKind = "oldest-gone"      // the log begins later, and no retention or deletion explains that
	ChangeDamaged       ChangeKind = "damaged"          // a segment or leader-epoch-checkpoint has damage that the earlier copy lacks
	ChangeUnclean       ChangeKind = "unclean-election" // what it has lost may be in neither copy
	ChangeLogStartBack  ChangeKind = "log-start-back"
	ChangeWatermarkBack ChangeKind = "high-watermark-back"
	ChangeResent        ChangeKind = "sent-again" // the producer has written these truncated records again
	ChangeRepaired      ChangeKind = "repaired"   // damage of the earlier copy is gone
	ChangeTopicDeleted  ChangeKind = "topic-deleted"
	ChangeReassigned    ChangeKind = "reassigned"
	ChangeRemoved       ChangeKind = "deleted-or-reassigned" // without metadata, the two look the same
	ChangeNew           ChangeKind = "new"
	ChangeMoved         ChangeKind = "moved"
	ChangeAppended      ChangeKind = "appended"
	ChangeExpired       ChangeKind = "expired" // by retention or kafka-delete-records.sh, which leave the same files
	ChangeCleaned       ChangeKind = "cleaned"
	ChangeEpochs        ChangeKind = "new-epochs"
)

// ChangeKinds lists all kinds, with the worst first.
var ChangeKinds = []ChangeKind{ChangeReplaced, ChangeTruncated, ChangeMissing, ChangeGone, ChangeOldestGone, ChangeDamaged, ChangeUnclean, ChangeLogStartBack,
	ChangeWatermarkBack, ChangeResent, ChangeRepaired, ChangeTopicDeleted, ChangeReassigned, ChangeRemoved, ChangeNew, ChangeMoved, ChangeAppended, ChangeExpired, ChangeCleaned, ChangeEpochs}

// Drops reports whether a log lacks records after such a change, and nothing has deleted them on purpose.
func (k ChangeKind) Drops() bool { return k.Truncates() || k == ChangeMissing }

// Truncates reports whether such a change comes from a truncation.
func (k ChangeKind) Truncates() bool { return k == ChangeReplaced || k == ChangeTruncated }
