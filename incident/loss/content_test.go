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
	"kafsck/incident/compare"
	"kafsck/incident/crash"
	"kafsck/incident/loss"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/incident/topics"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/block"
)

// inMemory is a log without files.
type inMemory struct {
	diff.Content
	blocks  []block.Block
	records map[int64][]batch.Record // by base offset
}

func (h inMemory) Differing(diff.Content) []replica.Span {
	return []replica.Span{{From: 0, To: math.MaxInt64}}
}

func (h inMemory) Blocks(from, to int64) iter.Seq2[block.Block, error] {
	return func(yield func(block.Block, error) bool) {
		for _, b := range h.blocks {
			if b.Base < to && from <= b.Last && !yield(b, nil) {
				return
			}
		}
	}
}

func (h inMemory) Records(b *block.Block, _ *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) {
		for _, r := range h.records[b.Base] {
			if !yield(r, nil) {
				return
			}
		}
	}
}

func TestLossesAreReadOnlyThroughContent(t *testing.T) {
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
		h := inMemory{Content: c.Content(), records: map[int64][]batch.Record{}}
		for b, err := range c.Log.Blocks(0, math.MaxInt64) {
			if err != nil {
				t.Fatal(err)
			}
			h.blocks = append(h.blocks, b)
			for r, err := range h.Content.Records(&b, nil) {
				if err != nil {
					t.Fatal(err)
				}
				h.records[b.Base] = append(h.records[b.Base], batch.Record{Offset: r.Offset, Timestamp: r.Timestamp, Value: slices.Clone(r.Value)})
			}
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
	if len(want) != 1 || *want[0].Records != 100 || !reflect.DeepEqual(p.Losses, want) {
		t.Errorf("from memory %+v, from files %+v", p.Losses, want)
	}
}
