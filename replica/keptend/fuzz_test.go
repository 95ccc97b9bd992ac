package keptend

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"testing"

	"kafsck/format/bundle"
	"kafsck/internal/fixture"
	"kafsck/logdir"
)

const recordedName = "prestart-1-uqin6wxs.kafsck"

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// addSeeds adds a released file of version 4, and the same records in version 5: whole, without an index, and cut
// short.
func addSeeds(f *testing.F, version4 []byte) {
	const lostList = `{"unclean-demo-0":{"from":100,"to":200,"committed":true}}`
	f.Add(version4, "", "")
	f.Add(version4, "", lostList)

	ends := bundle.ReadPrestartIndex(io.NewSectionReader(bytes.NewReader(version4), 0, int64(len(version4))))
	if ends == nil {
		f.Fatal("the recorded file has no index")
	}
	log := ends.Logs[0]
	piece := log.Segments[0]
	var batches []byte
	for _, x := range piece.Extents {
		batches = append(batches, version4[x.At:x.At+x.Size]...)
	}
	piece.Pieces = nil
	body := bundle.PrestartHeader("", 0)
	body = append(body, bundle.NewLabel(*ends, *log, piece).At(int64(len(body)))...)
	piece.Extents = []bundle.Extent{{At: int64(len(body)), Size: piece.Size}}
	body = append(body, batches...)
	log.Segments = []bundle.EndSegment{piece}
	index, err := json.Marshal(ends)
	must(f, err)
	f.Add(body, string(index), "")
	f.Add(body, "", lostList)
	f.Add(body[:len(body)-100], "", "")

	// Random bytes seldom make an extreme number.
	for _, at := range regexp.MustCompile(`:\d+`).FindAllIndex(index, -1) {
		for _, number := range []int64{math.MinInt64, -1, 0, math.MaxInt32, math.MaxInt64} {
			f.Add(body, fmt.Sprintf("%s:%d%s", index[:at[0]], number, index[at[1]:]), "")
		}
	}
}

// FuzzPrestartFile reads a file of kafsck prestart and its list of losses beside the log that has truncated it. An index
// that is JSON is appended with a right CRC, which the fuzzer could not find.
func FuzzPrestartFile(f *testing.F) {
	dir := fixture.Unpack(f, "release-999952d0/prestart/broker-1")
	path := filepath.Join(dir, recordedName)
	recorded, err := os.ReadFile(path)
	must(f, err)
	must(f, os.Remove(path)) // it may be read-only
	addSeeds(f, recorded)
	f.Fuzz(func(t *testing.T, file []byte, index, lostList string) {
		var ends bundle.Ends
		if json.Unmarshal([]byte(index), &ends) == nil {
			file = slices.Concat(file, bundle.PrestartIndex(&ends, int64(len(file))))
		}
		must(t, os.WriteFile(path, file, 0o600))
		must(t, os.WriteFile(filepath.Join(dir, bundle.LostListName(recordedName)), []byte(lostList), 0o600))

		before := allocatedBytes()
		checkDirectory(t, dir, int64(len(file)))
		const buffers = 32 << 20
		const perByte = 8 << 10 // deflate expands a thousandfold
		if used := allocatedBytes() - before; used > uint64(buffers+perByte*(len(file)+len(index)+len(lostList))) {
			t.Errorf("a file of %d bytes took %d bytes of memory", len(file), used)
		}
	})
}

func allocatedBytes() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.TotalAlloc
}

func checkDirectory(t *testing.T, dir string, fileSize int64) {
	opener := new(logdir.Opener)
	defer opener.Close()
	c, err := logdir.Discover([]string{dir}, logdir.Options{Opener: opener})
	must(t, err)
	defer c.Close()
	files := c.LogDirs()[0].PrestartFiles
	if len(files) == 0 && len(c.Errors) == 0 {
		t.Fatal("the file is neither read nor reported")
	}
	for _, file := range files {
		var kept int64
		for _, l := range file.Logs {
			kept += l.Bytes()
			if l.End != nil {
				checkEnd(t, file.Ends, l)
			}
		}
		if kept < 0 || kept > fileSize {
			t.Errorf("a file of %d bytes has kept %d", fileSize, kept)
		}
	}
}

// checkEnd compares the answers of the searches with a reading of every batch.
func checkEnd(t *testing.T, ends *bundle.Ends, l *logdir.PrestartLog) {
	for _, s := range l.End.Segments {
		if data, err := s.Log.ReadAll(bundle.MaxMember); err != nil || int64(len(data)) != s.Log.Size {
			t.Fatalf("%s has %d of %d bytes: %v", s.Log.Path, len(data), s.Log.Size, err)
		}
	}
	own := allBatches(t, SegmentsOf(l.Dir))
	gone := slices.DeleteFunc(allBatches(t, l.End.Segments), func(kept Batch) bool {
		isInLog := slices.ContainsFunc(own, func(b Batch) bool { return b.LastBatch == kept.LastBatch })
		return isInLog || kept.End <= 0 // below the log start
	})
	now := Compare(t.Context(), l)
	if now != nil && now.Fork != nil && !slices.ContainsFunc(gone, func(b Batch) bool { return b.Base == *now.Fork }) {
		t.Errorf("the fork is at %d, but the log lacks %+v", *now.Fork, gone)
	}
	d, err := Scan(t.Context(), l)
	must(t, err)
	if d.Missing == nil && len(gone) > 0 {
		t.Errorf("the log is said to have every batch, but lacks %+v", gone)
	}
	// A file is removed on this answer, after Scan has confirmed it.
	isNeedless := History{}.Judge(ends, l.LogEnd, now) == Needless
	if isNeedless && len(gone) > 0 && !now.SameLast && !l.Shrunk {
		t.Errorf("the end is needless, but the log lacks %+v", gone)
	}
}

func allBatches(t *testing.T, log Segments) (all []Batch) {
	for i := range log {
		must(t, log.Each(t.Context(), Place{Segment: i}, log.Size(i), func(b Batch) bool {
			all = append(all, b)
			return true
		}))
	}
	return all
}
