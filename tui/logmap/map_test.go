package logmap

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/replica/visibility"
	"kafsck/tui/ui"
)

// testLog describes a log whose batches have one record each.
type testLog struct {
	batches, valueBytes int
	// change adjusts a batch, which has the offset i and is i seconds after the first.
	change func(i int, b *logtest.Batch)
	// spoil changes the bytes of a batch.
	spoil      func(i int, b []byte) []byte
	rollEvery  int
	hasNoIndex bool
	files      map[string]string
}

// opened is a log with the count of the bytes that have been read of it.
type opened struct {
	source replica.Source
	read   int64
}

func (l testLog) tree() fstest.MapFS {
	tree := fstest.MapFS{"meta.properties": {Data: []byte("version=0\nbroker.id=1\n")}}
	for name, content := range l.files {
		tree[name] = &fstest.MapFile{Data: []byte(content)}
	}
	var log, index *fstest.MapFile
	var base int64
	roll := func(offset int64) {
		log, index, base = new(fstest.MapFile), new(fstest.MapFile), offset
		tree["t-0/"+logtest.LogName(base)] = log
		if !l.hasNoIndex {
			tree[fmt.Sprintf("t-0/%020d.index", base)] = index
		}
	}
	roll(0)
	for i := range l.batches {
		b := logtest.Batch{BaseOffset: int64(i), Records: []logtest.Record{{Timestamp: logtest.T0 + int64(i)*1000, Value: make([]byte, l.valueBytes)}}}
		if l.change != nil {
			l.change(i, &b)
		}
		if l.rollEvery > 0 && i > 0 && i%l.rollEvery == 0 {
			roll(b.BaseOffset)
		}
		if len(log.Data) > 4096*(len(index.Data)/8+1) {
			index.Data = binary.BigEndian.AppendUint32(index.Data, uint32(b.BaseOffset-base))
			index.Data = binary.BigEndian.AppendUint32(index.Data, uint32(len(log.Data)))
		}
		encoded := b.Encode()
		if l.spoil != nil {
			encoded = l.spoil(i, encoded)
		}
		log.Data = append(log.Data, encoded...)
	}
	index.Data = append(index.Data, make([]byte, 1<<20)...) // as a running broker preallocates it
	return tree
}

