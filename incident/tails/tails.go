package tails

import (
	"cmp"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Extension says which records must be appended to the shorter replicas of a partition to make all
// replicas equal.
type Extension struct {
	// End is the offset after the last intact batch in the newest history (see holding). Longest is a copy that
	// has that batch.
	End     int64
	Longest *model.Copy
	// HighWatermark is the highest checkpointed high watermark of the newest history. It may exceed End.
	HighWatermark int64
	Replicas      []Replica
	// Absent are the assigned brokers whose replica is not among the inputs.
	Absent []int32
}

// Replica says what one replica lacks, and where the missing records come from.
type Replica struct {
	Copy *model.Copy
	// Obstacle says why the replica cannot be extended. It is empty if it can.
	Obstacle Obstacle
	// From is the first offset that the replica lacks. If it lacks none, From equals Extension.End.
	From  int64
	Takes []Take
	// Torn means that the segments which log recovery reads contain damaged or partly written batches.
	Torn bool
	// Gaps are the offsets above From that no copy has, although retention and compaction have not removed them.
	Gaps []replica.Span
}

// Take is a range of offsets that a replica lacks, together with the copy from which the records
// can be taken.
type Take struct {
	replica.Span
	Source *model.Copy
}

// Obstacle is a reason why a replica is not extended.
type Obstacle string

// The obstacles.
const (
	Lagging    Obstacle = "lagging"    // it is out of sync, cannot be elected, and catches up by itself
	Forked     Obstacle = "forked"     // it has diverged from the newest history
	Unreadable Obstacle = "unreadable" // it could not be read
	Disordered Obstacle = "disordered" // its offsets or epochs are out of order, or the cleaner was replacing segments
)

// Of returns the extension of a partition. It returns nil unless all in-sync replicas crashed and none of them has
// started since.
func Of(p *model.Partition) *Extension {
	crash := p.PendingCrash()
	if crash == nil || len(Running(p)) > 0 {
		return nil
	}
	x := extensionOf(p)
	x.leaveLagging(crash)
	return x
}

// OfStopped returns the extension of a partition that has not crashed, for a plan that appends batches of its own. It
// returns nil unless all replicas are stopped and can take them.
func OfStopped(p *model.Partition) *Extension {
	isRunning := func(c *model.Copy) bool {
		return c.Activity().IsAssumedToServe() || c.Log.Partition.LogDir.InUse()
	}
	if slices.ContainsFunc(p.ReadableLive(), isRunning) {
		return nil
	}
	if x := extensionOf(p); x.Longest != nil && x.Complete() {
		return x
	}
	return nil
}

func extensionOf(p *model.Partition) *Extension {
	x := &Extension{Absent: absent(p)}
	newest := model.MostRecent(p.ReadableLive())
	var sources []holding
	for _, c := range p.Copies {
		// A segment that retention has renamed to .deleted is still a valid source. One that compaction has replaced is not.
		if newest != nil && c.Readable() && c.Log.Ascending && !c.Extra && (c.State == replica.Live || c.State == replica.Deleted && !p.Compacted()) {
			sources = append(sources, holdingOf(p, c, newest))
		}
	}
	slices.SortStableFunc(sources, func(a, b holding) int {
		return cmp.Or(cmp.Compare(b.end, a.end), cmp.Compare(a.copy.Broker.ID, b.copy.Broker.ID))
	})
	if i := slices.IndexFunc(sources, func(h holding) bool { return h.copy.State == replica.Live }); i >= 0 {
		x.End, x.Longest = sources[i].end, sources[i].copy
	}
	for _, c := range p.Live() {
		r := Replica{Copy: c, From: x.End}
		i := slices.IndexFunc(sources, func(h holding) bool { return h.copy == c })
		switch {
		case !c.Readable():
			r.Obstacle = Unreadable
		case i < 0 || c.Log.Swapped || sources[i].disordered || len(c.Log.Segments) == 0:
			r.Obstacle = Disordered
		case sources[i].forked || contradicted(p):
			r.Obstacle = Forked
		default:
			x.fill(&r, sources[i], sources)
			if hw := c.Log.HighWatermark; hw != nil {
				x.HighWatermark = max(x.HighWatermark, *hw)
			}
		}
		x.Replicas = append(x.Replicas, r)
	}
	return x
}

// leaveLagging excludes from the extension the replicas that were out of sync before the crash and cannot be
// elected. Normal replication will catch them up. A replica is excluded only if no electable replica needs
// extending, or if retention has removed the records that it needs next.
func (x *Extension) leaveLagging(crash *model.Crash) {
	eligible := func(r Replica) bool {
		id := r.Copy.Broker.ID
		return slices.Contains(crash.MayLead, id) || slices.ContainsFunc(crash.Processes, func(p model.Process) bool { return p.Broker == id })
	}
	needed := slices.ContainsFunc(x.Replicas, func(r Replica) bool { return eligible(r) && r.From < x.End })
	for i, r := range x.Replicas {
		if r.Obstacle == "" && !eligible(r) && (!needed || r.From < x.Longest.Log.Segments[0].BaseOffset) {
			x.Replicas[i] = Replica{Copy: r.Copy, Obstacle: Lagging, From: r.From}
		}
	}
}

// fill finds a source for each offset that a replica lacks, beginning at the first segment that log recovery
// reads.
func (x *Extension) fill(r *Replica, own holding, sources []holding) {
	lacking := spans.Gaps(own.spans, own.unflushed, x.End)
	for _, h := range sources {
		for _, s := range spans.Intersect(lacking, h.spans) {
			// If the source's cleaner has removed the entire range, no replica needs it, and a plan would add nothing.
			if len(spans.Gaps(h.compacted, s.From, s.To)) > 0 {
				r.Takes, r.From = append(r.Takes, Take{s, h.copy}), min(r.From, s.From)
			}
		}
		lacking = spans.Without(lacking, h.spans)
	}
	slices.SortFunc(r.Takes, func(a, b Take) int { return cmp.Compare(a.From, b.From) })
	// A start truncates the log at damage that no copy can replace. An old gap that all copies share is harmless.
	r.From, r.Torn = min(r.From, own.end, own.damaged), own.torn || own.damaged != never
	r.Gaps = spans.Clip(lacking, max(r.From, x.Longest.Log.LogStartOffset), x.End)
}

// Replica returns the entry of a live copy, or nil.
func (x *Extension) Replica(c *model.Copy) *Replica {
	if i := slices.IndexFunc(x.Replicas, func(r Replica) bool { return r.Copy == c }); i >= 0 {
		return &x.Replicas[i]
	}
	return nil
}

// CutShort reports whether some replica has lost records. A partly written batch at the end of a replica does
// not count as a loss.
func (x *Extension) CutShort() bool {
	return len(x.Replicas) > 1 && (x.HighWatermark > x.End || slices.ContainsFunc(x.Replicas, func(r Replica) bool { return len(r.Takes) > 0 }))
}

// Complete reports whether a batch can safely be added at End, in the epoch of the last batch. That is so if no assigned
// replica can have another batch of that epoch there. A replica that diverged in an earlier epoch has none.
func (x *Extension) Complete() bool {
	return len(x.Absent) == 0 && !slices.ContainsFunc(x.Replicas, func(r Replica) bool {
		if r.Obstacle == Forked && x.Longest != nil {
			return r.Copy.Log.LatestEpoch() >= x.Longest.EpochAt(x.End-1)
		}
		return r.Obstacle != "" && r.Obstacle != Lagging
	})
}

// Request names records or fingerprints that must still be collected from a source broker.
type Request struct {
	bundle.Range
	Source *model.Copy
}

// Requests lists what must be collected for all replicas.
func (x *Extension) Requests() (list []Request) {
	for i := range x.Replicas {
		list = append(list, x.Replicas[i].Requests()...)
	}
	return list
}

// Requests lists what must be collected before a replica can be extended from bundles. Each range includes the
// batch before the missing records, so that a plan can verify that both logs are the same up to that point.
func (r *Replica) Requests() (list []Request) {
	if len(r.Takes) > 0 || r.Torn { // the plan keeps the replica's own batches after a hole
		if m := r.Copy.Log.Lacks(max(r.From-1, 0), never, bundle.Batches); m != nil && !m.Anew {
			list = append(list, Request{m.Range, r.Copy})
		}
	}
	for _, t := range r.Takes {
		log, from := t.Source.Log, max(t.From-1, 0)
		if m := log.Lacks(from, t.To, bundle.Batches); m != nil && !m.Anew {
			list = append(list, Request{m.Range, t.Source})
		}
		if m := log.Lacks(t.From, t.To, bundle.Records); m != nil && !m.Anew {
			list = append(list, Request{bundle.Range{Partition: m.Partition, From: t.From, To: t.To, Detail: bundle.Records}, t.Source})
		}
	}
	return list
}

// Running returns the replicas whose broker is running although the partition has had no leader since the crash.
// If the controllers crashed too, the metadata still shows every broker as running, so the files have to decide.
func Running(p *model.Partition) []*model.Copy {
	crash := p.PendingCrash()
	return slices.DeleteFunc(p.ReadableLive(), func(c *model.Copy) bool {
		registered := crash != nil && crash.Recorded && c.Broker.Known && unfenced(p.Cluster, c.Broker.ID)
		return c.Activity().IsStatedDown() || !registered && !c.Log.Partition.LogDir.InUse()
	})
}

func unfenced(cl *model.Cluster, id int32) bool {
	b := cl.State.Brokers[id]
	return b != nil && b.Events[len(b.Events)-1].Kind != kraft.Unregistered && !b.Events[len(b.Events)-1].Fenced
}

func absent(p *model.Partition) (ids []int32) {
	if last := p.Metadata.Last(); last != nil {
		for _, id := range last.Replicas {
			given := slices.ContainsFunc(p.Live(), func(c *model.Copy) bool { return c.Broker.Known && c.Broker.ID == id })
			if !given && !slices.Contains(p.Cluster.Dead, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// contradicted reports whether replicas have different records although their leader epochs agree. In that case
// the epochs cannot be trusted to compare the logs.
func contradicted(p *model.Partition) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool {
		return d.Kind == diff.SameEpochConflict || d.Kind == diff.ContentFork
	})
}

// never is an offset above all others.
const never = math.MaxInt64
