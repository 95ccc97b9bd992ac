package diff_test

import (
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/diff"
	"kafsck/internal/budget"
	"kafsck/internal/logtest"
)

// cleanedPair makes two replicas that were cleaned up to different offsets. lost are the latest
// values that only the other one has.
func cleanedPair(t *testing.T) (logs [2]diff.LogContent, lost [2][]int64) {
	random := rand.New(rand.NewPCG(1, 2))
	keys, latest := make([]int, 300_000), map[int]int{}
	for offset := range keys {
		keys[offset] = random.IntN(len(keys) / 3)
		latest[keys[offset]] = offset
	}
	for side, cleanedTo := range []int{40_000, 240_000} {
		var batches [][]byte
		for base := 0; base < len(keys); base += 50 {
			b := logtest.Batch{BaseOffset: int64(base), LastDelta: 49}
			for i, key := range keys[base : base+50] {
				switch offset := base + i; {
				case latest[key] == offset && offset%997 == side:
					lost[side] = append(lost[side], int64(offset))
				case latest[key] == offset || offset >= cleanedTo:
					b.Deltas = append(b.Deltas, int32(i))
					b.Records = append(b.Records, logtest.Record{Key: []byte(strconv.Itoa(key)), Value: []byte("v")})
				}
			}
			batches = append(batches, b.Encode())
		}
		logs[side] = content(t, 0, batches...)
	}
	return logs, lost
}

func TestCompactedUnderAnyBudget(t *testing.T) {
	defer budget.Set(budget.Set(budget.Limits{}))
	logs, lost := cleanedPair(t)
	opt := diff.Options{Ruler: -1, Compacted: true, All: true}
	want, err := diff.Pair(logs[1], logs[0], opt)
	if err != nil {
		t.Fatal(err)
	}
	// One table; buckets on disk; buckets that are split again.
	for _, memory := range []int64{budget.DefaultMemory, 1 << 20, 64 << 10} {
		budget.Set(budget.Limits{Memory: memory, Jobs: 1, TmpDir: t.TempDir()})
		var shared diff.Shared
		c := []diff.Content{shared.Content(logs[0].Log), shared.Content(logs[1].Log)}
		for side := range c {
			gone, err := diff.Missing(c[side], c[1-side], 0, true)
			if err != nil || len(gone) == 0 || !slices.EqualFunc(gone, lost[side], func(g diff.Gone, at int64) bool {
				return g == diff.Gone{From: at, To: at + 1, Reason: diff.Latest}
			}) {
				t.Errorf("memory %d: side %d lacks %v (%v), want %v", memory, side, gone, err, lost[side])
			}
		}
		if got, err := diff.Pair(c[1], c[0], opt); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("memory %d: shared comparison gives %v (%v), want %v", memory, got, err, want)
		}
	}

	budget.Set(budget.Limits{Memory: 1 << 20, Jobs: 1, TmpDir: filepath.Join(t.TempDir(), "absent")})
	if _, err := diff.Pair(logs[0], logs[1], opt); err == nil || !strings.Contains(err.Error(), "--tmp-dir") {
		t.Errorf("without a temporary directory: %v", err)
	}
}

// The record that supersedes a misplaced one stands before it in the file.
func TestCompactedWithSwappedBatches(t *testing.T) {
	var b [][]byte
	for offset, key := range "abccde" {
		b = append(b, logtest.Batch{BaseOffset: int64(offset), Records: []logtest.Record{{Key: []byte{byte(key)}, Value: []byte{byte(offset)}}}}.Encode())
	}
	gone, err := diff.Missing(content(t, 0, b[0], b[1], b[3], b[2], b[4], b[5]), content(t, 0, b...), 0, true)
	if len(gone) > 0 || err != nil {
		t.Errorf("missing %v, %v", gone, err)
	}
}

func TestAbortedRecordReplacesNoValue(t *testing.T) {
	write := func(offset int64, key string, producer *logtest.Producer) []byte {
		records := []logtest.Record{{Key: []byte(key), Value: []byte("v")}}
		return logtest.Batch{BaseOffset: offset, Records: records, Producer: producer, Transactional: producer != nil}.Encode()
	}
	batches := [][]byte{
		write(0, "a", nil),
		write(1, "lost", nil),
		write(2, "b", nil),
		write(3, "lost", &logtest.Producer{ID: 7}),
		logtest.Marker{Offset: 4, ProducerID: 7}.Batch().Encode(),
		write(5, "c", &logtest.Producer{ID: 8}),
	}
	holder := content(t, 0, batches...)
	log := content(t, 0, slices.Concat(batches[:1], batches[2:])...)
	want := []diff.Gone{{From: 1, To: 2, Reason: diff.Latest}}
	for below := int64(2); below <= 6; below++ {
		got, err := diff.MissingWith(log, holder, 0, diff.Options{CompactedBelow: below})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("compacted below %d: missing %v (%v), want %v", below, got, err, want)
		}
	}
}

func TestOnlyTheLastTombstoneOfAKeyIsMissing(t *testing.T) {
	write := func(offset int64, key string, value []byte) []byte {
		return logtest.Batch{BaseOffset: offset, Records: []logtest.Record{{Key: []byte(key), Value: value}}}.Encode()
	}
	value := write(0, "a", []byte("v"))
	last := slices.Concat(write(3, "b", []byte("v")), write(4, "c", []byte("v")))
	holder := content(t, 0, value, write(1, "a", nil), write(2, "a", nil), last)
	got, err := diff.MissingWith(content(t, 0, value, last), holder, 0, diff.Options{Compacted: true})
	if want := []diff.Gone{{From: 2, To: 3, Reason: diff.Latest, HasOlderValue: true}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("missing %v (%v), want %v", got, err, want)
	}
}

func TestAValueWithoutItsMarkerIsMissingUnlessItWasAborted(t *testing.T) {
	producer := &logtest.Producer{ID: 7}
	write := func(offset int64, key string, producer *logtest.Producer) []byte {
		records := []logtest.Record{{Key: []byte(key), Value: []byte("v")}}
		return logtest.Batch{BaseOffset: offset, Records: records, Producer: producer, Transactional: producer != nil}.Encode()
	}
	marker := func(isCommit bool) []byte {
		return logtest.Marker{Offset: 5, Epoch: 1, ProducerID: 7, Commit: isCommit}.Batch().Encode()
	}
	first, second := write(0, "a", nil), write(2, "c", producer)
	later := slices.Concat(write(3, "d", nil), write(4, "e", nil))
	emptied := logtest.Batch{BaseOffset: 2, Producer: producer, Transactional: true}.Encode()
	holder := content(t, 0, first, write(1, "b", producer), second, later, write(5, "f", nil), write(6, "g", nil))
	for name, c := range map[string]struct {
		log       [][]byte
		isMissing bool
	}{
		"the transaction is still open":       {[][]byte{second, later}, true},
		"it was committed":                    {[][]byte{emptied, later, marker(true)}, true},
		"it was aborted after a fork":         {[][]byte{emptied, later, marker(false)}, false},
		"it was emptied, and lost its marker": {[][]byte{emptied, later}, false},
	} {
		got, err := diff.MissingWith(content(t, 0, first, slices.Concat(c.log...)), holder, 0, diff.Options{Compacted: true})
		if isMissing := slices.ContainsFunc(got, func(g diff.Gone) bool { return g.From == 1 }); err != nil || isMissing != c.isMissing {
			t.Errorf("%s: missing %v (%v)", name, got, err)
		}
	}
}
