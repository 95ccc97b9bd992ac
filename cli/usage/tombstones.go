package usage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"kafsck/batch"
	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
	"kafsck/verdict"
)

// countTombstones counts the tombstones in the cleaned segments whose delete horizon has passed. Kafka serves them until it
// cleans the log again. Before 3.1, a batch has no horizon.
func (x *Replica) countTombstones(ctx context.Context, atMs int64) error {
	codecs := batch.NewDecompressor(0)
	count := func(f logdir.OpenFile, size int64) error {
		for frame, err := range segment.Walk(f, size, segment.ScanOptions{NextOffset: -1, Reuse: true}) {
			if err = errors.Join(err, ctx.Err()); err != nil {
				return err
			}
			h := &frame.Batch.Header
			isData := frame.Kind == segment.Batch && frame.Damage == nil && !h.Attributes.Control()
			if !isData || !h.Attributes.DeleteHorizon() || h.BaseTimestamp > atMs {
				continue
			}
			for r, err := range frame.Records(codecs) {
				if err == nil && r.Value == nil && r.Offset >= x.log.LogStart {
					x.tombstones++
				}
			}
		}
		return nil
	}
	for _, s := range x.log.Files[x.Due.Segments():] {
		if s.BaseOffset >= x.log.CleanedTo {
			break
		}
		if err := withFile(s.Log, count); err != nil {
			return err
		}
	}
	return nil
}

// mayCountTombstones reports whether the cleaned segments may be read. Without --level records, only small ones are.
func (x *Replica) mayCountTombstones(opt *Options) bool {
	const smallLog = 1 << 20
	waitsForRecords := x.Reason != broker.CompactionDue && x.log.CleanedTo > 0
	isAffordable := opt.Records || x.Cleanable.CleanBytes <= smallLog
	return x.settings.Compact && x.Dir.Collected == nil && waitsForRecords && isAffordable
}

// tombstoneRemark says why expired tombstones stay in some replicas, or returns "".
func tombstoneRemark(list []*Replica) string {
	byPartition := map[string]int64{}
	for _, x := range list {
		if x.tombstones > 0 {
			byPartition[x.Dir.Name()] = max(byPartition[x.Dir.Name()], x.tombstones)
		}
	}
	if len(byPartition) == 0 {
		return ""
	}
	n := verdict.Sum(slices.Collect(maps.Values(byPartition))...)
	return fmt.Sprintf("%s of %s %s past %s delete horizon, and Kafka still serves %s. Only the next cleaning removes %[5]s, which needs a newly rolled segment.",
		words.Quantity(n, "tombstone"), words.Some(lists.SortedKeys(byPartition), 3), words.Plural(n, "is", "are"), words.Plural(n, "its", "their"), words.Plural(n, "it", "them"))
}
