package endtoend

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/replica"
)

// The marker of ledger-1 is lost. That of ledger-0, which has lost nothing, shows the commit. Later transactions have
// displaced it from the first bundle.
func TestTailsFetchMarkersOfOtherPartitions(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	stage := fixture.Unpack(t, "drills/restarted")
	appendTransactions(t, stage+"/broker-5/d1/ledger-0/00000000000000000000.log", 3*replica.MinBundledTransactions)
	bundles := collectAll(t, stage, leastDetail["quick"]...)
	warns := func() bool {
		return strings.Contains(kafsck(t, "export", "--lost", bundles).err, "may lack the first records")
	}
	if !warns() {
		t.Error("an export without the marker has no warning")
	}
	visit(t, stage, bundles, ".tails")
	if warns() {
		t.Error("a complete export has a warning")
	}
	kafsck(t, "export", "--lost", "--topic", "ledger", bundles).want(t, 0, "2 earlier records of transactions")
	sameLines(t, "the export", exported(t, bundles), exported(t, stage))
}

// Only the copier's input has lost records. The first bundles do not list all transactions since then.
func TestTailsFetchTheTransactionsOfAPipelineThatLostInput(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	stage := fixture.Unpack(t, "lost-input/incident")
	bundles := collectAll(t, stage, leastDetail["quick"]...)
	visit(t, stage, bundles, ".tails")
	pipelines := func(inputs string) []line {
		file := t.TempDir() + "/lost.jsonl"
		kafsck(t, "export", "--lost", "--out", file, inputs)
		return result{out: string(must(os.ReadFile(file)))}.lines("pipeline")
	}
	want := pipelines(stage)
	if len(want) != 1 || !strings.Contains(want[0].text, `"undecided":false`) {
		t.Fatalf("the directories give %v", want)
	}
	sameLines(t, "the pipeline", pipelines(bundles), want)
}

// appendTransactions repeats the segment's last data batch and its marker for another producer, a second apart.
func appendTransactions(t *testing.T, path string, count int) {
	// The positions of the fields in a batch header.
	const (
		length          = 8
		leaderEpoch     = 12
		crc             = 17
		attributes      = 21
		lastOffsetDelta = 23
		firstTime       = 27
		maxTime         = 35
		producerID      = 43
		producerEpoch   = 51
		sequence        = 53
	)
	order := binary.BigEndian
	log := must(os.ReadFile(path))
	var data, marker []byte
	for rest := log; len(rest) > 0; rest = rest[len(marker):] {
		data = marker
		marker = slices.Clone(rest[:leaderEpoch+order.Uint32(rest[length:])])
	}
	order.PutUint32(data[sequence:], 0)
	offset := order.Uint64(marker) + 1
	ms := order.Uint64(marker[maxTime:])
	for i := range count {
		ms += 1000
		for bump, b := range [][]byte{data, marker} {
			order.PutUint64(b, offset)
			order.PutUint32(b[leaderEpoch:], 4)
			order.PutUint64(b[firstTime:], ms)
			order.PutUint64(b[maxTime:], ms)
			order.PutUint64(b[producerID:], 9000)
			order.PutUint16(b[producerEpoch:], uint16(i+bump))
			order.PutUint32(b[crc:], crc32.Checksum(b[attributes:], crc32.MakeTable(crc32.Castagnoli)))
			log = append(log, b...)
			offset += uint64(order.Uint32(b[lastOffsetDelta:])) + 1
		}
	}
	write(t, path, log)
}
