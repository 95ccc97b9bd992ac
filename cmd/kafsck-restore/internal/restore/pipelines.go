package restore

import (
	"context"
	"math"
	"slices"

	"kafsck/cmd/kafsck-restore/internal/cluster"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/formats/receipt"
)

// Choice says what to do if restoring all of a pipeline's records could create duplicates.
type Choice string

// The choices. Without one, the pipeline's topics are held back.
const (
	AllowDuplicates Choice = "allow"
	AvoidDuplicates Choice = "avoid"
)

// Pipeline is a pipeline of the export, and what this run does about it.
type Pipeline struct {
	*groupreset.Pipeline
	// Reproduced counts the output records that are not sent, because the pipeline writes them again.
	Reproduced int64
	// Twice is the maximum number of output records that end up duplicated. Under AllowDuplicates, up to AtStake more
	// may be duplicated. Under AvoidDuplicates, Declined records are left out instead.
	Twice, AtStake, Declined int64
	// Held are the topics that wait for a Choice.
	Held []string
	// Running means that the group has members.
	Running bool
	// ReadSince is not 0 if the group has already read past the position of a rewind, so that the rewind is skipped
	// unless duplicates are allowed. It counts the offsets that the group would read again.
	ReadSince int64

	run        *Restore
	partitions map[place]*Partition // all partitions of the export; nil for those that were not selected
	positions  map[place]int64
	rewinds    []groupreset.Rewind // the entries of Rewinds that still apply on the live cluster
	// wentBack are the producers that have written lost output again.
	wentBack map[int64]bool
	// settled means that an earlier run left some output for the pipeline to write again.
	settled bool
}

type place struct {
	topic  string
	number int32
}

// record is a lost record of the export.
type record struct {
	partition *Partition
	index     int
}

// step is a transaction, judged against the state of the live cluster.
type step struct {
	inputs, outputs []record // the records that are missing from the log
	visible         int64    // the number of output records that are in the log
	// Each flag applies to some of the transaction's input. restored input is read again after a restore, and reread
	// input because the group went back. once input is never read again. unsure input may be read again, if the group
	// went back.
	restored, reread, once, unsure bool
}

// planPipelines leaves out the records that the pipelines will produce again. If that cannot be decided for a pipeline,
// it holds back the pipeline's topics.
func (r *Restore) planPipelines(ctx context.Context) error {
	partitions := map[place]*Partition{}
	for p := range r.All() {
		if p.topic.Live == nil || p.topic.Live.Name == p.Lost.Topic { // no pipeline reads the topic of --to-topic
			partitions[place{p.Lost.Topic, p.Lost.Number}] = p
		}
	}
	for _, exported := range r.Export.Pipelines {
		x := &Pipeline{Pipeline: exported, run: r, partitions: partitions, positions: map[place]int64{}, wentBack: map[int64]bool{}}
		if len(x.topics(false)) == 0 {
			continue
		}
		r.Pipelines = append(r.Pipelines, x)
		if err := x.plan(ctx); err != nil {
			return err
		}
	}
	// A key's last value may have been left out.
	for _, p := range partitions {
		if p.records != nil && len(r.Pipelines) > 0 {
			p.records.Decide()
		}
	}
	return nil
}

