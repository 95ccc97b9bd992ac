package verdict

import (
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/verdict/keep"
)

// Saved is a set of records of several partitions that a file holds.
type Saved map[string]map[string]keep.Holding // by partition name and topic id

// Of returns the records of a partition, for adding to them.
func (s Saved) Of(partition, topicID string) keep.Holding {
	if s[partition] == nil {
		s[partition] = map[string]keep.Holding{}
	}
	if s[partition][topicID] == nil {
		s[partition][topicID] = keep.Holding{}
	}
	return s[partition][topicID]
}

// Merge adds the records of other.
func (s Saved) Merge(other Saved) {
	for partition, byID := range other {
		for id, h := range byID {
			s.Of(partition, id).Merge(h)
		}
	}
}

// Has reports whether s has all records of other.
func (s Saved) Has(other Saved) bool {
	for partition, byID := range other {
		for id, h := range byID {
			if len(h.Without(s[partition][id])) > 0 {
				return false
			}
		}
	}
	return true
}

// Lacks returns how many offsets of a range s does not have.
func (s Saved) Lacks(x *model.RecordRange) (offsets int64) {
	h := s[x.Partition][x.TopicID]
	epochs := x.Epochs
	if len(epochs) == 0 {
		for epoch := range h {
			epochs = append(epochs, epoch)
		}
	}
	for _, gap := range h.Lacks(x.From, x.To, epochs...) {
		offsets += gap.To - gap.From
	}
	return offsets
}

// Export is what an export holds, according to its own lines.
type Export struct {
	File    string
	Records Saved
	// HeldBack are further records, which no restore sends because they may have been deleted. If they turn out to be lost,
	// they need another export.
	HeldBack Saved
	// Tried are the ranges of which it has all that any export could have.
	Tried Saved
	// Damaged are those that its inputs had only as damaged bytes. Another export needs an intact copy of them.
	Damaged Saved
	// NoCopy are those that its inputs lacked. Another export can have them once a disk or a segment has been added.
	NoCopy Saved
	// Removed is set if it is an export of deleted topics or -stray directories. Topics are their names and ids, and
	// Create the steps that create them.
	Removed bool
	Topics  [][2]string
	Create  steps.List
	// NeedsNoRestore is set if it has only records that were probably deleted or aborted; see model.Missed.
	NeedsNoRestore bool
	// Provisional are its lost ranges if it was made without the log of some leader. It is then only a safety copy.
	Provisional []ProvisionalRange `json:",omitempty"`
	// HasReaders is set if a consumer group has to be moved back after the restore, or may have to be.
	HasReaders bool
	// Restored is set if its receipt shows that nothing is left to send, and Reset if it shows that groups were moved.
	Restored, Reset bool
}

// ProvisionalRange is a lost range of a safety copy.
type ProvisionalRange struct {
	model.RecordRange
	IsCommitted bool
}

// rangeOf describes the offsets [from, to) of a partition.
func rangeOf(p *model.Partition, from, to int64, epochs ...int32) model.RecordRange {
	return model.RecordRange{Partition: p.Name, TopicID: p.TopicID, Epochs: epochs, From: from, To: to}
}

// findUnkept finds the records that a start could destroy.
func findUnkept(p *model.Partition, f *model.Facts) {
	isAbandoned := keep.Abandoned(p)
	for _, x := range keep.Unkept(p) {
		r := rangeOf(p, x.From, x.To, x.Epoch)
		r.Holders = []model.BrokerRef{x.Copy.Broker}
		r.Bytes = x.Bytes()
		r.InBundle = x.Copy.Log.FromBundle()
		r.Abandoned = isAbandoned(x)
		r.Uncompared = keep.IsUncompared(p, x)
		f.Unkept = append(f.Unkept, r)
	}
	if c := keep.TrustedLeader(p); c != nil {
		f.Trusted = []model.BrokerRef{c.Broker}
	}
}
