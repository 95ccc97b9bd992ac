// Package receipt reads and writes the file in which kafsck-restore records what became of each
// lost range. "kafsck --known" reads that file to close an incident. kafsck never opens a network
// connection, so this package must have no network code.
//
// A receipt is JSON Lines: a header, one line for each partition, and a summary that shows that the
// file is complete. Later versions may add fields and line types, and must still read version 1.
package receipt

import (
	"slices"

	"kafsck/broker/groupreset"
)

// Version is the format that Write writes and the newest that Read accepts.
const Version = 1

// Receipt is the result of one or more runs of kafsck-restore against one cluster.
type Receipt struct {
	Header
	Partitions []Partition
	Doubts     []Doubt
	Groups     []Group
}

// Doubt is what a restore has stated about a pipeline whose output can have gaps or duplicates.
type Doubt struct {
	Group   string   `json:"group"`
	Outputs []string `json:"outputs"`
	groupreset.Doubt
	// ToMs is the time of that statement. Input that the pipeline first reads later is not concerned.
	ToMs int64 `json:"toMs"`
}

// Period words the time span of the doubt.
func (d *Doubt) Period() string { return Period{d.FromMs, d.ToMs}.String() }

// Header says who wrote the receipt, when, and for which cluster.
type Header struct {
	Program   string `json:"program"`   // name and version
	WrittenMs int64  `json:"writtenMs"` // milliseconds since 1970
	ClusterID string `json:"clusterId"` // the id of the cluster that was restored to
	Export    string `json:"export"`    // the path of the export, as the user typed it
	// SentMs is when the last run that sent records ended, or 0.
	SentMs int64 `json:"sentMs,omitempty"`
	// Duplicates is the value of --duplicates, which holds for later runs too.
	Duplicates string `json:"duplicates,omitempty"`
	// ChangedSettings are the names of the settings that differ from the first evidence.
	ChangedSettings []string `json:"changedSettings,omitempty"`
	// OpenGroups is the number of groups that may still skip records. It is nil if the run did not find that out.
	OpenGroups *int `json:"openGroups,omitempty"`
}

// Partition is a partition that lost records, or may have.
type Partition struct {
	Topic   string `json:"topic"`
	Number  int32  `json:"partition"`
	TopicID string `json:"topicId,omitempty"` // Kafka's text form; "" if unknown
	// ToTopic and ToTopicID are set if --to-topic sent the records to another topic.
	ToTopic   string  `json:"toTopic,omitempty"`
	ToTopicID string  `json:"toTopicId,omitempty"`
	Ranges    []Range `json:"ranges"`
	// LeaderEpoch, if set, means that Ranges lists every loss that kafsck counts, up to this leader
	// epoch.
	LeaderEpoch *int32 `json:"leaderEpoch,omitempty"`
	// Crashes are the occasions on which all in-sync replicas crashed, so that it could not be
	// determined what was lost.
	Crashes []Crash `json:"crashes,omitempty"`
	// Resets are the groups that --reset-groups has dealt with.
	Resets []groupreset.Done `json:"resets,omitempty"`
	// Twice are the offsets at which a restore has added a second copy of a record.
	Twice []int64 `json:"twice,omitempty"`
	// Read are the leader epochs in the part of the live log that the restore read, which has the restored records. A
	// later copy with the same epoch at an offset has the same record there.
	Read []EpochRange `json:"read,omitempty"`
}

// EpochRange is the offsets [From, To) of one leader epoch.
type EpochRange struct {
	Epoch int32 `json:"epoch"`
	From  int64 `json:"from"`
	To    int64 `json:"to"`
}

// Crash is identified by the broker processes that ended, such as "3@247".
type Crash struct {
	Processes []string `json:"processes"`
}

// Loss identifies a lost range as "kafsck loss" reports it. An export includes it, and
// kafsck-restore copies it to the receipt.
type Loss struct {
	// From and To are the old offsets [From, To); nil if the files do not record that end.
	From *int64 `json:"from"`
	To   *int64 `json:"to"`
	// Epochs are the leader epochs of the lost records, as far as they are known.
	Epochs []int32 `json:"epochs"`
	// AreEpochsUncertain is set if Epochs are only those that are possible.
	AreEpochsUncertain bool `json:"epochsUncertain,omitempty"`
	// Election is the election that caused the loss. It is nil if none is known, as in exports of
	// earlier releases.
	Election *Election `json:"election"`
	Cause    string    `json:"cause,omitempty"`
	// Committed is the grade: yes, no or unknown.
	Committed string `json:"grade,omitempty"`
	// Records is the number of lost records, markers included; nil if unknown.
	Records *int64 `json:"records"`
	// Saved says how much of the range is in the export.
	Saved Saved `json:"saved"`
	// IsTail is set for records above the high watermark that an ordinary failover explains. They do not count as a loss.
	IsTail bool `json:"failoverTail,omitempty"`
}