// topics lists the pipeline's topics in this run, or only those with something to send.
func (x *Pipeline) topics(toSend bool) (names []string) {
	for at, p := range x.partitions {
		if slices.Contains(x.Inputs, at.topic) || slices.Contains(x.Outputs, at.topic) {
			if !toSend || p.Outcomes()[receipt.Missing] > 0 || p.waits() {
				names = append(names, at.topic)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func (x *Pipeline) plan(ctx context.Context) error {
	if x.Undecided {
		if x.run.Duplicates != AllowDuplicates {
			x.Held = x.topics(true)
		}
		return nil
	}
	if err := x.observe(ctx); err != nil {
		return err
	}
	var reproduced, declined []record
	conflict := x.ReadSince > 0
	for i := range x.Transactions {
		s, err := x.judge(ctx, &x.Transactions[i])
		if err != nil {
			return err
		}
		allAgain, noneAgain := !s.once && !s.unsure, !s.restored && !s.reread && !s.unsure
		doubles := s.visible > 0 && len(s.inputs) > 0
		if !noneAgain && (s.reread || s.unsure || len(s.inputs) == 0) {
			x.Twice += s.visible
		} else if doubles {
			x.AtStake += s.visible
		}
		switch mixed := !allAgain && !noneAgain && len(s.outputs) > 0; {
		case noneAgain:
		case !doubles && !mixed:
			reproduced = append(reproduced, s.outputs...)
		default:
			if conflict = true; mixed {
				x.AtStake += int64(len(s.outputs))
			} else if x.run.Duplicates == AllowDuplicates {
				reproduced = append(reproduced, s.outputs...)
			}
			declined = append(declined, s.declines()...)
		}
	}
	x.Declined = int64(len(declined))
	switch {
	case conflict && x.run.Duplicates == "":
		x.Held = x.topics(x.ReadSince == 0) // a rewind needs the choice even if nothing is to be sent
		return nil
	case x.run.Duplicates == AvoidDuplicates:
		leaveOut(declined, receipt.Declined)
	}
	x.Reproduced = int64(len(reproduced))
	leaveOut(reproduced, receipt.Reproduced)
	return nil
}

// declines returns the records that must be left out so that no output is written twice.
func (s *step) declines() []record {
	switch {
	case !s.reread && !s.unsure && len(s.inputs) > 0:
		return s.inputs // all of the transaction's output is then restored, without duplicates
	case s.visible > 0:
		return slices.Concat(s.inputs, s.outputs)
	}
	return s.outputs
}

func leaveOut(records []record, outcome receipt.Outcome) {
	for _, r := range records {
		r.partition.records.LeaveOut(r.index, outcome)
	}
}

// observe collects evidence of where the group has resumed or will resume.
func (x *Pipeline) observe(ctx context.Context) error {
	client := x.run.client
	_, topics, err := client.Describe(ctx, x.Inputs)
	if err != nil {
		return err
	}
	// If the positions cannot be read, continue without them. At worst, the user then has to choose.
	if live, err := client.Positions(ctx, cluster.Group{ID: x.ID(), Kind: groupreset.Consumer}, placesOf(topics)); err == nil {
		for at, position := range live {
			if position.Offset >= 0 {
				x.positions[place{at.Topic.Name, at.Number}] = position.Offset
			}
		}
	}
	x.Running = client.ActiveGroups(ctx)[x.ID()]
	if err := x.findRewinds(ctx, topics); err != nil {
		return err
	}
	var readOn bool
	var back int64
	for _, r := range x.rewinds {
		if at := (place{r.Topic, r.Partition}); !x.movedBack(at, r.To) {
			readOn = readOn || x.positions[at] > r.Position
			back += max(x.positions[at]-r.To, 0)
		}
	}
	if readOn {
		x.ReadSince = max(back, 1)
	}
	if readOn && x.run.Duplicates == AllowDuplicates {
		for _, rewinds := range [][]groupreset.Rewind{x.Rewinds, x.rewinds} {
			for i := range rewinds {
				rewinds[i].Position = math.MaxInt64
			}
		}
	}
	for i := range x.Transactions {
		t := &x.Transactions[i]
		survived := len(t.Reads) == 0 || slices.ContainsFunc(t.Reads, func(r groupreset.Read) bool { return r.From < r.LostFrom })
		for _, r := range x.written(t) {
			x.wentBack[t.ProducerID] = x.wentBack[t.ProducerID] || survived && r.partition.records.Repeated(r.index)
		}
	}
	for at, p := range x.partitions {
		x.settled = x.settled || slices.Contains(x.Outputs, at.topic) && slices.ContainsFunc(p.earlierRanges(), func(r receipt.Range) bool {
			return r.Outcomes[receipt.Reproduced] > 0 && r.Outcomes[receipt.Declined] == 0
		})
	}
	return ctx.Err()
}

// findRewinds fills in x.rewinds, given the live input topics.
func (x *Pipeline) findRewinds(ctx context.Context, topics map[string]*cluster.Topic) (err error) {
	for _, r := range x.Rewinds {
		// A partition that was not selected cannot be checked. It counts as a part of the loss.
		needed, p, t := !r.InputLost, x.partitions[place{r.Topic, r.Partition}], topics[r.Topic]
		if p != nil && t != nil && t.Partitions != nil {
			if needed, err = p.needsRewind(ctx, x.run.client.Log(t, r.Partition), &r); err != nil {
				return &PartitionError{p.Lost.Name(), err}
			}
		}
		if needed {
			x.rewinds = append(x.rewinds, r)
		}
	}
	return nil
}

// movedBack reports whether an earlier run has moved the group to an offset or below.
func (x *Pipeline) movedBack(at place, offset int64) bool {
	p := x.partitions[at]
	return p != nil && slices.ContainsFunc(p.resetsMade(), func(d groupreset.Done) bool { return d.Group == x.Group && d.Moved && d.To <= offset })
}

// written returns the lost output of a transaction.
func (x *Pipeline) written(t *groupreset.Transaction) (out []record) {
	for _, w := range t.Writes {
		if p := x.partitions[place{w.Topic, w.Partition}]; p != nil && p.records != nil {
			for i := range p.records.WrittenBy(t.ProducerID, w.ProducerEpoch, w.From, w.To) {
				out = append(out, record{p, i})
			}
		}
	}
	return out
}

func (x *Pipeline) judge(ctx context.Context, t *groupreset.Transaction) (s step, err error) {
	for _, w := range t.Writes {
		s.visible += w.Visible
	}
	for _, r := range x.written(t) {
		old, _ := r.partition.records.Old(r.index)
		if outcome, now := r.partition.records.Outcome(r.index); outcome == receipt.Restored || outcome == receipt.Present && now == old {
			s.visible++
		} else if outcome == receipt.Replaced || r.partition.records.Unsent(r.index) {
			s.outputs = append(s.outputs, r)
		}
	}
	wentBack := x.wentBack[t.ProducerID] || x.settled
	if len(t.Reads) == 0 {
		s.reread, s.unsure, s.once = t.CommitLost && wentBack, t.CommitLost && !wentBack, !t.CommitLost
	}
	for _, r := range t.Reads {
		at := place{r.Topic, r.Partition}
		if r.LostFrom, err = x.judgeLost(ctx, &s, r); err != nil {
			return s, err
		}
		if r.From >= r.LostFrom {
			continue
		}
		i := slices.IndexFunc(x.rewinds, func(w groupreset.Rewind) bool { return at == place{w.Topic, w.Partition} && w.To <= r.From })
		position, known := x.positions[at]
		stopped := known && !x.Running
		isReset := stopped && i >= 0 && x.run.ResetsGroups && !slices.Contains(x.run.Unmoved, x.ID())
		switch mayGoBack := t.CommitLost || i >= 0; {
		case stopped && position <= r.From, mayGoBack && wentBack, x.movedBack(at, r.From), isReset && x.rewinds[i].Applies(position):
			s.reread = true
		case mayGoBack:
			s.unsure = true
		default:
			s.once = true
		}
	}
	return s, nil
}

// judgeLost adds the lost input of a transaction to s, and returns the offset at which that input begins on the live
// cluster.
func (x *Pipeline) judgeLost(ctx context.Context, s *step, r groupreset.Read) (from int64, err error) {
	from = r.LostFrom
	p := x.partitions[place{r.Topic, r.Partition}]
	if from < r.To && p != nil && p.log != nil && p.Lost.Described != nil {
		if from, err = p.liveFork(ctx, p.log, from); err != nil {
			return from, &PartitionError{p.Lost.Name(), err}
		}
		for i := range p.records.ReadUnder(r.LeaderEpoch, from, r.To) {
			if p.records.Unsent(i) {
				s.inputs = append(s.inputs, record{p, i})
			}
		}
	}
	// A topic that was not selected counts as restored, because a later run may restore it.
	saved := x.run.Export.SavedUpTo(r.Topic, r.Partition, from)
	s.restored, s.once = s.restored || from < min(saved, r.To), s.once || max(from, saved) < r.To
	return min(from, r.To), nil
}
