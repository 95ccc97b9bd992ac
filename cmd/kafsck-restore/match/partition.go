// Package match decides which lost records of a partition have to be sent, by comparing them with
// the live log. It has no network code and keeps no state between runs: the log is the only truth,
// so a run that was killed needs no recovery.
//
// Load takes in the lost records, Observe the live log from the fork on, and Decide gives each
// lost record its outcome. Observe and Decide can be repeated as the log grows.
package match

import (
	"cmp"
	"fmt"
	"iter"
	"math"

	"github.com/zeebo/xxh3"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/counterpart"
	"kafsck/replica/visibility"
)

// Options describe the topic that the records go to.
type Options struct {
	Compacted bool
	// Redirected is set if it is not the topic that they came from, so that their offsets, epochs,
	// marks and producers say nothing about its log.
	Redirected bool
	// Output is set if a pipeline writes to it.
	Output bool
	// Writer is the producer id with which lost records are sent. Rewriter is the one with which
	// someone else's value is written again after a lost record overtook it.
	Writer, Rewriter int64
	// Taken is as in the export's description of the partition.
	Taken receipt.Taken
}

// Partition is the lost records of one partition and what the live log has shown about them.
type Partition struct {
	Options
	entries []entry
	// first and last are the oldest and the newest lost record that may be sent.
	first, last position
	lowest      int64 // offset among them
	untimed     bool  // some have no timestamp
	appendTime  bool  // the brokers have set the timestamps of some
	// reusedFrom is the lowest offset that the live log is known to use again without a higher leader epoch, or notReused.
	reusedFrom int64

	byBody, byContent, bySequence, byPosition *index
	next                                      int // the first entry that the Writer may not have sent yet

	keys      []key               // sorted by sum; only if Compacted
	rewritten map[int32]rewrite   // by key
	elsewhere map[int32]elsewhere // by key; see Topic
	repeated  map[int32]bool      // by entry; see Repeated
	originals map[int32]int32     // by resent entry
	written   []written
	marks     []mark // only if not Redirected
	// pending has the records of each producer's open transaction that matter for a lost record if it commits.
	pending   map[int64][]seen
	producers map[int64]*producer
	times     map[int64]*fixedTime
	// lostProducers are the producer ids of the lost records; nil until it is needed.
	lostProducers map[int64]bool
	caughtUp      bool // Decide has been called

	firstOwn   int32 // the entry of the Writer's first record in the log, or none
	ownBefore  int32 // how many records the Writer had sent before that one
	Unexpected int   // records of the Writer that equal no lost record
	// ownSequence is the highest sequence number of the Writer so far.
	ownSequence int32
	// Twice are the offsets at which the Writer has added a second copy of a lost record.
	Twice []int64
}

type sum = xxh3.Uint128

func compareSums(a, b sum) int { return cmp.Or(cmp.Compare(a.Hi, b.Hi), cmp.Compare(a.Lo, b.Lo)) }

// none stands for a missing index, offset or producer id.
const none = -1

// position is a record's place in the history of a partition.
type position struct {
	offset int64
	epoch  int32
}

// after reports whether a was written later than b. Formats 0 and 1 have the epoch -1, and come
// before format 2 in a log.
func (a position) after(b position) bool {
	if a.epoch != b.epoch {
		return a.epoch > b.epoch
	}
	return a.offset > b.offset
}

// entry is one lost record. A million of them take 64 MB.
type entry struct {
	body          sum
	timestamp     int64
	offset        int64
	now           int64 // the offset in the live log, or none
	producerID    int64
	epoch         int32
	sequence      int32
	key           int32 // index in keys, or none
	producerEpoch int16
	kind          kind
	found         found
}

func (e *entry) position() position { return position{e.offset, e.epoch} }

func (e *entry) identity(isAppendTime bool) counterpart.Record[sum] {
	number := counterpart.Number{ProducerID: e.producerID, ProducerEpoch: e.producerEpoch, Sequence: e.sequence}
	return counterpart.Record[sum]{Body: e.body, Timestamp: e.timestamp, IsAppendTime: isAppendTime, Number: number}
}

// kind says whether a lost record may be sent at all.
type kind uint8

const (
	sendable    kind = iota
	uncommitted      // the export has no proof that its transaction was committed
	reproduced       // this and the next two are set by LeaveOut
	declined
	held
	resent // another entry is the same record; see findResent
	aborted
	unknown // the export could not read its marker
	marker
)

// found says how a lost record is known to be in the live log.
type found uint8

const (
	notFound     found = iota
	inOpen             // an open transaction has it
	acknowledged       // this run sent it and has not read it back yet
	restored
	present
)

// mark is what the export says about an entry and a record of the new log.
type mark struct {
	entry  int32
	offset int64
}

// Load takes in the count lost records of a partition.
func Load(records iter.Seq2[*lostfile.Record, error], count int, o Options) (*Partition, error) {
	p := &Partition{Options: o, entries: make([]entry, 0, count), firstOwn: none, lowest: math.MaxInt64, reusedFrom: notReused,
		rewritten: map[int32]rewrite{}, elsewhere: map[int32]elsewhere{}, repeated: map[int32]bool{}, ownSequence: none,
		pending: map[int64][]seen{}, producers: map[int64]*producer{}, times: map[int64]*fixedTime{}, originals: map[int32]int32{}}
	p.Taken = o.Taken.Sorted()
	if o.Redirected {
		p.Taken = nil
	}
	if o.Compacted {
		p.keys = make([]key, 0, count)
	}
	for r, err := range records {
		if err != nil {
			return nil, err
		}
		p.add(r)
	}
	p.mergeKeys()
	p.buildIndexes()
	p.findResent()
	return p, p.refuseRepeats()
}

