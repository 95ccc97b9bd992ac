package prestart

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/internal/logtest"
	"kafsck/internal/outfile"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

func second(n int) int64 { return logtest.T0 + int64(n)*1000 }

// batches returns 200 batches in two segments. The offset of each is the second in which it was written.
func batches(size int) (spec string) {
	for i := range 200 {
		if i%150 == 0 {
			spec += fmt.Sprintf("segment %d\n", i)
		}
		spec += fmt.Sprintf("batch size=%d ts=%d\n", size, second(i))
	}
	return spec
}

func busyLog(partition string) string { return "topic " + partition + "\n" + batches(10_000) }

// busyBroker returns two log directories. Broker 2 has shut down at second 150, and broker 1 was killed at second 200.
func busyBroker(t *testing.T) (dirs []string) {
	m := newMetadataLog()
	m.create("single", 1)
	m.create("__consumer_offsets", 1, 3)
	m.create("healthy", 1, 3)
	m.create("lacked", 1, 2, 3)
	m.create("fast", 1, 2)
	m.create("slow", 1, 2)
	m.nowMs = second(10)
	m.change("healthy", logtest.TagISR, 1)
	m.change("healthy", logtest.TagISR, 1, 3)
	m.nowMs = second(150)
	m.set(2, logtest.TagControlledShutdown, 1)
	m.change("lacked", logtest.TagISR, 1, 3)
	m.change("fast", logtest.TagISR, 1)
	m.change("slow", logtest.TagISR, 1)
	m.nowMs = second(199)
	spec := "broker 1 dir=d0\n" + topicLine("fast") + batches(20_000) + "broker 1 dir=d1\n" + topicLine("slow") + batches(2000) +
		topicLine("__consumer_offsets") + batches(1000) + topicLine("single") + batches(10_000) + topicLine("lacked") + batches(10_000) +
		topicLine("healthy") + batches(10_000) + "hw 170"
	top := t.TempDir()
	must(t, os.CopyFS(top, logtest.FS(t, spec)))
	dirs = []string{filepath.Join(top, "d0"), filepath.Join(top, "d1")}
	m.writeTo(t, dirs[0])
	return dirs
}

func TestOrderOfRisk(t *testing.T) {
	dirs := busyBroker(t)
	topics := []string{"fast", "slow", "__consumer_offsets", "healthy", "single", "lacked"}
	for _, c := range []struct {
		name      string
		room      int64
		from      []int64 // the first kept offset of each topic
		tolerance int64
	}{
		{"half of what was written alone", 610_000, []int64{175, 175, 175, 200, 200, 200}, 5},
		{"then what is above the high watermark", 1_480_000, []int64{145, 145, 145, 185, 200, 200}, 5},
		{"then the last two minutes", 4_350_000, []int64{120, 120, 120, 120, 120, 120}, 10},
		{"then what a replica lacks", 100_000_000, []int64{30, 0, 0, 79, 79, 30}, 0},
	} {
		opt := defaults
		opt.MaxBytes = new(2 * c.room)
		r := Run(t.Context(), dirs, opt)
		from := map[string]int64{}
		for p := range open(t, dirs...).AllPartitions() {
			from[p.Topic] = 200
			if len(p.Prestart) > 0 && len(p.Prestart[0].Segments) > 0 {
				from[p.Topic] = p.Prestart[0].Segments[0].BaseOffset
			}
		}
		for i, topic := range topics {
			if max(from[topic]-c.from[i], c.from[i]-from[topic]) > c.tolerance {
				t.Errorf("%s: %s should be kept from %d: %v", c.name, topic, c.from[i], from)
			}
		}
		for _, k := range r.Kept {
			keptSizes(t, filepath.Dir(k.File))
			c.room -= k.Bytes
			must(t, os.Remove(k.File))
		}
		if c.room < 0 || len(r.Errors) > 0 {
			t.Errorf("%s: %d bytes are left; %v", c.name, c.room, r.Errors)
		}
	}
}

func TestUncleanWinnerHasNotRejoined(t *testing.T) {
	m := newMetadataLog()
	m.create("t", 1, 2)
	m.nowMs = second(150)
	m.change("t", logtest.TagISR, 1)
	m.nowMs = second(199)
	m.elect("t", 2, 2)
	dir := disk(t, "clean\n"+topicLine("t")+batches(10))
	m.writeTo(t, dir)
	n := new(Result).inspect(t.Context(), []string{dir})
	if e := n.exposureOf(n.dirs[0], "t", 0); e.aloneMs != second(150) || !e.mayTruncate(n.dirs[0]) {
		t.Errorf("got %+v", e)
	}
}

func TestShortEndIsCompletedOnceThereIsRoom(t *testing.T) {
	dir := disk(t, busyLog("t-0"))
	short := defaults
	short.MaxBytes = new(int64(1 << 20))
	for i, c := range []struct {
		opt          Options
		files, notes int
	}{{short, 1, 1}, {short, 0, 1}, {defaults, 1, 0}, {defaults, 0, 0}} {
		r := run(t, dir, c.opt)
		if notes := open(t, dir).Notes; len(r.Kept) != c.files || len(notes) != c.notes {
			t.Errorf("run %d: %+v, with notes %v", i, r, notes)
		}
	}
}

