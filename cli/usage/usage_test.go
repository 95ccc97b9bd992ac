package usage

import (
	"fmt"
	"math"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/broker"
	"kafsck/logdir"
	"kafsck/replica/stored"
	"kafsck/verdict/runbook"
)

func TestWarningOfMemoryMaps(t *testing.T) {
	for indexes, want := range map[int]bool{40_000: false, 53_000: true} {
		r := &Report{Nodes: []*Node{{Indexes: indexes}}}
		printed := slices.ContainsFunc(r.Text(View{}), func(line string) bool { return strings.HasSuffix(line, " sysctl -w vm.max_map_count=1048576") })
		if r.NeedsAttention() != want || printed != want {
			t.Errorf("%d indexes: attention %t, command %t; want %t", indexes, r.NeedsAttention(), printed, want)
		}
	}
}

// A broker that has been down for a week has only expired segments, but would fetch as much again.
func TestAFullDiskGetsALimitEvenIfItsRecordsHaveExpired(t *testing.T) {
	const segments, size, stoppedMs = 20, 1 << 20, 20_000 * dayMs
	dir := &logdir.LogDir{Space: &logdir.Space{Size: segments * size}}
	disk := &Disk{Node: &Node{RanUntilMs: stoppedMs}, Dir: dir, Sizes: Sizes{Records: segments * size}}
	x := &Replica{Dir: &logdir.Partition{LogDir: dir}, Disk: disk, Topic: &Topic{Name: "bulk"}, Sizes: disk.Sizes, settings: &settings{}, log: &stored.Log{}}
	x.settings.LogConfig = broker.LogConfig{Delete: true, RetentionMs: 7 * dayMs, RetentionBytes: -1}
	x.log.LogEnd, x.log.HighWatermark, x.Topic.Replicas = segments, segments, []*Replica{x}
	for i := range int64(segments) {
		x.log.Segments = append(x.log.Segments, broker.StoredSegment{Base: i, Size: size, MaxTimestamp: stoppedMs, ModifiedMs: stoppedMs})
	}
	// The broker's other log directory is on the same file system, so it needs no room of its own.
	empty := &Disk{Node: disk.Node, Dir: &logdir.LogDir{Space: dir.Space}}
	r := &Report{Disks: []*Disk{empty, disk}, Replicas: []*Replica{x}, Topics: []*Topic{x.Topic}}
	r.AtMs, r.Again = stoppedMs+8*dayMs, func(string, ...string) string { return "" }
	for _, d := range r.Disks {
		var room runbook.Room
		if r.makeRoom(d, &room); len(room.Limits) != 1 || room.Short || 2*(room.Limits[0].Bytes+size) > segments*size {
			t.Errorf("%+v", room)
		}
	}
}

func TestShellWordsStayText(t *testing.T) {
	for _, word := range []string{"/plain", "/it's $(echo) `a` *", "/new\nline \x1b[2J %s \\n \xff'"} {
		out, err := exec.Command("sh", "-c", "printf %s "+shellWord(word)).Output()
		if err != nil || string(out) != word || strings.ContainsAny(shellWord(word), "\n\x1b") {
			t.Errorf("%q became %q through %s: %v", word, out, shellWord(word), err)
		}
	}
}

func TestCompactorSamplesManyKeys(t *testing.T) {
	const keys, size = 40_000, 100
	c := &compactor{limit: 4000, latest: map[uint64]float32{}}
	for i := range keys * 3 / 2 {
		c.records = c.records[:0]
		c.note(&batch.Record{Key: fmt.Append(nil, "key-", i%keys), Value: []byte{}, Len: 1}, false)
		c.count(size)
	}
	if want := float64(keys / 2 * size); math.Abs(c.freed/want-1) > 0.1 || len(c.latest) > c.limit {
		t.Errorf("%.0f bytes with %d keys in memory, want about %.0f", c.freed, len(c.latest), want)
	}
}

// TestMisdatedSegmentsGoOnlyIfProvablyOld guards the one remedy that deletes records by offset.
func TestMisdatedSegmentsGoOnlyIfProvablyOld(t *testing.T) {
	const now, old, future, seconds = 20_000 * dayMs, 19_000 * dayMs, 30_000 * dayMs, 1_700_000_000
	for _, tc := range []struct {
		name             string
		stamps, modified []int64
		want             int64
	}{
		{"a later segment has expired", []int64{future, old, now}, []int64{now, now, now}, 2},
		{"its file is old", []int64{future, future, future}, []int64{old, now, now}, 1},
		{"nothing shows its age", []int64{future, now, old}, []int64{now, now, now}, 0},
		{"a date of 1970 proves nothing", []int64{future, seconds, now}, []int64{now, now, now}, 0},
		{"the active segment stays", []int64{future, old}, []int64{old, old}, 1},
	} {
		x := &Replica{settings: &settings{}}
		x.settings.LogConfig = broker.LogConfig{Delete: true, RetentionMs: 7 * dayMs, RetentionBytes: -1}
		x.Rest = broker.StoredLog{LogEnd: 9, HighWatermark: 9}
		for i, ms := range tc.stamps {
			x.Rest.Segments = append(x.Rest.Segments, broker.StoredSegment{Base: int64(i), Size: 1, MaxTimestamp: ms, ModifiedMs: tc.modified[i]})
		}
		if got := expiredTo(x, now); got != tc.want {
			t.Errorf("%s: offset %d, want %d", tc.name, got, tc.want)
		}
	}
}
