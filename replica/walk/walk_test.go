package walk

import (
	"maps"
	"slices"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
)

const threeSegments = `topic t-0 ; segment 0 ; batch records=2 ; batch records=2 ; batch records=2
segment 6 ; batch records=2 ; batch records=2 ; damage batch=1 field=crc flip=0
segment 10 ; batch records=2 ; batch records=2 ; tail zeros=100`

type walked struct {
	base    int64
	flaws   block.Flaw
	summary bool
}

func TestWalk(t *testing.T) {
	segments := partition(t, threeSegments).Segments
	batchSize := segments[0].Log.Size / 3
	for name, c := range map[string]struct {
		start Start
		skip  []logdir.UnreadRange
		want  []walked
		kinds []anomaly.Kind
	}{
		"all of the log": {start: SegmentStart(0), kinds: []anomaly.Kind{anomaly.BadChecksum, anomaly.ZeroTail},
			want: []walked{{base: 0}, {base: 2}, {base: 4}, {base: 6}, {base: 8, flaws: block.BadCRC}, {base: 10}, {base: 12}}},
		"from a later segment": {start: SegmentStart(2), want: []walked{{base: 10}, {base: 12}}, kinds: []anomaly.Kind{anomaly.ZeroTail}},
		"with skipped ranges": {start: SegmentStart(0), kinds: []anomaly.Kind{anomaly.ZeroTail},
			skip: []logdir.UnreadRange{{Position: batchSize, Length: batchSize, From: 2, To: 4}, {Segment: 1, Length: segments[1].Log.Size, From: 6, To: 10}},
			want: []walked{{base: 0}, {base: 2, summary: true}, {base: 4}, {base: 6, summary: true}, {base: 10}, {base: 12}}},
	} {
		w := Walker{Segments: segments, Corrector: &headers.Corrector{Segments: segments}, Anomalies: new(anomaly.List), Skip: c.skip}
		var got []walked
		err := w.Run(c.start, func(b *block.Block) bool { got = append(got, walked{b.Base, b.Flaws, b.Summary}); return true })
		if kinds := slices.Sorted(maps.Keys(w.Anomalies.Counts)); err != nil || !slices.Equal(got, c.want) || !slices.Equal(kinds, c.kinds) {
			t.Errorf("%s: got %v with %v, %v", name, got, kinds, err)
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
