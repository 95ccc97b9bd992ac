package indexes

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/walk"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// The log has 200 batches of one record, and an index entry for each batch but the first.
func TestWrongEntries(t *testing.T) {
	const batches = 200
	log := "clean\ntopic t-0 ; segment 0" + strings.Repeat(" ; batch key=k value=v ts=5", batches)
	size := partition(t, log).Segments[0].Log.Size / batches
	skip := []logdir.UnreadRange{{Position: 10 * size, Length: 140 * size, From: 10, To: 150}}
	for name, c := range map[string]struct {
		entry, offsetError, positionError int64
		skip                              []logdir.UnreadRange
		want                              anomaly.Kind
	}{
		"intact":                   {},
		"inside a batch":           {entry: 50, positionError: 1, want: anomaly.IndexPointsNowhere},
		"offset too high":          {entry: 50, offsetError: 1, want: anomaly.IndexWrongOffset},
		"in a skipped range":       {entry: 50, positionError: 1, skip: skip},
		"before the skipped range": {entry: 5, positionError: 1, skip: skip, want: anomaly.IndexPointsNowhere},
		"after the skipped range":  {entry: 190, positionError: 1, skip: skip, want: anomaly.IndexPointsNowhere},
	} {
		var index []byte
		for i := int64(1); i < batches; i++ {
			offset, position := i, i*size
			if i == c.entry {
				offset, position = offset+c.offsetError, position+c.positionError
			}
			index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(index, uint32(offset)), uint32(position))
		}
		p := partition(t, fmt.Sprintf("%s\nfile %020d.index hex=%x ; file %020[2]d.timeindex hex=%016[4]x00000000", log, 0, index, 5))
		l := &watch.Log{Partition: p, Segments: p.Segments, OwnsDirectory: true, Anomalies: new(anomaly.List), Quick: c.skip != nil}
		w := walk.Walker{Segments: p.Segments, Corrector: &headers.Corrector{Segments: p.Segments}, Watchers: []watch.Watcher{NewWatcher(l)}, Skip: c.skip}
		if err := w.Run(walk.SegmentStart(0), func(*block.Block) bool { return true }); err != nil {
			t.Fatal(err)
		}
		got := l.Anomalies.Kept
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || got[0].Kind != c.want || got[0].Position != (c.entry-1)*segment.IndexEntrySize) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestSearchShapeEqualsReadingAllZeros(t *testing.T) {
	for _, c := range [][2]int{{0, 0}, {0, 800}, {80, 0}, {80, 803}, {8, 8}} {
		data := append(bytes.Repeat([]byte{1}, c[0]), make([]byte, c[1])...)
		want, _ := segment.ShapeOfIndex(bytes.NewReader(data), int64(len(data)))
		if got, err := searchShape(bytes.NewReader(data), int64(len(data)), segment.IndexEntrySize); err != nil || got != want {
			t.Errorf("%v: got %+v, %v, want %+v", c, got, err, want)
		}
	}
}

func partition(t *testing.T, spec string) *logdir.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "broker 1\n"+spec)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(c.AllPartitions())[0]
}