func TestEarlierFilesCountExceptAgainstTheDefault(t *testing.T) {
	const gib = 1 << 30
	folders := []*folder{{fileSystem: 1, free: 196 * gib, earlier: []earlierFile{{size: 4 * gib}}}, {fileSystem: 2, free: 200 * gib}}
	byDefault := newRoom(folders, nil)
	got := [...]int64{byDefault.left(1, passes[0], false), byDefault.left(2, passes[0], false), byDefault.left(1, pass{risk: recent}, false),
		newRoom(folders, new(int64(8*gib))).left(2, passes[0], true)}
	if got != [...]int64{3 * gib, 5 * gib, gib, 2 * gib} {
		t.Errorf("got %v", got)
	}
}

var (
	inSync     = exposure{aloneMs: never, outOfSyncMs: never}
	unknown    = exposure{aloneMs: never, outOfSyncMs: never, unknown: true}
	aloneSince = exposure{aloneMs: second(20), aloneEpoch: 1, outOfSyncMs: second(20)}
)

// logsIn prepares the logs of a tree for one new file in a folder.
func logsIn(t *testing.T, tree rofs.FS, e exposure, out string) (logs []*logEnd) {
	c, err := logdir.DiscoverFS(tree, "case", logdir.Options{})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	d := listing{dir: new(logDir), folder: &folder{path: out, free: unlimited, blockSize: 512}}
	for p := range c.AllPartitions() {
		l := newLogEnd(p, e, 0)
		l.writtenMs = second(199)
		l.atRisk = true
		logs = append(logs, l)
	}
	o := new(node).newOutput(d, logs[0], newRoom([]*folder{d.folder}, nil), "")
	t.Cleanup(func() { o.finish(nil) })
	for _, l := range logs {
		l.out = o
	}
	return logs
}

func TestEndReachesBackFarEnough(t *testing.T) {
	for _, c := range []struct {
		name, spec string
		exposure   exposure
		first      int64
	}{
		{"two minutes", busyLog("t-0"), inSync, 79},
		{"everything above the high watermark", busyLog("t-0") + "hw 5", inSync, 5},
		{"across a wrong timestamp", busyLog("t-0") + "batch size=90000 ts=5 ; batch ts=" + fmt.Sprint(second(199)), inSync, 79},
		{"a minimum for many wrong timestamps", busyLog("t-0") + strings.Repeat("batch size=10000 ts=5\n", 60) + "batch ts=" + fmt.Sprint(second(199)), inSync, 156},
		{"everything if the metadata cannot tell", busyLog("t-0"), unknown, 0},
		{"across damage and a tail of zeros", busyLog("t-0") + "damage batch=40 field=length set=7 ; tail zeros=300000", inSync, 79},
	} {
		logs := logsIn(t, rofs.FromFS(logtest.FS(t, "broker 1\n"+c.spec)), c.exposure, t.TempDir())
		keepEnds(t.Context(), logs, time.Hour)
		if l := logs[0]; l.Segments[0].Base != c.first || l.Last.End < 200 || l.LeftOut != "" {
			t.Errorf("%s: kept offsets %d to %d; %s", c.name, l.Segments[0].Base, l.Last.End, l.LeftOut)
		}
	}
}

// The clones are imitated, so that the test runs on any file system.
func TestClonesAndTheDefaultLimit(t *testing.T) {
	for _, c := range []struct {
		name      string
		exposure  exposure
		byDefault int64
		clones    int // before they fail
		first     int64
		limit     bundle.SizeLimit
	}{
		{"it limits copies", inSync, 100, 0, 200, bundle.DefaultLimit},
		{"but not the first class", aloneSince, 100, 0, 20, bundle.DefaultLimit},
		{"nor clones", inSync, 100, 1000, 79, ""},
		{"except for as much as fits", unknown, 1 << 20, 1000, 79, bundle.DefaultLimit},
		{"a copy follows an error", unknown, 1 << 30, 2, 0, ""},
	} {
		dir := disk(t, busyLog("t-0"))
		tree, err := rofs.Dir(dir)
		must(t, err)
		logs := logsIn(t, tree, c.exposure, dir)
		l := logs[0]
		l.out.room.byDefault = c.byDefault
		l.out.clone = func(to *outfile.Resumable, source syscall.Conn, from, size, at int64) error {
			if (from|size|at)%512 != 0 {
				t.Errorf("%s: %d bytes from %d to %d are no whole blocks", c.name, size, from, at)
			}
			if c.clones--; c.clones < 0 {
				return errors.ErrUnsupported
			}
			_, err := io.Copy(io.NewOffsetWriter(to, at), io.NewSectionReader(source.(io.ReaderAt), from, size))
			return err
		}
		keepEnds(t.Context(), logs, time.Hour)
		new(Result).finishFiles(t.Context(), []*output{l.out}, logs)
		if first := 200 - int64(keptSizes(t, dir)["t-0"]/10_070); first != c.first || l.Limit != c.limit {
			t.Errorf("%s: kept from offset %d, with limit %q", c.name, first, l.Limit)
		}
	}
}

