package plan

import "slices"

// Salvaged is the gap list of a salvage: gaps.json.
type Salvaged struct {
	Type       string              `json:"type"`    // "salvage"
	Version    int                 `json:"version"` // 1
	Partitions []SalvagedPartition `json:"partitions"`
}

// SalvagedPartition is what became of one partition.
type SalvagedPartition struct {
	Partition string `json:"partition"`
	TopicID   string `json:"topicId"` // "" unknown
	Root      int    `json:"root"`    // index of Plan.Roots, -1: nothing could be salvaged
	Dir       string `json:"dir"`     // below the root
	// Line is the index in Copies of the copy whose line the result follows, -1 none; Why says why
	// that one, in a sentence.
	Line int    `json:"line"`
	Why  string `json:"why"`
	// LogStartOffset and LogEndOffset of the result, the latter exclusive.
	LogStartOffset int64 `json:"logStartOffset"`
	LogEndOffset   int64 `json:"logEndOffset"`
	Batches        int64 `json:"batches"`
	// Records that the headers claim; nil of message formats 0 and 1, which do not.
	Records *int64       `json:"records"`
	Bytes   int64        `json:"bytes"`
	Epochs  [][2]int64   `json:"epochs"` // epoch, start offset
	Copies  []SalvagedOf `json:"copies"`
	// Other, Unproven and Contradicted are those of the copies together, each batch once; nil none.
	Other        *Apart        `json:"otherLine"`
	Unproven     *Apart        `json:"unproven"`
	Contradicted *Contradicted `json:"contradicted"`
	Gaps         []Gap         `json:"gaps"`
	// Revives: deleted keys come back with batches of a copy that was cleaned less; a note tells.
	Revives bool `json:"revives"`
	// Cleaned counts the holes between batches that compaction explains; no record is missed there.
	Cleaned int `json:"cleaned"`
	// HighWatermark is the line that the result has, nil none; HighWatermarkWhy says where it is from.
	HighWatermark    *int64 `json:"highWatermark"`
	HighWatermarkWhy string `json:"highWatermarkWhy"`
	// Open are the transactions without an end, the first ones of OpenCount by first offset.
	Open      []OpenTxn `json:"open"`
	OpenCount int       `json:"openCount"`
	// Ended counts transactions that reach over a gap and end behind it: the marker may be that of
	// a later transaction, so that records which were aborted may read as committed.
	Ended int `json:"endedBehindGap"`
	// Transactions end otherwise in the result than in the copies, or may: the first ones of TransactionCount
	// by first offset.
	Transactions     []PlanTxn `json:"transactions"`
	TransactionCount int       `json:"transactionCount"`
	Notes            []string  `json:"notes"`
}

// SalvagedOf is one copy of the partition and what the result has from it.
type SalvagedOf struct {
	Broker string `json:"broker"`
	State  string `json:"state"` // as of replica
	Dir    string `json:"dir"`   // shown path
	From   int64  `json:"from"`  // offsets of its whole batches [From, To)
	To     int64  `json:"to"`
	// Batches, Bytes that the result has from it, and that it holds as well as the result.
	Taken      int64 `json:"taken"`
	TakenBytes int64 `json:"takenBytes"`
	SameBytes  int64 `json:"sameBytes"`
	// KeptBytes go to lost+found. Of its batches Damaged are so, Doubles stand in it more than once; those
	// of Contradicted and Apart are whole and not in the result, nil none.
	KeptBytes    int64         `json:"keptBytes"`
	Damaged      int64         `json:"damaged"`
	Doubles      int64         `json:"doubles"`
	Contradicted *Contradicted `json:"contradicted"`
	Other        *Apart        `json:"otherLine"` // other batches than the result has, or behind such
	Unproven     *Apart        `json:"unproven"`  // nothing shows on which line they are
	// Error: it could not be read, and nothing is from it.
	Error string `json:"error,omitempty"`
}

// Apart counts whole batches of a copy that are not in the result: offsets [From, To) span them.
type Apart struct {
	Batches int64 `json:"batches"`
	Records int64 `json:"records"` // that the headers claim
	From    int64 `json:"from"`
	To      int64 `json:"to"`
}

// Contradicted counts whole batches whose offsets other batches have, or deny, and that are not in the
// result. From and To span the offsets, nil where they are not known.
type Contradicted struct {
	Batches int64  `json:"batches"`
	Records int64  `json:"records"` // that the headers claim
	From    *int64 `json:"from"`
	To      *int64 `json:"to"`
}

// Apart reports whether whole batches of some copy are not in the result: of another line, of none that
// can be proven, or such as others contradict.
func (s *Salvaged) Apart() bool {
	return s.OffLine() || slices.ContainsFunc(s.Partitions, func(p SalvagedPartition) bool { return p.Contradicted != nil })
}

// OffLine reports whether whole batches are of another line than the result, or of none that can be proven.
func (s *Salvaged) OffLine() bool {
	return slices.ContainsFunc(s.Partitions, func(p SalvagedPartition) bool {
		return slices.ContainsFunc(p.Copies, func(c SalvagedOf) bool { return c.Other != nil || c.Unproven != nil })
	})
}

// GapWhy says why offsets are in no batch of the result.
type GapWhy string

// The reasons.
const (
	GapDamaged  GapWhy = "damaged"  // bytes stood there, in none of the copies whole
	GapMissing  GapWhy = "missing"  // no copy has anything there
	GapUnproven GapWhy = "unproven" // a copy has batches there that nothing ties to this line
	GapTail     GapWhy = "tail"     // above the end: something tells that the log once reached further
)

// Gap is a range of offsets [From, To) without a batch.
type Gap struct {
	From   int64  `json:"from"`
	To     int64  `json:"to"`
	Before *int32 `json:"epochBefore"` // leader epoch of the batch before it, nil none
	After  *int32 `json:"epochAfter"`
	Why    GapWhy `json:"why"`
	// Has says of each copy what it has there, in the order of Copies.
	Has []GapHas `json:"has"`
}

// GapHas says what a copy has in a gap.
type GapHas string

// What a copy can have.
const (
	HasDamage   GapHas = "damaged"
	HasNothing  GapHas = "nothing"   // its batches around it are there
	HasOther    GapHas = "otherLine" // whole batches of another line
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
	// Gap: a gap lies behind its beginning, in which its end may have been.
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
