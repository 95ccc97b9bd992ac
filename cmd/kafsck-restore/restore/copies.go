package restore

import (
	"context"
	"math"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/records/receipt"
)

// reachesReaders reports whether records are sent to a topic that the partition's groups read.
func (p *Partition) reachesReaders() bool { return p.log != nil && p.topic.Live.Name == p.Lost.Topic }

// skippable returns the end of the restored copies that follow a position without a gap, and whose old offsets are
// below processed. unsent counts such records that are yet to be sent.
func (p *Partition) skippable(position, processed int64) (to, unsent int64) {
	to = position
	for i := 0; p.reachesReaders() && i < p.records.Len(); i++ {
		old, _ := p.records.Old(i)
		switch outcome, now := p.records.Outcome(i); {
		case old >= processed:
		case outcome == receipt.Restored && now == to:
			to++
		case outcome == receipt.Missing:
			unsent++
		}
	}
	return to, unsent
}

// spares reports whether this run or an earlier one was told to spare a group.
func (r *Restore) spares(group string) bool {
	for p := range r.All() {
		if slices.ContainsFunc(p.allResets(), func(d groupreset.Done) bool { return d.Group == group && d.Back() < 0 }) {
			return true
		}
	}
	return slices.Contains(r.Spare, group)
}

// CanSpare reports whether a pipeline has only read the deleted topics of the export. Its commits then show exactly
// what it has processed.
func (x *Pipeline) CanSpare() bool { return x.run.canSpare(x.Pipeline) }

func (r *Restore) canSpare(x *groupreset.Pipeline) bool {
	reads := false
	for _, p := range r.Export.Partitions {
		if !p.TopicGone() && slices.Contains(x.Inputs, p.Topic) || slices.Contains(x.Outputs, p.Topic) {
			return false
		}
		reads = reads || p.Reader(x.ID()) != nil
	}
	return reads && x.Doubt == nil
}

// spare moves a group past the restored copies of the records that it had processed. A position is a single offset,
// so the group must have read everything before the copies.
func (r *Restore) spare(ctx context.Context, g *Group) error {
	goesBack := len(g.Moves) > 0
	counted := map[*Partition]bool{}
	for _, x := range g.readers {
		read := x.partition.Lost.Reader(g.ID)
		if read == nil || counted[x.partition] {
			continue
		}
		counted[x.partition] = true
		processed := read.ReadTo
		if g.Streams != nil && !read.Transactional {
			processed = math.MaxInt64
		}
		// In a new topic, the group may have no position, or one that MoveOutdated is going to reset.
		isOutdated := slices.ContainsFunc(r.Outdated, func(o *Group) bool { return o.ID == g.ID && !o.Moved })
		if x.partition.Lost.TopicGone() && (x.live.Offset < 0 || isOutdated) {
			x.live.Offset = 0
		}
		to, unsent := x.partition.skippable(x.live.Offset, processed)
		if to > x.live.Offset && !goesBack {
			g.Moves = append(g.Moves, x.done(to, true))
		}
		if unsent == 0 {
			continue
		}
		_, end, err := x.partition.log.Bounds(ctx, true)
		if err != nil {
			return x.partition.failure(err)
		}
		g.ToSkip += unsent
		g.Lags = g.Lags || goesBack || to < end
	}
	return nil
}

// checkApplications refuses to send records while an application runs that must not, or cannot be spared.
func (r *Restore) checkApplications(ctx context.Context, execute bool) error {
	if len(r.Spare)+len(r.Unmoved)+len(r.Streams) == 0 {
		return nil
	}
	groups, err := r.Groups(ctx)
	if err != nil {
		return err
	}
	refuse := func(text string) { r.Problems = append(r.Problems, Problem{Check: CheckApplication, Text: text}) }
	live := r.client.Groups(ctx)
	for _, id := range slices.Concat(r.Spare, r.Unmoved) {
		if _, exists := live[id]; !exists && !slices.ContainsFunc(groups, func(g *Group) bool { return g.ID == id }) {
			refuse("This user sees no such consumer group as " + id + ". Check its spelling.")
			return nil
		}
	}
	for _, id := range r.Spare {
		if !slices.ContainsFunc(groups, func(g *Group) bool { return g.ID == id && g.Spared }) {
			refuse("--spare " + id + ": no such consumer group has read the lost records, or it commits inside transactions. Leave the flag out.")
		}
	}
	for _, g := range groups {
		switch {
		case !execute, g.Streams != nil && len(g.Streams.Held) > 0:
		case g.Spared && g.Err != nil:
			refuse(g.ID + " cannot be spared: " + g.Err.Error())
		case g.Lags:
			refuse(g.ID + " can skip the restored copies only from the log end. Pause the producers of its input, let it catch up, and stop it. " +
				"If it needs a reset, it cannot be spared.")
		case g.Active && g.MustStop():
			refuse(g.ID + " must not run during the restore. Stop all its instances. One that has stopped remains a member until its session times out.")
		}
	}
	return nil
}
