package cli

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"kafsck/internal/testing/logtest"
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
	run := func(command string) (records []struct{ Offset int64 }, read int) {
		before := bytesReadSoFar(t)
		out := runWith(t, []int{0}, append(strings.Fields(command), "--json", dir)...)
		return typedLines[struct{ Offset int64 }](t, out, "record"), bytesReadSoFar(t) - before
	}
	if _, read := run("dump"); read < len(log) {
		t.Fatalf("a full dump reads %d of %d bytes, so the count misses some", read, len(log))
	}
	for _, verb := range []string{"dump", "grep v", "export"} {
		records, read := run(verb + " --last 3")
		if len(records) != 3 || records[0].Offset != batches-3 || read > len(log)/10 {
			t.Errorf("%s: got %v from %d of %d bytes, want the last three from a tenth", verb, records, read, len(log))
		}
	}
}