// refuseRepeats finds a record that is in the export twice, which would be sent twice.
func (p *Partition) refuseRepeats() error {
	highest := int64(none)
	for i := range p.entries {
		e := &p.entries[i]
		if e.offset <= highest && len(p.byPosition.equal(e)) > 1 {
			return fmt.Errorf("the export has the record at offset %d twice: use the export unchanged, as kafsck wrote it", e.offset)
		}
		highest = max(highest, e.offset)
	}
	return nil
}

func (p *Partition) add(r *lostfile.Record) {
	i := int32(len(p.entries))
	e := entry{body: xxh3.Hash128(r.Body), timestamp: r.Timestamp, offset: r.Offset, now: none, producerID: r.ProducerID,
		epoch: r.Epoch, sequence: r.Sequence, key: none, producerEpoch: r.ProducerEpoch}
	switch {
	case r.Control:
		e.kind = marker
	case r.State == visibility.Aborted:
		e.kind = aborted
	case r.State == visibility.Unknown:
		e.kind = unknown
	case r.State == visibility.Open || r.State == visibility.Hanging:
		e.kind = uncommitted
	}
	p.entries = append(p.entries, e)
	if e.kind > uncommitted {
		return
	}
	if at := e.position(); p.lowest == math.MaxInt64 {
		p.first, p.last = at, at
	} else if at.after(p.last) {
		p.last = at
	} else if p.first.after(at) {
		p.first = at
	}
	p.lowest, p.untimed = min(p.lowest, e.offset), p.untimed || e.timestamp < 0
	p.appendTime = p.appendTime || r.AppendTime
	if k := lostfile.KeyOf(r.Body); p.Compacted && k != nil {
		p.keys = append(p.keys, key{sum: xxh3.Hash128(k), last: i, copy: none, other: none, markedSuperseded: r.Mark == export.Superseded && !p.Redirected})
	}
	if r.Mark == export.Duplicate && !p.Redirected {
		p.marks = append(p.marks, mark{i, r.MarkOffset})
	}
}

// Oldest returns the lowest offset and leader epoch of the records that may be sent, if there are any.
func (p *Partition) Oldest() (offset int64, epoch int32, ok bool) {
	return p.lowest, p.first.epoch, p.lowest != math.MaxInt64
}

// Acknowledged notes that a broker has accepted record i at an offset.
func (p *Partition) Acknowledged(i int, offset int64) {
	p.entries[i].found, p.entries[i].now = acknowledged, offset
}

// Deleted accounts for copies that retention has removed: the live log now begins at logStart.
// earlier returns where a receipt says that a record was written, or -1.
func (p *Partition) Deleted(logStart int64, earlier func(offset int64, epoch int32) int64) {
	for _, m := range p.marks {
		if e := &p.entries[p.originalOf(m.entry)]; e.found == notFound && m.offset < logStart {
			e.found, e.now = present, m.offset
		}
	}
	for i := range p.entries {
		if e := &p.entries[i]; e.found == notFound && e.kind <= uncommitted {
			if now := earlier(e.offset, e.epoch); now >= 0 && now < logStart {
				e.found, e.now = restored, now
			}
		}
	}
	// Records are sent in order, so the Writer's first sequence number counts those before it.
	for i := p.firstOwn - 1; i >= 0 && p.ownBefore > 0; i-- {
		if e := &p.entries[i]; e.kind == sendable && e.found != present {
			e.found = restored
			p.ownBefore--
		}
	}
}

// ReadBack ends the reading of what this run sent. An acknowledged record that was not found is
// missing again, unless retention deleted it first: the broker acknowledged another request with
// the same sequence numbers, which a killed run had left on its way.
func (p *Partition) ReadBack(logStart int64) {
	for i := range p.entries {
		switch e := &p.entries[i]; {
		case e.found != acknowledged:
		case e.now < logStart:
			e.found = restored
		default:
			e.found, e.now = notFound, none
		}
	}
}

// Decide brings the outcomes up to date with what has been observed.
func (p *Partition) Decide() {
	if !p.caughtUp {
		p.caughtUp = true
		p.acceptReplays()
	}
	p.acceptDistinct()
	p.findLastValues()
}

// Len returns the number of lost records.
func (p *Partition) Len() int { return len(p.entries) }

// Old returns the old offset and leader epoch of record i.
func (p *Partition) Old(i int) (offset int64, epoch int32) {
	return p.entries[i].offset, p.entries[i].epoch
}

// Outcome returns what has become of record i, and its offset in the live log or -1.
func (p *Partition) Outcome(i int) (receipt.Outcome, int64) {
	e := &p.entries[i]
	switch {
	case e.kind == marker:
		return receipt.Marker, none
	case e.key != none && e.kind == sendable:
		return p.keyedOutcome(int32(i))
	case e.found == present:
		return receipt.Present, e.now
	case e.found == restored || e.found == acknowledged:
		return receipt.Restored, e.now
	case e.kind == resent:
		return p.resentOutcome(int32(i))
	case e.kind == reproduced:
		return receipt.Reproduced, none
	case e.kind == declined:
		return receipt.Declined, none
	case e.kind == held:
		return receipt.Held, none
	case e.kind == aborted:
		return receipt.Aborted, none
	case e.kind == unknown, e.kind == sendable && e.found == inOpen:
		return receipt.Undecided, none
	case e.kind == sendable:
		return receipt.Missing, none
	}
	return receipt.Uncommitted, none
}

// Waits reports whether record i is undecided until a transaction in the live cluster ends.
func (p *Partition) Waits(i int) bool {
	outcome, _ := p.Outcome(i)
	return outcome == receipt.Undecided && p.entries[i].kind != unknown
}