// Election is a change of leader in the cluster metadata.
type Election struct {
	Epoch  int32 `json:"epoch"` // the leader epoch that it began
	Leader int32 `json:"leader"`
	Offset int64 `json:"metadataOffset"`
	TimeMs int64 `json:"timeMs"`
}

// Saved says how much of a lost range an export has.
type Saved string

const (
	// SavedAll means that the export has every record that could be read from a copy.
	SavedAll Saved = "all"
	// SavedPart means that some records that a copy has were left out, because of a flag, a limit,
	// or a bundle without records.
	SavedPart Saved = "part"
	// NoCopy means that no input had the records: they are not recoverable.
	NoCopy Saved = "no-copy"
	// Undetermined means that the files did not show whether anything was lost there.
	Undetermined Saved = "undetermined"
)

// Range is a lost range and what became of its records.
type Range struct {
	Loss
	// Complete is true if nothing is left to do: each record is in the log, was left out
	// deliberately, or is not recoverable. Only a complete range may be treated as known.
	Complete bool `json:"complete"`
	// Outcomes counts the exported records of the range.
	Outcomes map[Outcome]int64 `json:"outcomes"`
	// Unproved counts the held records whose transaction has no proved outcome, and which no later export would decide.
	Unproved int64 `json:"unproved,omitempty"`
	// Offsets says where the records with the outcomes Restored and Present are now.
	Offsets []Run `json:"offsets"`
}

// InLog returns how many records of the range are in the log again.
func (r *Range) InLog() int64 { return r.Outcomes[Restored] + r.Outcomes[Present] }

// Outcome is what became of one exported record.
type Outcome string

// The outcomes. Only the last three leave a range incomplete.
const (
	Restored    Outcome = "restored"    // kafsck-restore wrote it, in this run or an earlier one
	Present     Outcome = "present"     // it was there already
	Replaced    Outcome = "replaced"    // compacted topic: a later lost record has its key
	Superseded  Outcome = "superseded"  // compacted topic: someone else has written its key since
	Resent      Outcome = "resent"      // it is a retry of another lost record, and becomes Present once that is sent
	Internal    Outcome = "internal"    // it belongs to one of Kafka's own topics
	Marker      Outcome = "marker"      // it is a transaction marker
	Aborted     Outcome = "aborted"     // its transaction was aborted
	Uncommitted Outcome = "uncommitted" // no commit of its transaction was found
	Reproduced  Outcome = "reproduced"  // a pipeline writes it again from its input
	Declined    Outcome = "declined"    // the user chose to leave it out
	Held        Outcome = "held"        // it waits for that choice
	Undecided   Outcome = "undecided"   // it depends on a transaction whose outcome is not known
	Missing     Outcome = "missing"     // it has yet to be sent
)

// Run says that Count records with consecutive old offsets have consecutive new offsets.
// In JSON it is the array [Old, New, Count].
type Run struct{ Old, New, Count int64 }

// AddOffset records that the record at offset old is now at offset now.
func (r *Range) AddOffset(old, now int64) {
	if n := len(r.Offsets); n > 0 {
		if last := &r.Offsets[n-1]; last.Old+last.Count == old && last.New+last.Count == now {
			last.Count++
			return
		}
	}
	r.Offsets = append(r.Offsets, Run{old, now, 1})
}

// Covers reports whether an exported record belongs to the range.
func (l *Loss) Covers(offset int64, epoch int32) bool {
	exported := l.Saved == SavedAll || l.Saved == SavedPart
	if !exported || l.From == nil || l.To == nil {
		return false
	}
	inEpoch := len(l.Epochs) == 0 || epoch < 0 || slices.Contains(l.Epochs, epoch)
	return inEpoch && *l.From <= offset && offset < *l.To
}
