package logtest

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Harm damages the log directories below dir in a number of random places, as disks, crashes and people
// do: about two thirds in .log files, the rest in the files beside them. It returns a line for each.
// The cluster metadata and meta.properties are spared: no repair is offered for them.
func Harm(t testing.TB, random *rand.Rand, dir string, times int) (done []string) {
	t.Helper()
	var logs, beside []string
	err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.Name() == "__cluster_metadata-0":
			return fs.SkipDir
		case filepath.Ext(name) == ".log":
			logs = append(logs, name)
		case strings.HasSuffix(name, "index"), strings.HasSuffix(name, "-checkpoint"), strings.HasSuffix(name, ".snapshot"), d.Name() == ".kafka_cleanshutdown":
			beside = append(beside, name)
		}
		return nil
	})
	if err != nil || len(logs) == 0 || len(beside) == 0 {
		t.Fatalf("%s: nothing to damage (%v)", dir, err)
	}
	for range times {
		list, harm := logs, harmBytes
		switch random.IntN(3) {
		case 0:
			list = beside
		case 1:
			harm = harmBatches
		}
		name := list[random.IntN(len(list))]
		content, err := os.ReadFile(name)
		if os.IsNotExist(err) {
			continue
		}
		what := "deleted"
		switch {
		case err != nil:
		case len(content) == 0 || random.IntN(12) == 0:
			err = os.Remove(name)
		default:
			content, what = harm(random, content)
			err = os.WriteFile(name, content, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		done = append(done, strings.TrimPrefix(name, dir)+": "+what)
	}
	return done
}

// harmBytes damages a file that is not empty, knowing nothing of its format.
func harmBytes(random *rand.Rand, b []byte) ([]byte, string) {
	from := random.IntN(len(b))
	to := min(len(b), from+1+random.IntN(4096))
	switch random.IntN(7) {
	case 0:
		clear(b[from:to])
		return b, fmt.Sprintf("zeros in bytes %d to %d", from, to)
	case 1:
		for i := from; i < to; i++ {
			b[i] = byte(random.Uint32())
		}
		return b, fmt.Sprintf("noise in bytes %d to %d", from, to)
	case 2:
		return b[:from], fmt.Sprintf("cut at byte %d", from)
	case 4:
		source := random.IntN(len(b))
		copy(b[from:to], b[source:])
		return b, fmt.Sprintf("bytes from %d on written to %d to %d", source, from, to)
	case 3:
		return append(b, make([]byte, to-from)...), fmt.Sprintf("%d zeros appended", to-from)
	}
	bit := byte(1) << random.IntN(8)
	b[from] ^= bit
	return b, fmt.Sprintf("byte %d ^= %d", from, bit)
}

// harmBatches damages a .log along its batches, or in the bytes of one that no CRC covers.
func harmBatches(random *rand.Rand, b []byte) ([]byte, string) {
	const framing, uncovered = 12, 17 // offset and length; these, leader epoch and magic
	starts := []int{0}
	for at := 0; at+framing <= len(b); {
		size := framing + int(binary.BigEndian.Uint32(b[at+8:]))
		if at += size; size < uncovered || at > len(b) {
			break
		}
		starts = append(starts, at)
	}
	if len(starts) < 2 {
		return harmBytes(random, b)
	}
	i := random.IntN(len(starts) - 1)
	from, to := starts[i], starts[i+1]
	switch n := random.IntN(9); {
	case n == 3:
		clear(b[from:to])
		return b, fmt.Sprintf("the batch at byte %d zeroed", from)
	case n == 4:
		return b[:from], fmt.Sprintf("cut in front of the batch at byte %d", from)
	case n == 0:
		return slices.Concat(b[:to], b[from:]), fmt.Sprintf("the batch at byte %d twice", from)
	case n == 1:
		return slices.Concat(b[:from], b[to:]), fmt.Sprintf("the batch at byte %d taken out", from)
	case n == 2 && i+2 < len(starts):
		end := starts[i+2]
		return slices.Concat(b[:from], b[to:end], b[from:to], b[end:]), fmt.Sprintf("the batch at byte %d behind the next one", from)
	}
	at, bit := random.IntN(uncovered), byte(1)<<random.IntN(8)
	b[from+at] ^= bit
	return b, fmt.Sprintf("byte %d of the batch at byte %d ^= %d", at, from, bit)
}
