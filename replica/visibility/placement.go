package visibility

import (
	"math"
	"sort"

	"kafsck/batch"
	"kafsck/replica"
	"kafsck/replica/block"
)

// These limit how much of the leader's log is listed at a time.
const (
	windowBlocks = 4096
	windowBytes  = 4 << 20
)

// Served describes the logs from which the consumers of a partition read.
type Served struct {
	Leader *replica.Log // nil if it is not known, or not among the inputs
	// LeaderMayGrow means that the leader may have written more after it was copied.
	LeaderMayGrow bool
	// Replicas are all current replicas among the inputs.
	Replicas []*replica.Log
	// Start is the first offset that consumers can fetch. They may get none below InDoubtBelow, if a deletion is not checkpointed yet.
	Start, InDoubtBelow int64
}

// Record identifies a record across the copies of a partition.
type Record struct {
	Offset, Timestamp int64
	Epoch             int32 // -1 if unknown
	BatchCRC          uint32
}

// Placement compares the records of one copy with the logs that are served. It is for one goroutine at a time.
type Placement struct {
	leader        *replica.Log // nil if there is none to compare with
	leaderMayGrow bool
	logStart      int64
	inDoubtBelow  int64

	// window has the leader's blocks with the offsets [from, to).
	window   []block.Block
	from, to int64
	wanted   int // blocks of the last window
	// timestamps has the records of the block that was decoded last, by offset. It is nil if that failed.
	timestamps   map[int64]int64
	decoded      block.Block
	decompressor batch.Decompressor
}

// NewPlacement begins the comparisons for a copy.
func NewPlacement(log *replica.Log, served Served) *Placement {
	p := &Placement{leaderMayGrow: served.LeaderMayGrow, logStart: served.LogStart(log), inDoubtBelow: served.InDoubtBelow}
	if served.Leader != log {
		p.leader = served.Leader
	}
	return p
}

// LogStart returns the first offset that consumers can fetch. It is that of log if no replica is among the inputs.
func (s Served) LogStart(log *replica.Log) int64 {
	if len(s.Replicas) == 0 {
		return log.LogStartOffset
	}
	return s.Start
}

// Of reports whether a record is below the log start, or else whether the leader lacks it. What cannot be read counts as
// neither.
func (p *Placement) Of(r Record) (belowLogStart, notOnLeader bool) {
	if r.Offset < p.logStart {
		return true, false
	}
	return false, p.leader != nil && p.leaderLacks(r)
}

func (p *Placement) leaderLacks(r Record) bool {
	l := p.leader
	switch epoch := l.Epochs().At(r.Offset); {
	case r.Offset < l.LogStartOffset: // It may be in the remote tier, of which only the epochs are known.
		own := l.CredibleLoaded().EpochFor(r.Offset)
		return min(own, r.Epoch) >= 0 && own != r.Epoch
	case r.Offset >= l.LogEndOffset:
		return !p.leaderMayGrow || (r.Epoch >= 0 && r.Epoch < l.LatestEpoch())
	case min(epoch, r.Epoch) >= 0 && epoch != r.Epoch:
		return true
	}
	if (r.Offset < p.from || r.Offset >= p.to) && !p.list(r.Offset) {
		return false
	}
	i := sort.Search(len(p.window), func(i int) bool { return p.window[i].Last >= r.Offset })
	if i == len(p.window) || p.window[i].Base > r.Offset {
		return true
	}
	b := &p.window[i]
	if b.CRC == r.BatchCRC || !b.Whole() {
		return false
	}
	// The cleaner may have removed other records of the batch.
	p.decode(b)
	timestamp, found := p.timestamps[r.Offset]
	return p.timestamps != nil && (!found || timestamp != r.Timestamp)
}

// list moves the window to an offset, and reports whether it could.
func (p *Placement) list(from int64) bool {
	// A caller may ask for only a few records, as for each of many damaged places, so the windows begin small.
	p.wanted = min(2*p.wanted+1, windowBlocks)
	p.window = p.window[:0]
	p.from = from
	p.to = from
	size := int64(0)
	for b, err := range p.leader.Blocks(from, math.MaxInt64) {
		if err != nil {
			return len(p.window) > 0
		}
		if b.Flaws&block.Misplaced == 0 {
			p.window = append(p.window, b)
			p.to = b.Next()
		}
		size += b.Length
		if len(p.window) == p.wanted || (size >= windowBytes && len(p.window) > 0) {
			return true
		}
	}
	p.to = math.MaxInt64
	return true
}

func (p *Placement) decode(b *block.Block) {
	if p.decoded == *b {
		return
	}
	p.decoded = *b
	p.timestamps = map[int64]int64{}
	for r, err := range p.leader.RecordsOf(b, &p.decompressor) {
		if err != nil {
			p.timestamps = nil
			return
		}
		p.timestamps[r.Offset] = r.Timestamp
	}
}
