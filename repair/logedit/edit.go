package logedit

import (
	"math"
	"slices"

	"kafsck/diff/splice"
	"kafsck/epoch"
	"kafsck/incident/cleaning"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// MaxHoles bounds the damaged places of one log that a plan repairs. More are a case for salvage.
const MaxHoles = 4096

// Input is a replica to repair.
type Input struct {
	*assemble.Planner
	Partition *model.Partition
	Copy      *model.Copy
	Others    []*model.Copy // the readable live replicas on other brokers
	// Holders returns the replicas in Others that have a broker id and that the plan does not cut below offset.
	Holders     func(offset int64) []*model.Copy
	CutAt       int64 // batches from this offset on are dropped; MaxInt64 for none
	LatestEpoch int32 // of the regenerated epoch checkpoint
	// RestoresOldest asks for the segments that were removed from the start of a local log.
	RestoresOldest bool
	TornTail       *finding.Finding // nil unless the offsets of a torn tail are known
}

// Result describes the log after the repair.
type Result struct {
	Action   plan.Action // without edits and wording
	Subject  string      // see assemble.Describe
	Evidence []string
	Segments []Segment // nil if nothing changes

	End       int64          // the offset after the last batch
	Changed   int64          // the first offset whose record changes, or -1
	Truncated bool           // CutAt drops batches
	Reclean   int64          // the first offset of batches that were cleaned at another time, or MaxInt64
	Kept      epoch.Lineage  // the batches that stay
	Placed    []block.Block  // the batches that are copied from a donor or reordered
	Filled    []replica.Span // holes that are at least partly filled
	Restored  []replica.Span // offsets that are complete again
	Lacking   []replica.Span // offsets that stay missing or are dropped
	Torn      *plan.PlanLoss // the offsets of a partly written batch that is cut off, or nil

	Unresolved map[finding.Code]bool // findings that still apply afterwards
	TooDamaged bool                  // there are more than MaxHoles
}

// editor holds the state of one Repair call.
type editor struct {
	Input
	Result
	log    *placement.Log
	target *splice.Target
	donors []*replica.Log // the logs of Others
	copyOf map[*replica.Log]*model.Copy

	keep       []stretch // in file order
	tail       []int64   // by segment: where a torn or zero tail begins, else its size
	scanned    []int64   // by segment: how far the scan has come
	holes      []*hole
	last       *block.Block // the last batch that stays
	pending    *hole        // the open hole: the bytes since the batch in last
	lastGapEnd int64        // the end of the last gap that is no hole
	gapsLeft   bool         // some gaps were not recorded as holes
	cut        replica.Span // the offsets that CutAt drops
	cutRecords int64
	clauses    []string // what the action does, one for each place

	segmentBytes int64 // the topic's limit for a segment
	rolled       int64 // the base offset of the last segment that rollIfFull has begun

	hiding []*logdir.Segment // segments without a batch that begin below the end of the last one; they are removed

	lostValues  []replica.Span           // see cleaning.LostValues
	orphaned    []int64                  // see Orphans
	emptied     []extent.Missing         // see extent.Past
	markers     []int64                  // offsets of missing abort markers, ascending
	undecodable map[placement.Place]bool // see splice.Undecodable
}

// hole is a splice.Hole with its contents and its remedy.
type hole struct {
	splice.Hole
	placement.Place // where it begins
	kind            holeKind
	blocks          int            // damaged batches
	records         int64          // as their headers claim; -1 if unknown
	sum             uint32         // sum of the CRCs in Headers, or of the suspectEpoch batches
	epoch           int32          // the highest epoch that its suspectEpoch batches claim
	lost            bool           // the bytes may have been records: they are not just a torn end or harmless zeros
	junk            bool           // it ends the log with bytes that a crash cannot explain
	unproven        bool           // it has batches that may be the value of a destroyed record
	intact          bool           // some batch in it passes its CRC
	duplicates      []block.Block  // the first maxDuplicates batches that repeat earlier offsets
	moreDuplicates  int            // the number of further duplicates
	duplicateBytes  int64          // the size of all duplicates
	repeated        replica.Span   // from the first offset of all duplicates to the last
	claimed         []replica.Span // the offsets in the headers of the other batches that pass their CRC

	patch splice.Patch
	// In a compacted log, same means that the patch has exactly the original batches. fewer means that it may lack
	// records.
	same, fewer bool
}

type holeKind uint8

const (
	damagedBytes holeKind = iota
	missingOffsets
	missingMarker  // the abort marker at From
	suspectEpoch   // batches that stay unless a donor has them with the right epoch
	excessiveEpoch // a suspectEpoch hole without a donor, whose epoch is above all others
)

func newHole(kind holeKind, prev *block.Block, at placement.Place, from, to int64) *hole {
	return &hole{Hole: splice.Hole{Span: replica.Span{From: from, To: to}, Prev: prev}, Place: at, kind: kind}
}

func (h *hole) filled() bool { return h.patch.Batches > 0 }

// stretch is a run of bytes that stays.
type stretch struct {
	placement.Extent
	base    int64 // its first offset
	suspect *hole // the suspectEpoch hole that it belongs to, or nil
}

func newEditor(in Input) *editor {
	log := in.Copy.Log
	s := &editor{Input: in, Result: Result{Changed: -1, Reclean: math.MaxInt64}, rolled: math.MinInt64, copyOf: map[*replica.Log]*model.Copy{},
		target:     splice.NewTarget(in.Reader, log, log.Sparse || in.Partition.Ruling.Policy == "compact"),
		lostValues: cleaning.LostValues(in.Partition, in.Copy), orphaned: Orphans(log.Partition), undecodable: splice.Undecodable(log)}
	s.emptied = past.Of(in.Partition, in.Copy).Emptied
	for _, o := range in.Others {
		s.donors, s.copyOf[o.Log] = append(s.donors, o.Log), o
	}
	s.log = placement.Open(in.Reader, log, s.donors)
	if len(s.lostValues) == 0 { // ranges that a quick read skipped stay unread, unless the repair extends into them
		s.log.TrustUnreadBelow = in.CutAt
	}
	return s
}

// Repair plans the repair of a log that has at least one segment.
func Repair(in Input) *Result {
	s := newEditor(in)
	if s.scan(); s.TooDamaged || s.Err() != nil {
		return &s.Result
	}
	for _, h := range s.holes {
		s.findPatch(h)
	}
	s.dropBadEpochBatches()
	if list := compare(in.Planner, in.Copy, s.layOut()); slices.ContainsFunc(list, Segment.differs) {
		s.Segments = list
		s.describe()
		s.summarize()
		s.describeRemoteEffects()
	}
	return &s.Result
}

// summarize records what becomes of the offsets of each hole, and which findings remain.
func (s *editor) summarize() {
	if s.last != nil {
		s.End = s.last.Next()
	}
	gaps, epochs := s.gapsLeft, false
	for _, h := range s.holes {
		switch {
		case h.filled() && !h.fewer:
			s.Restored = append(s.Restored, h.Span)
		case h.kind == suspectEpoch:
			epochs = true
		case h.Next == nil:
			s.Lacking = append(s.Lacking, replica.Span{From: h.From, To: math.MaxInt64})
		case h.From < h.To:
			s.Lacking, gaps = append(s.Lacking, h.Span), gaps || !h.filled()
		}
		for _, r := range h.patch.Runs {
			s.Placed, s.End = append(s.Placed, r.Block), max(s.End, r.Next())
		}
		if h.filled() {
			if s.Filled = append(s.Filled, h.Span); !h.same && h.kind != missingMarker {
				s.Reclean = min(s.Reclean, h.From)
			}
		}
	}
	for _, l := range s.Action.Loses {
		s.Lacking = append(s.Lacking, replica.Span{From: l.From, To: l.To})
	}
	s.Unresolved = map[finding.Code]bool{
		finding.EpochOutOfLine: epochs, finding.SegmentGap: gaps, finding.OffsetGap: gaps, finding.OldestSegmentRemoved: gaps, finding.InnerRecordInvalid: s.undecodable == nil,
		finding.IndexPointsNowhere: true, finding.IndexWrongOffset: true, // left to the action on indexes
		finding.TxnDataWithoutMarker: len(s.markers) == 0 || slices.ContainsFunc(s.markers, func(m int64) bool { return !spans.Contains(s.Restored, m, m+1) }),
	}
}

// Orphans returns the base offsets of the segments that have an index but no .log, ascending.
func Orphans(p *logdir.Partition) (bases []int64) {
	for _, seg := range p.Segments {
		if seg.Log == nil && (seg.Index != nil || seg.TimeIndex != nil || seg.TxnIndex != nil) {
			bases = append(bases, seg.BaseOffset)
		}
	}
	return bases
}
