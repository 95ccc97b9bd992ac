// Package historytest compares what kafsck says and does about a simulated history with the truth about each record.
// conformance/histories writes such histories with Kafka's own classes. Checking one needs no Java, and this package
// imports nothing of kafsck, so that no rule of the product can reach the truth.
package historytest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// Truth is what happened in a history.
type Truth struct {
	Script []string
	Story  []string // the events with their times and effects, for people

	MetadataStart    int64 // the first offset in the controller's log
	UncleanElections int
	Partitions       []*Partition // the first is orders-0
}

// Partition is what happened to one partition.
type Partition struct {
	Name      string
	Leader    int  // the last broker that acted as the leader
	Serving   bool // it still does
	Compacted bool
	LogStart  int64

	Records     []Record // every record that any leader appended, in the order of time
	Brokers     []Broker // all of the cluster
	Truncations []Truncation
}

// Header is a header of a user's record.
type Header struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

// Record is the fate of one record. No two of a partition have the same offset and epoch, whatever they contain.
type Record struct {
	Offset      int64
	Epoch       int32
	BatchHeader []byte // the first bytes of its batch, up to the CRC
	Key         string // "" if it has none, and for a marker and for the state of a transaction
	Value       []byte
	Headers     []Header
	TimestampMs int64 // as the log has it
	Tombstone   bool
	// Message numbers what the applications have handed to their producers, from 1 on. A producer's retry keeps the number,
	// and an application's replay does not. No file has it.
	Message int
	CopyOf  int // the index of the record that a restore has sent again as this one, or -1

	Transaction  int  // its number from 1 on, which is the same in all partitions; 0 outside a transaction
	Marker       bool // it ends that transaction
	ProvesCommit bool // it is a marker or a state that says that the transaction was committed
	Aborted      bool // a coordinator has aborted that transaction, perhaps after it had lost its commit

	Committed    bool // a leader's high watermark passed it
	Acknowledged bool // to an acks=all producer
	Visible      bool // it is a user's record, and in no open or aborted transaction
	Removed      bool // retention, compaction or a request removed it from some replica
	Deleted      bool // a request did
	Compacted    bool // a cleaner did
	Expired      bool // retention or a request has moved a log start past its offset, perhaps in another fork
	Uploaded     bool // a leader has copied it to the remote tier
	OnLeader     bool // the last leader has it, or has rightly removed it
	Missing      bool // the serving leader lacks it; without one, every replica does
	// DroppedAt is the metadata offset of the unclean election, crash or new disk that made a leader lack it, or -1.
	DroppedAt int64
}

// Broker describes what a broker has of a partition. Its lists have indexes into Partition.Records.
type Broker struct {
	ID         int
	Dir        string // the partition's directory among the disks of the history; "" if it has none
	Start, End int64  // as its process knew them; the checkpoint of the start may lag
	ActiveBase int64  // the base offset of its newest segment
	Damaged    bool   // a power cut or damage has changed its files at some time

	Stored          []int // the records in its segments
	SetAside        []int // those in .deleted files, and in -stray and -delete directories
	BelowWatermark  []int // those that a power cut or damage took from below its checkpointed high watermark
	ShownToPrestart []int // those that were BelowWatermark when prestart ran
}

// Truncation says that a follower removed its records from an offset on.
type Truncation struct {
	Broker int
	To     int64
}

// Orders returns the partition that every history has.
func (t *Truth) Orders() *Partition { return t.Partitions[0] }

// Partition returns the partition with a name, or nil.
func (t *Truth) Partition(name string) *Partition {
	for _, p := range t.Partitions {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// Topic returns the name of the partition's topic, which has no other.
func (p *Partition) Topic() string { return strings.TrimSuffix(p.Name, "-0") }

// Find returns the index of a record, or -1.
func (p *Partition) Find(offset int64, epoch int32) int {
	return slices.IndexFunc(p.Records, func(r Record) bool { return r.Offset == offset && r.Epoch == epoch })
}

// Original returns the index of the record that a restore has copied, or else that of the record itself.
func (p *Partition) Original(record int) int {
	if from := p.Records[record].CopyOf; from >= 0 {
		return from
	}
	return record
}

// HasLog reports whether the broker has a directory of the partition.
func (b Broker) HasLog() bool { return b.Dir != "" }

// Root returns the broker's folder among the disks of a history. It is its log directory, or has its two.
func (b Broker) Root(disks string) string {
	return filepath.Join(disks, fmt.Sprint("broker-", b.ID))
}

func (r Record) String() string {
	return fmt.Sprintf("offset %d of epoch %d", r.Offset, r.Epoch)
}

// isFromUser is false for a marker and for the state of a transaction.
func (r Record) isFromUser() bool { return r.Key != "" || r.Value != nil || r.Tombstone }

// isPromised reports whether the producer of a record was told that consumers get it.
func (r Record) isPromised() bool { return r.Acknowledged && r.Visible && !r.Aborted }

// isLost reports whether a consumer should be able to read an acknowledged record, and cannot.
func (p *Partition) isLost(record int) bool {
	r := p.Records[record]
	retained := !r.Removed && r.Offset >= p.LogStart
	expected := r.Acknowledged && r.Visible && retained
	return expected && r.Missing && !p.isServedAsEqual(record)
}

// isReplaced reports whether the leader of a compacted topic has a later value of a record's key, so that its cleaner may
// remove the record at any time. A value from after an election that has dropped the record does not count.
func (p *Partition) isReplaced(record int) bool {
	r := p.Records[record]
	return p.Compacted && slices.ContainsFunc(p.Records[record+1:], func(later Record) bool {
		isServed := later.Visible && later.OnLeader && !later.Missing
		return isServed && later.Key == r.Key && (later.Epoch == r.Epoch || r.DroppedAt < 0)
	})
}

// HasLoss reports whether a leader lacks a committed record.
func (t *Truth) HasLoss() bool {
	return slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.countLost() > 0 })
}

// hasFault reports whether anything happened that is not part of a cluster's planned operation.
func (t *Truth) hasFault() bool {
	faults := []string{"kill", "kill-controller", "cut", "wipe", "lag", "isolate", "damage", "break-file", "drop-batch", "flip-bit", "delete-segment", "start-alone"}
	return t.UncleanElections > 0 || t.HasMissedRemoval() || slices.ContainsFunc(t.Script, func(event string) bool {
		return slices.Contains(faults, strings.Fields(event)[0])
	})
}