// cleanBroker has stopped cleanly at second 199, with all replicas in sync.
func cleanBroker(t *testing.T) string {
	m := newMetadataLog()
	m.create("single", 1)
	m.create("t", 1, 2)
	m.nowMs = second(199)
	dir := disk(t, "clean\n"+topicLine("single")+batches(10)+topicLine("t")+batches(10_000))
	m.writeTo(t, dir)
	return dir
}

func TestLastMinuteAfterACleanStop(t *testing.T) {
	dir := cleanBroker(t)
	run(t, dir, defaults)
	if sizes := keptSizes(t, dir); len(sizes) != 1 || sizes["t-0"]/10_070 != 61 {
		t.Errorf("kept %v bytes, want only the last 61 batches of t-0", sizes)
	}
	if r := run(t, dir, defaults); len(r.Kept) > 0 {
		t.Errorf("a second run kept %v, want nothing", r.Kept)
	}
	must(t, os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")))
	if r := run(t, dir, defaults); len(r.Kept) != 1 || r.Kept[0].Logs != 2 {
		t.Errorf("after a crash it kept %v, want more of both logs", r.Kept)
	}
}

func TestRoomOfHealthyRestarts(t *testing.T) {
	const gib = 1 << 30
	minute := pass{risk: lackedByReplica, lastMinute: true}
	r := newRoom([]*folder{{fileSystem: 1, free: 200 * gib}, {fileSystem: 2, free: 195 * gib, earlier: []earlierFile{{size: 5 * gib}}}}, new(int64(100*gib)))
	must(t, r.charge(minute, 56<<20, false))
	got := [...]int64{r.left(1, minute, false), r.left(1, minute, true), r.left(2, minute, true), r.left(2, passes[0], false)}
	if want := [...]int64{200 << 20, 5 * gib, 0, 5 * gib / 2}; got != want {
		t.Errorf("copies, clones, clones beside earlier files and an incident get %v bytes, want %v", got, want)
	}
}

// hangingFS does not open the first segment of a-0 until ctx ends.
type hangingFS struct {
	rofs.FS
	ctx context.Context
}

func (h hangingFS) Open(name string) (rofs.File, error) {
	if strings.HasSuffix(name, "a-0/"+logtest.LogName(0)) {
		<-h.ctx.Done()
		return nil, fs.ErrClosed
	}
	return h.FS.Open(name)
}

func TestHangingReadCostsOnlyItsLog(t *testing.T) {
	tree := hangingFS{rofs.FromFS(logtest.FS(t, "broker 1\n"+busyLog("a-0")+busyLog("b-0"))), t.Context()}
	logs := logsIn(t, tree, unknown, t.TempDir())
	ctx, deadline := context.WithCancel(t.Context())
	defer deadline()
	// The time runs out when the other log has gone on to its last pass.
	last := &passes[len(passes)-1]
	defer func(original func(*logEnd) bool) { last.concerns = original }(last.concerns)
	last.concerns = func(*logEnd) bool {
		deadline()
		return false
	}
	keepEnds(ctx, logs, time.Millisecond)
	if logs[0].LeftOut == "" || logs[1].Segments[0].Base != 79 {
		t.Errorf("got %+v and %+v", logs[0].LogEnd, logs[1].LogEnd)
	}
}

func TestQuickRunReadsOnlyWhatDiffers(t *testing.T) {
	whole := busyLog("t-0")
	forked, _, _ := strings.Cut(whole, fmt.Sprintf("batch size=10000 ts=%d", second(190)))
	kept := run(t, disk(t, whole+"hw 200"), defaults)
	for _, c := range []struct {
		name, after    string
		lost, maxBytes int64
		removed        int
	}{
		{"nothing", whole + "batch", 0, 11_000, 1},
		{"a fork", forked + "batch epoch=1", 10, 1_200_000, 0},
		{"a fork within one epoch", forked + "batch records=20", 10, 1_200_000, 0},
		{"a damaged batch", whole + "batch ; damage batch=9 field=crc flip=1 ; hw 201", 1, 3_000_000, 0},
	} {
		dir := disk(t, c.after)
		carry(t, kept, dir)
		var lost, read int64
		for p := range incident.Open(open(t, dir), incident.Options{Compare: true, Quick: true, Leaders: map[string]int32{"t-0": 1}}).Partitions(t.Context()) {
			for _, l := range p.Losses {
				if len(l.Copies) > 0 && l.Copies[0].State == replica.Prestart {
					lost += *l.DataRecords
				}
			}
			read += p.Copies[1].Log.BytesVerified
		}
		if removed := len(run(t, dir, defaults).Removed); lost != c.lost || read > c.maxBytes || removed != c.removed {
			t.Errorf("%s: %d lost records in %d bytes; %d files removed", c.name, lost, read, removed)
		}
	}
}
