package incident

import (
	"context"
	"slices"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/logdir"
)

// A partition of an internal topic is needed twice: it is judged like any other, and its records
// are evidence about the others. Whichever need comes first reads it for both.
type sharedRead struct {
	mu       sync.Mutex
	evidence *model.Partition // a copy that later stages do not change
	pending  *model.Partition // nil once the pipeline has taken it
	ready    bool             // see prepare
}

// isShared reports whether both needs can arise for a partition.
func (inc *Incident) isShared(ref reader.Ref) bool {
	_, internal := internaltopic.TopicOf(ref.Topic)
	if !internal || len(ref.Brokers) == 0 {
		return false
	}
	return inc.opt.Compare && !inc.opt.FilesOnly && (inc.opt.Match == nil || inc.opt.Match(ref.Topic, ref.Number))
}

// sharedReads is no sync.Map, because the compiler would generate that type's methods again in every package that sees an
// Incident.
type sharedReads struct {
	mu    sync.Mutex
	byKey map[*logdir.Partition]*sharedRead
}

func (all *sharedReads) of(g *reader.PartitionDirs) *sharedRead {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byKey == nil {
		all.byKey = map[*logdir.Partition]*sharedRead{}
	}
	key := g.Key()
	if all.byKey[key] == nil {
		all.byKey[key] = new(sharedRead)
	}
	return all.byKey[key]
}

// readShared reads a partition unless that has been done, and calls use with the result locked.
func (inc *Incident) readShared(ctx context.Context, g *reader.PartitionDirs, tap reader.Tap, use func(*sharedRead)) {
	s := inc.shared.of(g)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.evidence != nil {
		use(s)
		return
	}
	s.pending, s.ready = inc.prepare(ctx, g, tap)
	s.evidence = evidenceOf(s.pending)
	use(s)
	if ctx.Err() != nil {
		s.evidence = nil // incomplete
	}
}

func evidenceOf(p *model.Partition) *model.Partition {
	e := *p
	e.Copies, e.Findings, e.Undetermined, e.Errors = nil, nil, nil, nil
	e.Crashes = slices.Clone(p.Crashes)
	for _, c := range p.Copies {
		own := *c
		if e.Copies = append(e.Copies, &own); c == p.Ruling.LeaderCopy {
			e.Ruling.LeaderCopy = &own
		}
		if c.Err != nil {
			e.Errors = append(e.Errors, model.FailedRead(c.Dir, c.Err))
		} else {
			c.Log.Coarsen()
		}
	}
	return &e
}

// prepareOnce is prepare for the pipeline.
func (inc *Incident) prepareOnce(ctx context.Context, g *reader.PartitionDirs) (p *model.Partition, ready bool) {
	if inc.isShared(g.Ref()) {
		inc.readShared(ctx, g, nil, func(s *sharedRead) { p, ready, s.pending = s.pending, s.ready, nil })
	}
	if p == nil {
		return inc.prepare(ctx, g, nil)
	}
	return p, ready
}

// readEvidence reads a partition of an internal topic and finds its leader.
func (inc *Incident) readEvidence(ctx context.Context, g *reader.PartitionDirs, tap reader.Tap, work *model.Work) (p *model.Partition) {
	if inc.isShared(g.Ref()) {
		inc.readShared(ctx, g, tap, func(s *sharedRead) { p = new(*s.evidence) })
		p.Errors = unreported(p.Errors, inc.Case.Errors)
		return p
	}
	name := g.Ref().Topic
	sub := &Incident{Case: inc.Case, Clusters: inc.Clusters, slots: inc.slots, opt: Options{
		Background: inc.opt.Background, Leaders: inc.opt.Leaders, MinISR: inc.opt.MinISR, Progress: work.Add,
		Quick: inc.opt.Quick, QuickProbeBytes: inc.opt.QuickProbeBytes,
		Match: func(topic string, _ int32) bool { return topic == name }}}
	p, ready := sub.prepare(ctx, g, tap)
	sub.conclude(ctx, p, ready)
	for c := range p.ReadableCopies {
		c.Log.Coarsen()
	}
	return p
}

// needsCommits reports whether judging these partitions will ask for group commits. The pipeline
// then has __consumer_offsets decoded while it is read for the first time. A quick run waits until a
// partition asks, because often none does.
func (inc *Incident) needsCommits(list []*reader.PartitionDirs) bool {
	waits := inc.opt.Quick || inc.opt.OffsetsPartitions != nil
	seeksLosses := inc.opt.Compare && !inc.opt.FilesOnly && !inc.opt.DivergencesOnly
	return seeksLosses && !waits && slices.ContainsFunc(list, func(g *reader.PartitionDirs) bool {
		return !slices.Contains(model.InternalTopics, g.Ref().Topic)
	})
}