func (l testLog) open(t *testing.T) *opened {
	o := new(opened)
	counted := rofstest.Fault(rofs.FromFS(l.tree()), func(op, _ string, _, length int64) error {
		if op == "read" {
			o.read += length
		}
		return nil
	})
	c, err := logdir.DiscoverFS(counted, "broker-1", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	views, err := replica.View(c.LogDirs()[0].Partitions[0])
	if err != nil {
		t.Fatal(err)
	}
	o.source = views[0]
	o.read = 0
	return o
}

func (o *opened) mapped(t *testing.T, isAnalysed bool, losses ...LostRange) *Map {
	survey := NewSurvey(o.source.Segments)
	survey.Explore(t.Context(), nil)
	e := Evidence{Dir: o.source.Partition, State: replica.Live, Losses: losses}
	if isAnalysed {
		var err error
		if e.Analysed, err = replica.Read(t.Context(), o.source, replica.Options{NoReadAhead: true, Transactions: true}); err != nil {
			t.Fatal(err)
		}
	}
	e.FindLimits(visibility.Served{})
	return New(survey, e)
}

var styles = regexp.MustCompile("\x1b\\[[0-9;]*m")

// drawn returns the lines of a map with 50 columns, without their styles.
func drawn(m *Map, cursor *Cursor) string {
	theme, _ := ui.ThemeNamed("plain")
	return styles.ReplaceAllString(strings.Join(m.Draw(78, cursor, theme).Lines, "\n"), "")
}

func textsOf(m *Map) (texts []string) {
	for _, e := range m.Events {
		texts = append(texts, e.Text)
	}
	return texts
}

func from(first int, change func(*logtest.Batch)) func(int, *logtest.Batch) {
	return func(i int, b *logtest.Batch) {
		if i >= first {
			change(b)
		}
	}
}

func flipIn(batches ...int) func(int, []byte) []byte {
	return func(i int, b []byte) []byte {
		if slices.Contains(batches, i) {
			b[len(b)-2] ^= 1
		}
		return b
	}
}

const watermarks = "replication-offset-checkpoint"

func TestPictures(t *testing.T) {
	pause := from(1000, func(b *logtest.Batch) { b.Records[0].Timestamp += 2000 * 1000 })
	secondEpoch := from(1000, func(b *logtest.Batch) { b.Epoch = 7 })
	for name, c := range map[string]struct {
		log        testLog
		isAnalysed bool
		losses     []LostRange
		want       string // a regular expression for the lines
		events     []string
	}{
		"a small log is read in full": {
			log:    testLog{batches: 101, files: map[string]string{watermarks: "0\n1\nt 0 51\n"}},
			want:   `^\w+ \d\d \S+ [▃-█]{50} \S+\nbytes by time +─{25}\^{25} all checked$`,
			events: []string{"the checkpointed high watermark is 51"},
		},
		"a large log is only sampled": {
			log:    testLog{batches: 2001, valueBytes: 500, change: secondEpoch, spoil: flipIn(500), files: map[string]string{"t-0/leader-epoch-checkpoint": "0\n2\n0 0\n7 1000\n"}},
			want:   ` [▇█]{50} .*\nbytes by time +├0\?{22}┼7\?{24} 0% checked$`,
			events: []string{"leader epoch 7 begins at offset 1000, according to the checkpoint"},
		},
		"the analysis finds its damage": {
			log: testLog{batches: 2001, valueBytes: 500, change: secondEpoch, spoil: flipIn(500)}, isAnalysed: true,
			want:   `├0─{10}D─{11}┼7─{24} all checked$`,
			events: []string{"damaged batch at offset 500: …0.log, position 285000 (570 B)", "leader epoch 7 begins at offset 1000"},
		},
		"a pause is blank": {
			log:  testLog{batches: 2000, valueBytes: 500, change: pause},
			want: ` [▁-█]{13} {24}[▁-█]{13} `,
		},
		"a pause between segments is blank": {
			log:  testLog{batches: 2000, valueBytes: 500, change: pause, rollEvery: 4},
			want: ` [▁-█]{13} {24}[▁-█]{13} `,
		},
		"without an index, the volume is not known": {
			log:  testLog{batches: 2000, valueBytes: 500, hasNoIndex: true},
			want: `^by offset 0 +[▁-█]{1,3}░{47,49} \?\nend not read +\?{50} 0% checked$`,
		},
		"the analysis replaces the index": {
			log: testLog{batches: 2000, valueBytes: 500, change: pause, hasNoIndex: true}, isAnalysed: true,
			want: ` [▁-█]{13}[ ▁]{24}[▁-█]{13} .*\nbytes by time`,
		},
		"a gap": {
			log: testLog{batches: 101, change: from(50, func(b *logtest.Batch) {
				b.BaseOffset += 100
				b.Records[0].Timestamp += 100 * 1000
			})},
			want:   `─{12}┄{26}─{12} all checked$`,
			events: []string{"gap: no batch has offsets 50–149"},
		},
		"lost records that this log has": {
			log: testLog{batches: 101}, losses: []LostRange{{From: 80, To: 90, IsHeld: true}, {From: 90, To: 101, IsHeld: true}},
			want:   `─{40}×{10} all checked$`,
			events: []string{"the leader lacks offsets 80–100, which this log has"},
		},
		"lost records that another log has": {
			log: testLog{batches: 101}, losses: []LostRange{{From: 80, To: 120, Holders: []string{"3"}}},
			want:   `─{40}×─{9} all checked$`,
			events: []string{"the leader lacks offsets 80–119, which broker 3 has"},
		},
		"events in one column keep their order": {
			log:    testLog{batches: 101, change: from(100, func(b *logtest.Batch) { b.Epoch = 1 }), files: map[string]string{watermarks: "0\n1\nt 0 500\n"}},
			losses: []LostRange{{From: 100, To: -1}},
			want:   `─{46}┼1×\^ all checked$`,
			events: []string{"leader epoch 1 begins at offset 100", "the leader may lack records from offset 100 on", "the checkpointed high watermark is 500, which is beyond the end of this log"},
		},
		"a torn end": {
			log:    testLog{batches: 101, spoil: func(i int, b []byte) []byte { return b[:len(b)-i/100] }},
			want:   `─{49}! all checked$`,
			events: []string{"torn batch after offset 99: …0.log, position 6800 (67 B)"},
		},
		"zeros that begin inside a batch are no writes": {
			log: testLog{batches: 150, spoil: func(i int, b []byte) []byte {
				if i >= 100 {
					clear(b[min(max(101-i, 0)*64, len(b)):])
				}
				return b
			}},
			isAnalysed: true,
			want:       ` [▃-█]{50} `,
			events:     []string{"damaged batch at offset 100: …0.log, position 6800 (68 B)", "zeros: …0.log, position 6868 (3.3 KiB)"},
		},
		"segments":          {log: testLog{batches: 101, rollEvery: 40}, want: `time +─{20}┬─{19}┬─{9} `},
		"too many segments": {log: testLog{batches: 101, rollEvery: 2}, want: `time +─{50} `},
		"timestamps out of order": {
			log:  testLog{batches: 2000, valueBytes: 500, change: from(1000, func(b *logtest.Batch) { b.Records[0].Timestamp -= 500 * 1000 })},
			want: `^by offset 0 +[▇█]{50} 1999\ntimes unordered `,
		},
		"clocks that differ a little": {
			log:  testLog{batches: 2000, change: func(i int, b *logtest.Batch) { b.Records[0].Timestamp += int64(i%3) * 5000 }},
			want: `bytes by time`,
		},
		"no timestamps": {
			log:  testLog{batches: 100, change: from(0, func(b *logtest.Batch) { b.Records[0].Timestamp = -1 })},
			want: `^by offset 0 .* 99\nno timestamps `,
		},
		"some timestamps": {
			log:  testLog{batches: 100, change: from(50, func(b *logtest.Batch) { b.Records[0].Timestamp = -1 })},
			want: `^by offset 0 .* 99\ntimes missing `,
		},
		"a wrong base offset does not stretch the axis": {
			log: testLog{batches: 101, spoil: func(i int, b []byte) []byte {
				if i == 50 {
					b[2] = 1
				}
				return b
			}},
			isAnalysed: true,
			want:       ` [▃-█]{50} .*\nbytes by time +├0─{22}DD─{24} `,
			events:     []string{"batch with a wrong base offset at offset 50: …0.log, position 3400 (68 B)"},
		},
		"deleted records": {
			log:    testLog{batches: 101, files: map[string]string{"log-start-offset-checkpoint": "0\n1\nt 0 41\n"}},
			want:   `time +d{20}\[─{29} `,
			events: []string{"the log start is 41; the records before it are deleted"},
		},
		"most records in two bursts": {
			log: testLog{batches: 100, change: from(50, func(b *logtest.Batch) { b.Records[0].Timestamp += 3600 * 1000 })}, losses: []LostRange{{From: 50, To: 100, IsHeld: true}},
			want:   `^by offset 0 .* 99\ntimes in bursts ─{25}×{25} `,
			events: []string{"the leader lacks offsets 50–99, which this log has"},
		},
		"no sign hides the number of an epoch": {
			log: testLog{batches: 101, change: from(51, func(b *logtest.Batch) { b.Epoch = 123 }), spoil: flipIn(52), rollEvery: 51}, isAnalysed: true,
			losses: []LostRange{{From: 51, To: -1}},
			want:   `─┼123×D─`,
			events: []string{"leader epoch 123 begins at offset 51", "the leader may lack records from offset 51 on", "damaged batch at offset 52: …51.log, position 68 (68 B)"},
		},
		"an empty log": {want: `^The log is empty at offset 0\.$`},
	} {
		m := c.log.open(t).mapped(t, c.isAnalysed, c.losses...)
		if picture := drawn(m, nil); !regexp.MustCompile(c.want).MatchString(picture) {
			t.Errorf("%s: the map does not match %s:\n%s", name, c.want, picture)
		}
		if got := textsOf(m); !slices.Equal(got, c.events) {
			t.Errorf("%s: the events are %q, want %q", name, got, c.events)
		}
	}
}

func TestCrowdedEpochsHideNoDamage(t *testing.T) {
	l := testLog{batches: 400, change: func(i int, b *logtest.Batch) { b.Epoch = int32(i / 2) }, spoil: flipIn(101, 301)}
	picture := drawn(l.open(t).mapped(t, true), nil)
	track := strings.Split(picture, "\n")[1]
	if strings.Count(track, "D") != 2 || !strings.Contains(track, "╫") || regexp.MustCompile(`[╫┼]\D`).MatchString(track) {
		t.Errorf("got\n%s", picture)
	}
}

func TestElectionOfAnEpoch(t *testing.T) {
	changes := []kraft.Change{
		{LeaderWritten: true, LeaderEpoch: 0, Leader: 1},
		{LeaderWritten: true, LeaderEpoch: 1, Leader: -1},
		{LeaderWritten: true, LeaderEpoch: 2, Leader: 2, Unclean: true},
		{LeaderWritten: true, LeaderEpoch: 3, Leader: 3},
		{LeaderWritten: true, LeaderEpoch: 4, Leader: 1, Uncertain: true},
	}
	for _, c := range []struct {
		previous, epoch int32
		want            string
	}{
		{0, 2, "broker 2 was elected uncleanly"},
		{2, 3, "broker 3 led it"},
		{0, 3, "broker 3 led it, after broker 2 was elected uncleanly in epoch 2"},
		{3, 4, ""},
		{4, 9, ""},
	} {
		if got := describeElection(changes, c.previous, c.epoch); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestOpenTransactionsAndTheLastStableOffset(t *testing.T) {
	open := []transactions.Transaction{{ProducerID: 7}, {ProducerID: 8}}
	for want, l := range map[string]Limits{
		"the last stable offset is 10: producer 7 has an open transaction":                 {Open: open[:1], OpenFrom: 10},
		"the last stable offset is 10: producer 7 has an open transaction; 1 more is open": {Open: open, OpenFrom: 10, Watermark: new(int64(10))},
		"producer 7 has an open transaction from offset 10 on":                             {Open: open[:1], OpenFrom: 10, Watermark: new(int64(9))},
	} {
		if got := l.describeOpen(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestABundleDoesNotLackTimestamps(t *testing.T) {
	source := testLog{batches: 3}.open(t).source
	source.Partition.Collected = new(bundle.Listing)
	m := New(NewSurvey(source.Segments), Evidence{Dir: source.Partition, State: replica.Live})
	if picture := drawn(m, nil); !strings.Contains(picture, "\nfrom a bundle ") {
		t.Errorf("got\n%s", picture)
	}
}

func TestExploringReadsLittle(t *testing.T) {
	for _, l := range []testLog{{}, {rollEvery: 3}, {hasNoIndex: true}} {
		l.batches = 3000
		l.valueBytes = 2000
		o := l.open(t)
		if o.mapped(t, false); o.read == 0 || o.read > 80<<10 {
			t.Errorf("%+v: %d bytes were read", l, o.read)
		}
	}
}

func TestFaultsBeyondTheListDoNotLookIntact(t *testing.T) {
	l := testLog{batches: 2001, valueBytes: 500, spoil: func(i int, b []byte) []byte {
		b[len(b)-2] ^= byte(i % 2)
		return b
	}}
	if picture := drawn(l.open(t).mapped(t, true), nil); strings.ContainsRune(picture, signChecked) {
		t.Errorf("a part looks intact:\n%s", picture)
	}
	l = testLog{batches: 2001, valueBytes: 500, change: func(_ int, b *logtest.Batch) { b.BaseOffset *= 2 }}
	m := l.open(t).mapped(t, true)
	if picture := drawn(m, nil); strings.ContainsRune(picture, signChecked) || !slices.Contains(textsOf(m), "1,745 more gaps after offset 510, which are not all listed") {
		t.Errorf("gaps are missing:\n%s\n%q", picture, textsOf(m)[len(m.Events)-3:])
	}
}

func TestCursorAndSteps(t *testing.T) {
	const batchBytes = 68
	l := testLog{batches: 101, change: from(60, func(b *logtest.Batch) { b.Epoch = 1 }), spoil: flipIn(20), files: map[string]string{watermarks: "0\n1\nt 0 60\n"}}
	m := l.open(t).mapped(t, true)
	at := func(offset int64, reached *Event) Cursor {
		return Cursor{Position: offset * batchBytes, Offset: offset, Reached: reached}
	}
	for _, c := range []struct {
		cursor                 Cursor
		column, previous, next int
	}{
		{at(0, nil), 0, -1, 0},
		{Cursor{Position: 20 * batchBytes, Offset: -1}, 9, -1, 1},
		{at(31, nil), 15, 0, 1},
		{at(60, &m.Events[1]), 30, 0, 2},
		{at(60, &m.Events[2]), 30, 1, -1},
		{at(100, nil), 49, 2, -1},
	} {
		column := slices.Index([]rune(drawn(m, &c.cursor)), signCursor) - len("Nov 14 22:13:20 ")
		if previous, next := m.Step(c.cursor, -1), m.Step(c.cursor, 1); column != c.column || previous != c.previous || next != c.next {
			t.Errorf("%+v: column %d, between the events %d and %d", c, column, previous, next)
		}
	}
}

func TestMapFitsEveryWidth(t *testing.T) {
	theme, _ := ui.ThemeNamed("dark")
	m := testLog{batches: 50, spoil: flipIn(0, 49)}.open(t).mapped(t, true)
	for w := 40; w <= 200; w++ {
		lines := m.Draw(w, &Cursor{Offset: 1 << 60}, theme).Lines
		if len(lines) != Height || max(ui.Width(lines[0]), ui.Width(lines[1])) != w {
			t.Fatalf("at the width %d: %q", w, lines)
		}
	}
}
