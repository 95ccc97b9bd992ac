package loss_test

import (
	"errors"
	"iter"
	"math"
	"os"
	"reflect"
	"slices"
	"testing"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/internal/compare"
	"kafsck/incident/internal/crash"
	"kafsck/incident/internal/loss"
	"kafsck/incident/internal/model"
	"kafsck/incident/internal/reader"
	"kafsck/incident/internal/topics"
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
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	copies, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer copies.Close()
	ctx := t.Context()
	opt := incident.Options{Compare: true, Match: func(topic string, _ int32) bool { return topic == "unclean-demo" }}
	inc := incident.Open(copies, opt)
	want := slices.Collect(inc.Partitions(ctx))[0].Losses

	in := &model.Inputs{Case: copies, Clusters: inc.Clusters, HotCopies: inc.HotCopies, Options: &opt, Slots: reader.NewReadSlots(&opt)}
	source := &topics.Source{Inputs: in, Cache: new(topics.Cache)}
	p := reader.Read(ctx, in, reader.List(in)[0], nil)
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
	if err := errors.Join(compare.FindLeader(in, p), compare.Replicas(in, p), loss.NewFinder(ctx, source, new(loss.IgnoredEvidence), p).Find()); err != nil {
		t.Fatal(err)
	}
	crash.Find(in, p)
	crash.Settle(in, p)
	if len(want) != 1 || len(p.Losses) != 1 || p.Losses[0].FirstMs > want[0].FirstMs {
		t.Fatalf("from headers %+v, want one loss that begins no later than %+v", p.Losses, want)
	}
	p.Losses[0].FirstMs = want[0].FirstMs // headers give only a bound
	if *want[0].Records != 100 || !reflect.DeepEqual(p.Losses, want) {
		t.Errorf("from headers %+v, from files %+v", p.Losses, want)
	}

	var last error
	for _, last = range diff.Records(p.Copies[0].Content(), []replica.Span{{From: 0, To: 1}}) {
	}
	if !errors.Is(last, diff.ErrNoRecords) {
		t.Errorf("absent records gave %v, want ErrNoRecords", last)
	}
}
