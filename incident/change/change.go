// Package change says what has happened to a partition between two copies of the same brokers. Package current has decided which
// copy is the earlier one, and package loss decides which of its records the later one lacks without an excuse.
package change

import (
	"cmp"
	"reflect"
	"slices"

	"kafsck/incident/loss"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// Find sets Partition.Changed. Only with Options.CountDifferences does it count what was appended, deleted or cleaned.
// The error is a failed read.
func Find(opt *model.Options, p *model.Partition, losses *loss.Finder) error {
	j := &judge{opt: opt, p: p, losses: losses, beginningAt: map[int64][]int{}}
	j.row.IsInternal = slices.Contains(model.InternalTopics, p.Topic)
	for _, earlier := range p.Cluster.Earlier {
		before, after := directoryOn(p, earlier), directoryOn(p, earlier.Later)
		if before == nil && after == nil {
			continue
		}
		p.Changed = &j.row
		if err := j.addBroker(earlier, before, after); err != nil {
			p.Changed = nil
			return err
		}
	}
	j.addDropped()
	slices.SortStableFunc(j.row.Changes, worstFirst)
	return nil
}

type judge struct {
	opt     *model.Options
	p       *model.Partition
	losses  *loss.Finder
	row     model.ChangeRow
	dropped []dropped
	// beginningAt has the indexes of the changes that add has entered into row, by their From.
	beginningAt map[int64][]int
}

// directoryOn returns the log that one copy of a broker has under the partition's own name, or nil.
func directoryOn(p *model.Partition, b *logdir.Broker) *model.Copy {
	c, _ := lists.Find(p.Copies, func(c *model.Copy) bool {
		dir := p.DirOf(c)
		return !c.State.IsSetAside() && dir != nil && dir.State == logdir.Live && dir.LogDir.Broker == b
	})
	return c
}

func (j *judge) addBroker(earlier *logdir.Broker, before, after *model.Copy) error {
	isUnread := func(c *model.Copy) bool { return c != nil && !c.Readable() }
	switch {
	case isUnread(before), isUnread(after): // Partition.Errors has the reason
		return nil
	case before != nil && after != nil:
		return j.addLog(before, after)
	case before != nil && isListedInFull(earlier.Later):
		kind := whyGone(j.p, earlier, before)
		return j.addRange(kind, before, before.Log.LogStartOffset, before.Log.LogEndOffset)
	case after != nil && isListedInFull(earlier):
		return j.addRange(model.ChangeNew, after, after.Log.LogStartOffset, after.Log.LogEndOffset)
	}
	return nil
}

func isListedInFull(b *logdir.Broker) bool {
	return !slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial || d.Incomplete })
}

// whyGone says why the later copy of a broker has no directory for a log.
func whyGone(p *model.Partition, earlier *logdir.Broker, before *model.Copy) model.ChangeKind {
	last := p.Metadata.Last()
	switch {
	case p.Metadata.Removed, p.Metadata.Foreign, before.State == replica.Stray:
		return model.ChangeTopicDeleted
	case last != nil && before.Broker.In(last.Replicas):
		return model.ChangeGone
	case last != nil:
		return model.ChangeReassigned
	}
	// Kafka renames a directory that it removes, and takes its line out of the checkpoints.
	later := earlier.Later
	isRenamed := slices.ContainsFunc(p.Dirs, func(d model.ReplicaDir) bool { return d.Broker == later })
	isNameTaken := slices.ContainsFunc(p.Namesakes(), func(d *logdir.Partition) bool { return d.LogDir.Broker == later })
	if isRenamed || isNameTaken {
		return model.ChangeRemoved
	}
	// It does not write the high watermarks of a disk that has no log left, but it does write the recovery points.
	isListed := slices.ContainsFunc(later.Dirs, func(d *logdir.LogDir) bool {
		_, watermarks := past.CheckpointedRange([]*logdir.LogDir{d}, p.Topic, p.Number)
		return watermarks != nil && !d.Named(p.Topic, p.Number).RecoveryPoint().IsLeftOut()
	})
	if isListed || len(later.Dirs) < len(earlier.Dirs) || !later.HasPartitions() {
		return model.ChangeGone
	}
	return model.ChangeRemoved
}

// unusual are the kinds of change that a healthy cluster does not make, apart from those that drop records.
var unusual = []model.ChangeKind{model.ChangeGone, model.ChangeOldestGone, model.ChangeDamaged, model.ChangeUnclean, model.ChangeLogStartBack, model.ChangeWatermarkBack}

// add enters a change of one log, and joins it with the same change on other brokers.
func (j *judge) add(c *model.Copy, x model.Change) {
	x.IsOrdinary = !slices.Contains(unusual, x.Kind)
	for _, i := range j.beginningAt[x.From] {
		other := &j.row.Changes[i]
		x.Brokers = other.Brokers
		if reflect.DeepEqual(x, *other) {
			other.Brokers = lists.AppendNew(other.Brokers, c.Broker)
			return
		}
	}
	x.Brokers = []model.BrokerRef{c.Broker}
	lists.AppendAt(j.beginningAt, x.From, len(j.row.Changes))
	j.row.Changes = append(j.row.Changes, x)
}

// addRange enters a change of the records that a copy has at some offsets.
func (j *judge) addRange(kind model.ChangeKind, c *model.Copy, from, to int64) error {
	if !j.opt.CountDifferences && kind != model.ChangeGone {
		return nil
	}
	records, isExact, err := count(j.p, c, replica.Span{From: from, To: to})
	j.add(c, model.Change{Kind: kind, From: from, To: to, Records: records, IsEstimated: !isExact})
	return err
}

// count reads the headers of batches only if some offsets may have no record.
func count(p *model.Partition, c *model.Copy, s replica.Span) (records int64, isExact bool, err error) {
	l := c.Log
	hasOnlyRecords := len(l.Segments) > 0 && l.Records == l.LogEndOffset-l.Segments[0].BaseOffset
	if hasOnlyRecords {
		return s.To - s.From, true, nil
	}
	return model.EstimateRecords(c, s)
}

func worstFirst(a, b model.Change) int {
	return cmp.Or(compareKinds(&a, &b), cmp.Compare(a.From, b.From))
}

// compareKinds orders changes by what they mean. Replaced and truncated records are equally bad.
func compareKinds(a, b *model.Change) int {
	rank := func(c *model.Change) int {
		if c.Kind.Drops() {
			return 0
		}
		return slices.Index(model.ChangeKinds, c.Kind)
	}
	return cmp.Or(model.BoolToInt(a.IsOrdinary)-model.BoolToInt(b.IsOrdinary), rank(a)-rank(b))
}
