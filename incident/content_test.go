package incident

import (
	"errors"
	"iter"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/incident/internal/compare"
	"kafsck/incident/internal/loss"
	"kafsck/incident/internal/reader"
	"kafsck/internal/testing/fixture"
	"kafsck/logdir"
	"kafsck/replica"
)

// headersOnly is a log of which only the batch headers are known.
type headersOnly struct {
	diff.Content
	blocks []replica.Block
}

func (h headersOnly) Differing(diff.Content) []replica.Span {
	return []replica.Span{{From: 0, To: math.MaxInt64}}
}

func (h headersOnly) Blocks(from, to int64) iter.Seq2[replica.Block, error] {
	return func(yield func(replica.Block, error) bool) {
		for _, b := range h.blocks {
			if b.Base < to && from <= b.Last && !yield(b, nil) {
				return
			}
		}
	}
}

func (headersOnly) Records(*replica.Block, *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) { yield(batch.Record{}, diff.ErrNoRecords) }
}

func TestLossesFromHeadersAlone(t *testing.T) {
	dir := filepath.Join(fixture.Unpack(t, "unclean-election"), "stage-b")
	copies, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer copies.Close()
	ctx, inc := t.Context(), Open(copies, Options{Compare: true, Match: func(topic string, _ int32) bool { return topic == "unclean-demo" }})
	in := inc.inputs()
	dirs := reader.List(in)[0]
	want := inc.judge(ctx, dirs).Losses

	p := reader.Read(ctx, in, dirs, nil)
	for _, c := range p.Copies {
		h := headersOnly{Content: c.Content()}
		for b, err := range c.Log.Blocks(0, math.MaxInt64) {
			if err != nil {
				t.Fatal(err)
			}
			h.blocks = append(h.blocks, b)
		}
		c.Override = h
		c.Log.Release()
	}
	// From here on, a read that bypasses Content fails.
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	compare.Prepare(ctx, in, p)
	if err := errors.Join(compare.FindLeader(in, p), compare.Replicas(in, p), loss.NewFinder(ctx, inc.topics(), &inc.ignored, p).Find()); err != nil {
		t.Fatal(err)
	}
	if len(want) != 1 || *want[0].Records != 100 || !reflect.DeepEqual(p.Losses, want) {
		t.Errorf("from headers %+v, from files %+v", p.Losses, want)
	}

	var last error
	for _, last = range diff.Records(p.Copies[0].Content(), []replica.Span{{From: 0, To: 1}}) {
	}
	if !errors.Is(last, diff.ErrNoRecords) {
		t.Errorf("absent records gave %v, want ErrNoRecords", last)
	}
}
