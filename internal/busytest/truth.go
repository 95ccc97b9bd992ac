package busytest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// truth is what the clients logged, and what Kafka's own classes read from the disks.
type truth struct {
	powerCut bool
	// zooKeeperCut is set if a power cut stops ZooKeeper together with the brokers.
	zooKeeperCut bool
	acked        []record // in the order of acknowledgement
	kept         map[record]bool

	// lostAcked counts the acknowledged records that are gone in the end, by partition.
	lostAcked map[string]int
	// lostAtMost also counts those that may have been committed although no acknowledgement arrived.
	lostAtMost map[string]int
	// cutSomewhere and cutEverywhere count the records that a power cut took from some and from all disks.
	cutSomewhere, cutEverywhere map[string]int
	// skipped counts the records of the final read that a group never received. It is nil for a recording
	// that does not log what the groups received.
	skipped map[reader]int
}

type reader struct{ group, partition string }

type clientRow struct {
	Topic, Value, Group string
	Partition           int
	Offset              int64
}

func (r clientRow) record() record {
	return record{r.Topic + "-" + strconv.Itoa(r.Partition), r.Offset, r.Value}
}

type diskRow struct {
	Partition, ID string
	Offset        int64
	Before, After []int
}

func (d diskRow) record() record { return record{d.Partition, d.Offset, d.ID} }

func readTruth(t *testing.T, recording string) *truth {
	scenario, _ := os.ReadFile(filepath.Join(recording, "scenario.json")) // older recordings have none
	_, err := os.Stat(filepath.Join(recording, "power-cuts.json"))
	tr := &truth{
		powerCut: err == nil, zooKeeperCut: strings.Contains(string(scenario), "shared-power"),
		kept: map[record]bool{}, lostAcked: map[string]int{}, lostAtMost: map[string]int{},
		cutSomewhere: map[string]int{}, cutEverywhere: map[string]int{},
	}
	read := rows[clientRow](t, recording, "read.jsonl")
	for _, r := range read {
		tr.kept[r.record()] = true
	}
	for _, r := range rows[clientRow](t, recording, "acks.jsonl") {
		tr.acked = append(tr.acked, r.record())
	}
	if len(read) == 0 || len(tr.acked) == 0 {
		t.Fatalf("%s lacks the clients' logs", recording)
	}
	tr.countLost(read, rows[diskRow](t, recording, "disks.jsonl"))
	tr.countSkipped(read, rows[clientRow](t, recording, "received.jsonl"))
	tr.addCleanedRecords()
	return tr
}

func topicOf(partition string) string { return partition[:max(0, strings.LastIndex(partition, "-"))] }

// cleaned reports whether compaction or retention hides records of the partition from the final read.
func cleaned(partition string) bool {
	return topicOf(partition) == "state" || topicOf(partition) == "brief"
}

func (tr *truth) countLost(read []clientRow, disks []diskRow) {
	// A cleaned record was lost if the log later ended at or below its offset.
	end := map[string]int64{}
	for _, r := range read {
		end[r.record().partition] = r.Offset + 1
	}
	acked, lost, firstLost := map[record]bool{}, map[record]bool{}, map[string]record{}
	for _, r := range slices.Backward(tr.acked) {
		acked[r] = true
		if !tr.kept[r] && (!cleaned(r.partition) || r.offset >= end[r.partition]) {
			tr.lostAcked[r.partition]++
			tr.lostAtMost[r.partition]++
			lost[r], firstLost[r.partition] = true, r
		}
		end[r.partition] = min(end[r.partition], r.offset)
	}
	// So was one that survived a power cut on the same disks as a lost one.
	lostWith := map[string][]int{}
	for _, d := range disks {
		if d.record() == firstLost[d.Partition] && len(d.After) < len(d.Before) {
			lostWith[d.Partition] = d.After
		}
	}
	for _, d := range disks {
		r := d.record()
		if d.ID == "" {
			continue
		}
		if len(d.After) < len(d.Before) {
			tr.cutSomewhere[r.partition]++
		}
		if len(d.After) == 0 {
			tr.cutEverywhere[r.partition]++
		}
		first, anyLost := firstLost[r.partition]
		holders, cut := lostWith[r.partition]
		gone := !cleaned(r.partition) || anyLost && r.offset >= first.offset || cut && slices.Equal(d.After, holders)
		if gone && !tr.kept[r] && !lost[r] && (acked[r] || !tr.powerCut || len(d.Before) == 3) {
			tr.lostAtMost[r.partition]++
		}
	}
}

func (tr *truth) countSkipped(read, received []clientRow) {
	if received == nil {
		return
	}
	got := map[reader]map[string]bool{}
	for _, r := range received {
		key := reader{r.Group, r.record().partition}
		if got[key] == nil {
			got[key] = map[string]bool{}
		}
		got[key][r.Value] = true
	}
	tr.skipped = map[reader]int{}
	for key, values := range got {
		for _, r := range read {
			if !values[r.Value] && r.record().partition == key.partition {
				tr.skipped[key]++
			}
		}
	}
}

// addCleanedRecords adds the kept records that compaction and retention hide from the final read: those
// acknowledged directly before a kept record, at the offset before it.
func (tr *truth) addCleanedRecords() {
	below := map[string]int64{} // by partition, the offset of the next acknowledged record if that was kept
	for _, r := range slices.Backward(tr.acked) {
		if tr.kept[r] || r.offset == below[r.partition]-1 {
			tr.kept[r], below[r.partition] = true, r.offset
		} else {
			delete(below, r.partition)
		}
	}
}

// rows returns the lines of a file of the recording, or nil if it has no such file.
func rows[T any](t *testing.T, recording, name string) []T {
	data, err := os.ReadFile(filepath.Join(recording, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	var out []T
	for text := range strings.Lines(string(data)) {
		out = append(out, decode[T](t, text))
	}
	return out
}
