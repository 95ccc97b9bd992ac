package cli

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// storedBatch is an intact batch, read without the product's decoders.
type storedBatch []byte

func (b storedBatch) base() int64     { return int64(binary.BigEndian.Uint64(b)) }
func (b storedBatch) next() int64     { return b.base() + int64(binary.BigEndian.Uint32(b[23:])) + 1 }
func (b storedBatch) producer() int64 { return int64(binary.BigEndian.Uint64(b[43:])) }
func (b storedBatch) inTxn() bool     { return b[22]&0x10 != 0 }
func (b storedBatch) marker() bool    { return b[22]&0x20 != 0 }
func (b storedBatch) commits() bool   { return b[69] == 1 }

type storedLog []storedBatch

// readStored returns the batches of each segment up to the first that is not intact.
func readStored(t *testing.T, dir string) (log storedLog) {
	for _, name := range glob(t, dir, "*.log") {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for len(data) > 61 {
			size := 12 + int(binary.BigEndian.Uint32(data[8:]))
			if size < 61 || size > len(data) || crc32.Checksum(data[21:size], crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(data[17:]) {
				break
			}
			log, data = append(log, data[:size]), data[size:]
		}
	}
	return log
}

func replicaDirs(t *testing.T, cluster, partition string) []string {
	return append(glob(t, cluster, "broker-?", "d?", partition), glob(t, cluster, "broker-?", partition)...)
}

func replicasOf(t *testing.T, cluster, partition string) (logs []storedLog) {
	for _, dir := range replicaDirs(t, cluster, partition) {
		logs = append(logs, readStored(t, dir))
	}
	return logs
}

func (l storedLog) end() int64 {
	if len(l) == 0 {
		return 0
	}
	return l[len(l)-1].next()
}

// committed says, for each transactional offset with a marker, whether it is committed.
func (l storedLog) committed() map[int64]bool {
	outcome, open := map[int64]bool{}, map[int64]storedLog{}
	for _, b := range l {
		if !b.marker() {
			if b.inTxn() {
				open[b.producer()] = append(open[b.producer()], b)
			}
			continue
		}
		for _, data := range open[b.producer()] {
			for offset := data.base(); offset < data.next(); offset++ {
				outcome[offset] = b.commits()
			}
		}
		delete(open, b.producer())
	}
	return outcome
}

// cutPower takes the end off a log in one of the ways that a power cut does, and forgets that it was flushed.
func cutPower(t *testing.T, random *rand.Rand, dir string) {
	logs := glob(t, dir, "*.log")
	at := len(logs) - 1 - random.IntN(min(len(logs), 3))
	data, err := os.ReadFile(logs[at])
	if err != nil {
		t.Fatal(err)
	}
	if len(data) == 0 {
		return
	}
	keep := len(data) - random.IntN(len(data)/2+1)
	switch random.IntN(3) {
	case 0:
		data = data[:keep]
	case 1:
		clear(data[keep:])
	case 2: // between two batches
		end := 0
		for end+12 < keep {
			end += 12 + int(binary.BigEndian.Uint32(data[end+8:]))
		}
		data = data[:min(end, len(data))]
	}
	write(t, logs[at], string(data))
	remove := random.IntN(2) == 0
	for _, later := range logs[at+1:] {
		if write(t, later, ""); remove {
			for _, name := range glob(t, later[:len(later)-len("log")]+"*") {
				if err := os.Remove(name); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	write(t, filepath.Join(dir, "..", "recovery-point-offset-checkpoint"), "0\n0\n")
}

// TestExtendRandomCuts cuts the recorded logs further. Afterwards all replicas are equal, have every batch that a
// disk had, and end each transaction as it really ended, unless the plan lists it as open.
func TestExtendRandomCuts(t *testing.T) {
	exhaustiveInParallel(t)
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			checkRandomCuts(t, fixture.Unpack(t, "recovery-power-loss/power"), seed, "ledger-0", "ledger-1", "__transaction_state-1", "audit-0", "orders-1")
		})
	}
}

func checkRandomCuts(t *testing.T, cluster string, seed uint64, partitions ...string) {
	random := rand.New(rand.NewPCG(seed, 1))
	truth, held := map[string]map[int64]bool{}, map[string]storedLog{}
	for _, name := range partitions {
		truth[name] = slices.MaxFunc(replicasOf(t, cluster, name), func(a, b storedLog) int { return int(a.end() - b.end()) }).committed()
		for _, dir := range replicaDirs(t, cluster, name) {
			cutPower(t, random, dir)
		}
		held[name] = slices.Concat(replicasOf(t, cluster, name)...)
	}
	var p *plan.Plan
	if seed%2 == 0 {
		p, _ = planAndApply(t, []string{cluster}, "--in-place")
	} else {
		var file string
		p, file = planOn(t, []string{collectWithTails(t, cluster)})
		applyPatches(t, file, cluster)
	}
	after := p.AfterCrash
	t.Logf("transactions %+v, stale ids %+v", after.Transactions, after.StaleIDs)
	if len(after.Unextended) > 0 || slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Confirm }) || len(p.Left) > 0 {
		t.Errorf("unextended %+v, unconfirmed %+v, left %+v", after.Unextended, p.Unconfirmed(), p.Left)
	}
	for _, name := range partitions {
		replicas := replicasOf(t, cluster, name)
		log := slices.MaxFunc(replicas, func(a, b storedLog) int { return int(a.end() - b.end()) })
		for i, other := range replicas {
			// Retention need not have removed the same segments.
			n := min(len(log), len(other))
			if !slices.EqualFunc(log[len(log)-n:], other[len(other)-n:], func(a, b storedBatch) bool { return bytes.Equal(a, b) }) {
				t.Errorf("%s: replica %d differs from the longest", name, i)
			}
		}
		for _, b := range held[name] {
			at, found := slices.BinarySearchFunc(log, b.base(), func(x storedBatch, base int64) int { return int(x.base() - base) })
			if b.base() >= log[0].base() && (!found || !bytes.Equal(log[at], b)) {
				t.Fatalf("%s: the batch at offset %d was on a disk and is gone", name, b.base())
			}
		}
		outcomes := log.committed()
		for _, b := range log {
			got, ended := outcomes[b.base()]
			want, known := truth[name][b.base()]
			listed := slices.ContainsFunc(after.Transactions, func(x plan.CrashTxn) bool {
				return fmt.Sprint(x.Topic, "-", x.Partition) == name && x.EndedBy != plan.ByPlan && x.ProducerID == b.producer() && x.First <= b.base()
			})
			if ended && known && got != want || !ended && b.inTxn() && !b.marker() && !listed {
				t.Errorf("%s: offset %d: ended %v, committed %v, really committed %v", name, b.base(), ended, got, want)
			}
		}
	}
}
