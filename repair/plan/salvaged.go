package plan

import "slices"

// Salvaged is the gap list of a salvage: gaps.json.
type Salvaged struct {
	Type       string              `json:"type"`    // "salvage"
	Version    int                 `json:"version"` // 1
	Partitions []SalvagedPartition `json:"partitions"`
	// AbsentBrokers have replicas of those partitions according to the metadata, but were not among the inputs.
	AbsentBrokers []int32 `json:"absentBrokers,omitempty"`
}

// SalvagedPartition is what became of one partition.
type SalvagedPartition struct {
	Partition string `json:"partition"`
	TopicID   string `json:"topicId"` // empty if unknown
	Root      int    `json:"root"`    // index into Plan.Roots; -1 if nothing could be salvaged
	Dir       string `json:"dir"`     // below the root
	// Line is the index in Copies of the copy whose history the result follows, or -1. Why gives the reason.
	Line int    `json:"line"`
	Why  string `json:"why"`
	// LogStartOffset and LogEndOffset are those of the result. LogEndOffset is exclusive.
	LogStartOffset int64 `json:"logStartOffset"`
	LogEndOffset   int64 `json:"logEndOffset"`
	Batches        int64 `json:"batches"`
	// Records is the record count from the batch headers. It is nil for message formats 0 and 1, which store no count.
	Records *int64       `json:"records"`
	Bytes   int64        `json:"bytes"`
	Epochs  [][2]int64   `json:"epochs"` // epoch, start offset
	Copies  []SalvagedOf `json:"copies"`
	// Other, Unproven and Contradicted sum up the copies, counting each batch once; nil if there are none.
	Other        *Apart        `json:"otherLine"`
	Unproven     *Apart        `json:"unproven"`
	Contradicted *Contradicted `json:"contradicted"`
	Gaps         []Gap         `json:"gaps"`
	// Revives is true if batches from a less compacted copy bring back deleted keys. See Notes.
	Revives bool `json:"revives"`
	// Cleaned counts the holes between batches that compaction explains. No record was lost there.
	Cleaned int `json:"cleaned"`
	// HighWatermark is the result's checkpoint value, or nil. HighWatermarkWhy gives its source.
	HighWatermark    *int64 `json:"highWatermark"`
	HighWatermarkWhy string `json:"highWatermarkWhy"`
	// Open lists the earliest transactions that have no marker. OpenCount is their total number.
	Open      []OpenTxn `json:"open"`
	OpenCount int       `json:"openCount"`
	// Ended counts transactions that span a gap. Their marker may belong to a later transaction, so aborted records
	// may read as committed.
	Ended int `json:"endedBehindGap"`
	// Transactions lists the earliest transactions whose outcome differs, or may differ, from that in the copies.
	// TransactionCount is their total number.
	Transactions     []PlanTxn `json:"transactions"`
	TransactionCount int       `json:"transactionCount"`
	Notes            []string  `json:"notes"`
}

// SalvagedOf describes one copy of the partition and what it contributes to the result.
type SalvagedOf struct {
	Broker string `json:"broker"`
	State  string `json:"state"` // a replica.State
	Dir    string `json:"dir"`   // shown path
	From   int64  `json:"from"`  // the offsets [From, To) of its intact batches
	To     int64  `json:"to"`
	// Taken and TakenBytes count what this copy contributes to the result. SameBytes counts its bytes that are
	// identical to the result's.
	Taken      int64 `json:"taken"`
	TakenBytes int64 `json:"takenBytes"`
	SameBytes  int64 `json:"sameBytes"`
	// KeptBytes counts the bytes that go to lost+found. Damaged and Doubles count the copy's damaged and repeated
	// batches. The next three fields count intact batches that the result lacks, or are nil.
	KeptBytes    int64         `json:"keptBytes"`
	Damaged      int64         `json:"damaged"`
	Doubles      int64         `json:"doubles"`
	Contradicted *Contradicted `json:"contradicted"`
	Other        *Apart        `json:"otherLine"` // from another history
	Unproven     *Apart        `json:"unproven"`  // from an undetermined history
	// Error is set if the copy could not be read and contributed nothing.
	Error string `json:"error,omitempty"`
}

// Apart counts intact batches within [From, To) that the result lacks.
type Apart struct {
	Batches int64 `json:"batches"`
	Records int64 `json:"records"` // according to the batch headers
	From    int64 `json:"from"`
	To      int64 `json:"to"`
}

// Contradicted counts intact batches that are left out because others have or contradict their offsets. From and
// To are nil if the offsets are unknown.
type Contradicted struct {
	Batches int64  `json:"batches"`
	Records int64  `json:"records"` // according to the batch headers
	From    *int64 `json:"from"`
	To      *int64 `json:"to"`
}

// Apart reports whether the result lacks intact batches, either because they are contradicted or because OffLine is
// true.
func (s *Salvaged) Apart() bool {
	return s.OffLine() || slices.ContainsFunc(s.Partitions, func(p SalvagedPartition) bool { return p.Contradicted != nil })
}

// OffLine reports whether some intact batches belong to a different history than the result, or to an unproven one.
func (s *Salvaged) OffLine() bool {
	return slices.ContainsFunc(s.Partitions, func(p SalvagedPartition) bool {
		return slices.ContainsFunc(p.Copies, func(c SalvagedOf) bool { return c.Other != nil || c.Unproven != nil })
	})
}

// GapWhy says why a range of offsets is missing from the result.
type GapWhy string

// The reasons.
const (
	GapDamaged  GapWhy = "damaged"  // batches existed there, and no copy has them intact
	GapMissing  GapWhy = "missing"  // no copy has anything there
	GapUnproven GapWhy = "unproven" // a copy has batches there whose history is unproven
	GapTail     GapWhy = "tail"     // the log once reached beyond its present end
)

// Gap is a range of offsets [From, To) without a batch.
type Gap struct {
	From   int64  `json:"from"`
	To     int64  `json:"to"`
	Before *int32 `json:"epochBefore"` // leader epoch of the batch before it, or nil
	After  *int32 `json:"epochAfter"`
	Why    GapWhy `json:"why"`
	// Has says what each copy has there, in the order of Copies.
	Has []GapHas `json:"has"`
}

// GapHas says what a copy has in a gap.
type GapHas string

// What a copy can have.
const (
	HasDamage   GapHas = "damaged"
	HasNothing  GapHas = "nothing"   // the copy has the batches around the gap, but none in it
	HasOther    GapHas = "otherLine" // intact batches of another history
	HasUnproven GapHas = "unproven"
	HasNotYet   GapHas = "below-start"
	HasEnded    GapHas = "above-end"
	HasUnread   GapHas = "unread" // a failed read
)

// OpenTxn is a transaction without an end in the result.
type OpenTxn struct {
	ProducerID int64 `json:"producerId"`
	Epoch      int16 `json:"producerEpoch"`
	From       int64 `json:"from"`
	// Gap is true if the transaction's marker may have been in a later gap.
	Gap bool `json:"gap"`
}

// Gaps counts gaps and the offsets in them.
func (s *Salvaged) Gaps() (gaps int, offsets int64) {
	for i := range s.Partitions {
		for _, g := range s.Partitions[i].Gaps {
			gaps++
			offsets += g.To - g.From
		}
	}
	return gaps, offsets
}
