package cli

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// bytesReadSoFar counts for the entire process, so a test that uses it must not be parallel.
func bytesReadSoFar(t *testing.T) (n int) {
	_, err := fmt.Sscanf(fileText(t, "/proc/self/io"), "rchar: %d", &n)
	must(t, err)
	return n
}

func TestLastReadsFromTheEnd(t *testing.T) {
	const batches = 4000
	var log, index []byte
	for offset := range int64(batches) {
		if offset > 0 {
			index = binary.BigEndian.AppendUint32(index, uint32(offset))
			index = binary.BigEndian.AppendUint32(index, uint32(len(log)))
		}
		log = append(log, logtest.Batch{BaseOffset: offset, Records: logtest.Values(strings.Repeat("v", 4096))}.Encode()...)
	}
	dir := logtest.Dir(t, "broker 1 ; clean ; topic t-0 ; segment 0 ; epochs 0:0") + "/broker-1"
	write(t, dir+"/t-0/"+firstSegment, string(log))
	write(t, dir+"/t-0/00000000000000000000.index", string(index))
	write(t, dir+"/t-0/00000000000000000000.timeindex", "") // export reads all of a log that lacks one of its files
	run := func(command, path string) (records []struct{ Offset int64 }, read int) {
		before := bytesReadSoFar(t)
		out := runWith(t, []int{0, 1}, append(strings.Fields(command), "--json", path)...)
		return typedLines[struct{ Offset int64 }](t, out, "record"), bytesReadSoFar(t) - before
	}
	if _, read := run("dump", dir); read < len(log) {
		t.Fatalf("a full dump reads %d of %d bytes, so the count misses some", read, len(log))
	}
	for _, verb := range []string{"dump", "grep v", "export"} {
		for _, path := range []string{dir, dir + "/t-0/" + firstSegment} {
			records, read := run(verb+" --last 3", path)
			if len(records) != 3 || records[0].Offset != batches-3 || read > len(log)/10 {
				t.Errorf("%s on %s: got %v from %d of %d bytes, want the last three from a tenth", verb, path, records, read, len(log))
			}
			if records, read = run(verb+" --last 3 --key absent", path); len(records) > 0 || read > len(log)*13/10 {
				t.Errorf("%s on %s: got %v from %d of %d bytes, want nothing from one reading", verb, path, records, read, len(log))
			}
		}
	}
}

func TestNamedPartitionIsReadWithoutItsNeighbours(t *testing.T) {
	const neighbours, checkpointBytes = 300, 4096
	disk := fixture.Unpack(t, "one-broker/single")
	for _, dir := range glob(t, disk, "__transaction_state-*") { // After this crash, txns would need all logs to find blocked producers.
		must(t, os.RemoveAll(dir))
	}
	reading := func(verb string) int {
		before := bytesReadSoFar(t)
		runWith(t, anyVerdict, verb, disk+"/orders-0")
		return bytesReadSoFar(t) - before
	}
	alone := map[string]int{}
	for _, verb := range []string{"verdict", "check", "export", "ls", "txns", "epochs"} {
		alone[verb] = reading(verb)
	}
	for i := range neighbours {
		write(t, fmt.Sprint(disk, "/other-", i, "/leader-epoch-checkpoint"), strings.Repeat("0", checkpointBytes))
		write(t, fmt.Sprint(disk, "/other-", i, "/", firstSegment), "")
		write(t, fmt.Sprint(disk, "/documents/", i, ".pdf"), strings.Repeat("x", checkpointBytes))
	}
	for verb, read := range alone {
		if more := reading(verb) - read; more > neighbours*checkpointBytes/10 {
			t.Errorf("%s reads %d more bytes beside the other partitions and files", verb, more)
		}
	}
}
