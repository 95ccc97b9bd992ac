// Package groupreset decides whether a group has to be moved back after its log lost records. An export describes
// each group as a Reader, and kafsck-restore compares that with the position that the group has by then.
package groupreset

// Kind says where a group keeps its positions.
type Kind string

const (
	// Consumer groups commit offsets. Classic and streams groups are among them.
	Consumer Kind = "consumer"
	Share    Kind = "share"
)

// Risk is what the files showed of a group when the export was made.
type Risk string

const (
	// Safe: it has continued at or before the fork, or with a client that checks leader epochs.
	Safe Risk = "safe"
	// Open: it was not after the fork, but a consumer that kept running may commit such a position later.
	Open Risk = "open"
	// Stranded: it stood on lost records, with a leader epoch that lets its client notice.
	Stranded Risk = "stranded"
	// Skips: it will skip records, or has, or may have.
	Skips Risk = "skips"
)

// Reader is a group that reads a partition whose log was cut.
type Reader struct {
	Group string `json:"group"`
	// GroupBytes is the id if it is not valid UTF-8, which JSON cannot hold.
	GroupBytes []byte `json:"groupBytes,omitempty"`
	Kind       Kind   `json:"kind"`
	Topic      string `json:"topic"`
	TopicID    string `json:"topicId,omitempty"`
	Partition  int32  `json:"partition"`
	// Fork is the offset from which the group has to read so that it skips nothing.
	Fork int64 `json:"fork"`
	// Epoch is the first leader epoch after the cut; -1 unknown.
	Epoch int32 `json:"epoch"`
	// Position is the group's position in the files; -1 if its commits were lost.
	Position int64 `json:"position"`
	Risk     Risk  `json:"risk"`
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

// Position is where a group stands on the running cluster.
type Position struct {
	Offset int64 // -1 none
	Epoch  int32 // of a consumer group's commit; -1 none
}

// Target returns the offset to which the group has to be moved from its live position. It is never after it.
func (r Reader) Target(live Position) (offset int64, ok bool) {
	switch {
	case live.Offset < 0:
		// If it had a position in the files, somebody has deleted that since.
		return r.Fork, r.Position < 0
	case r.Kind == Share && r.Risk == Skips && live.Offset == r.Position:
		// Even at or before the fork, it has acknowledged offsets after it. A reset forgets those.
		return min(r.Fork, live.Offset), true
	case live.Offset <= r.Fork:
		return 0, false
	case r.Kind == Consumer && live.Epoch >= 0 && r.Epoch >= 0:
		// A commit from after the cut comes from a client that has checked its position against the new log.
		return r.Fork, live.Epoch < r.Epoch || r.Risk == Skips
	}
	return r.Fork, r.AtRisk()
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
}

// Settles reports whether d is the reset of r.
func (d Done) Settles(r Reader) bool {
	return d.Group == r.Group && d.Kind == r.Kind && d.Topic == r.Topic && d.Partition == r.Partition
}
