// Package groupreset decides whether a group's offset has to be reset after a partition lost
// records. An export describes each group as a Reader. kafsck-restore later compares that with the
// group's current position on the cluster.
package groupreset

import "cmp"

// Kind says where a group keeps its positions.
type Kind string

const (
	// Consumer groups commit offsets. Classic and streams groups are among them.
	Consumer Kind = "consumer"
	Share    Kind = "share"
)

// Risk says how a group was affected by the loss, according to the files at the time of the export.
type Risk string

const (
	// Safe means that the group resumed at or before the offset where the logs diverge, or that a
	// commit shows that its client has gone back.
	Safe Risk = "safe"
	// Open means that the group's position was not after the divergence, but a consumer that kept
	// running may still commit such a position.
	Open Risk = "open"
	// Stranded means that the group's position was among the lost records, with a leader epoch that
	// lets its client notice the truncation.
	Stranded Risk = "stranded"
	// Skips means that the group will skip records, has skipped some, or may have.
	Skips Risk = "skips"
)

// Reader is a group that reads a partition whose log was truncated.
type Reader struct {
	Group string `json:"group"`
	// GroupBytes holds the group id if that is not valid UTF-8, because a JSON string cannot
	// represent such an id.
	GroupBytes []byte `json:"groupBytes,omitempty"`
	Kind       Kind   `json:"kind"`
	Topic      string `json:"topic"`
	TopicID    string `json:"topicId,omitempty"`
	Partition  int32  `json:"partition"`
	// Fork is the offset where the logs diverge. The group must read from there to skip nothing.
	Fork int64 `json:"fork"`
	// Epoch is the first leader epoch after the truncation, or -1 if that is unknown.
	Epoch int32 `json:"epoch"`
	// Position is the group's position in the files; -1 if its commits were lost.
	Position int64 `json:"position"`
	Risk     Risk  `json:"risk"`
	// ReadTo is the end of the lost records that the group had processed according to its commits, or 0 if none show that.
	ReadTo int64 `json:"readTo,omitempty"`
	// Transactional is set for a reader of a deleted topic that commits inside transactions, and so has processed
	// nothing after ReadTo.
	Transactional bool `json:"transactional,omitempty"`
	// HasOutlivedTopic is set for a reader of a deleted topic whose position Kafka had not removed, as after a crash.
	HasOutlivedTopic bool `json:"outlivedTopic,omitempty"`
	// AdoptedMs is when the inputs of an adoption end, if Fork is the group's position in the deleted topic. Otherwise it is 0.
	AdoptedMs int64 `json:"-"`
	// Rewind is set by Work.AddRewinds.
	Rewind *Rewind `json:"-"`
	// File is the number of the plan or export that lists the reader; see Work.Add.
	File int `json:"-"`
}

// ID is the group's id as Kafka knows it.
func (r Reader) ID() string {
	if r.GroupBytes != nil {
		return string(r.GroupBytes)
	}
	return r.Group
}

// AtRisk reports whether the group may turn out to need a reset.
func (r Reader) AtRisk() bool { return r.Risk != Safe }

// WithFork returns r adjusted for a log in which the lost records below fork are back at their original offsets. reused
// is set if lost offsets remain from fork on.
func (r Reader) WithFork(fork int64, reused bool) Reader {
	if fork <= r.Fork || r.Position < 0 {
		return r
	}
	if r.Fork = fork; r.Position <= fork && r.Risk != Safe {
		if r.Risk = Safe; reused {
			r.Risk = Open
		}
	}
	return r
}

// Position is a group's current position on the running cluster.
type Position struct {
	Offset int64 // -1 if the group has no position
	Epoch  int32 // the leader epoch of a consumer group's commit; -1 if there is none
}

// Target returns the offset to which the group must be reset, given its current position. ok is
// false if no reset is needed. Only an adoption moves a group forwards.
func (r Reader) Target(live Position) (offset int64, ok bool) {
	if offset, ok = r.skipTarget(live); r.Rewind.Applies(live.Offset) && (!ok || r.Rewind.To < offset) {
		return r.Rewind.To, true
	}
	return offset, ok
}

func (r Reader) skipTarget(live Position) (offset int64, ok bool) {
	switch {
	case r.AdoptedMs > 0:
		return r.Fork, live.Offset != r.Fork
	case live.Offset < 0:
		// The group has no position now. If it had one in the files, somebody has deleted it since,
		// so leave the group alone.
		return r.Fork, r.Position < 0
	case r.Kind == Share && r.Risk == Skips && live.Offset == r.Position:
		// A share group may have acknowledged offsets after the divergence even though its position
		// is not after it. A reset clears those acknowledgements.
		return min(r.Fork, live.Offset), true
	case live.Offset <= r.Fork:
		return 0, false
	case r.Kind == Consumer && live.Epoch >= 0 && r.Epoch >= 0:
		// A client that commits an epoch from after the truncation has usually checked its position against
		// the new log. MayHavePassed names what it has skipped otherwise.
		return r.Fork, live.Epoch < r.Epoch || r.Risk == Skips
	}
	return r.Fork, r.AtRisk()
}

// MayHavePassed returns the offsets [from, to) of new records that the group has left behind, unless its client went back
// by itself. The range is empty if its position does not suggest that. Target leaves such a group where it is, because a
// reset would repeat all that it has read since.
func (r Reader) MayHavePassed(live Position) (from, to int64) {
	hasNewEpoch := 0 <= r.Epoch && r.Epoch <= live.Epoch
	switch lostTo := cmp.Or(r.ReadTo, r.Position); {
	case r.HasOutlivedTopic && live.Offset > r.Position:
		return 0, r.Position
	case r.Risk == Stranded && hasNewEpoch && live.Offset > lostTo:
		return r.Fork, lostTo
	}
	return 0, 0
}

// Done records that a position has been dealt with, so that another run does not move the group back again.
type Done struct {
	Group     string `json:"group"`
	Kind      Kind   `json:"kind"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	// Moved is false for a stopped group that needed no reset.
	Moved bool `json:"moved"`
	// Declined counts the offsets that the group may skip because the operator has declined its reset.
	Declined int64 `json:"declined,omitempty"`
}

// Back returns by how many offsets the group was moved back. It is negative for a group that skipped restored copies.
func (d Done) Back() int64 {
	if d.From < 0 {
		return 0
	}
	return d.From - d.To
}

// Settles reports whether d is about the same group and partition as r.
func (d Done) Settles(r Reader) bool {
	return d.Group == r.Group && d.Kind == r.Kind && d.Topic == r.Topic && d.Partition == r.Partition
}
