// Package historytest compares kafsck's verdict on a simulated history with the truth about each record.
// conformance/histories writes such histories with Kafka's own classes. Checking one needs no Java, and this package
// imports nothing of kafsck, so that no rule of the product can reach the truth.
package historytest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// Partition is the partition whose life a history tells.
const Partition = "orders-0"

// Truth is what happened in a history.
type Truth struct {
	Script []string
	Story  []string // the events with their times and effects, for people

	Leader           int  // the last broker that acted as the leader
	Serving          bool // it still does
	LogStart         int64
	MetadataStart    int64 // the first offset in the controller's log
	UncleanElections int

	Records     []Record // every record that any leader appended
	Brokers     []Broker
	Truncations []Truncation
}

// Record is the fate of one record. No two have the same offset and epoch.
type Record struct {
	Offset      int64
	Epoch       int32
	BatchHeader []byte // the first bytes of its batch, up to the CRC

	Committed    bool // a leader's high watermark passed it
	Acknowledged bool // to an acks=all producer
	Visible      bool // it is no marker, and in no open or aborted transaction
	Removed      bool // retention, compaction or a request removed it from some replica
	OnLeader     bool // the last leader has it, or has rightly removed it
	Missing      bool // the serving leader lacks it; without one, every replica does
	// DroppedAt is the metadata offset of the unclean election, crash or new disk that made a leader lack it, or -1.
	DroppedAt int64
}

// Broker describes the disk of a broker. Its lists have indexes into Truth.Records.
type Broker struct {
	ID         int
	HasLog     bool
	Start, End int64 // as its process knew them; the checkpoint of the start may lag
	ActiveBase int64 // the base offset of its newest segment

	Stored          []int // the records in its segments
	BelowWatermark  []int // those that a power cut took from below its checkpointed high watermark
	ShownToPrestart []int // those that were BelowWatermark when prestart ran
}

// Truncation says that a follower removed its records from an offset on.
type Truncation struct {
	Broker int
	To     int64
}

// Dir returns the log directory of the broker among the disks of a history.
func (b Broker) Dir(disks string) string {
	return filepath.Join(disks, fmt.Sprint("broker-", b.ID))
}

func (r Record) String() string {
	return fmt.Sprintf("offset %d of epoch %d", r.Offset, r.Epoch)
}

// isLost reports whether a consumer should be able to read an acknowledged record, and cannot.
func (t *Truth) isLost(r Record) bool {
	retained := !r.Removed && r.Offset >= t.LogStart
	expected := r.Acknowledged && r.Visible && retained
	return expected && r.Missing
}

// hasFault reports whether anything happened that is not part of a cluster's planned operation.
func (t *Truth) hasFault() bool {
	faults := []string{"kill", "kill-controller", "cut", "wipe", "lag", "isolate"}
	return t.UncleanElections > 0 || slices.ContainsFunc(t.Script, func(event string) bool {
		return slices.Contains(faults, strings.Fields(event)[0])
	})
}
