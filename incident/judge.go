package incident

import (
	"context"

	"kafsck/diff"
	"kafsck/kraft"
	"kafsck/replica"
)

// judge makes the story of one partition.
func (inc *Incident) judge(ctx context.Context, g *partitionDirs) *Partition {
	p := &Partition{Name: g.name, Topic: g.topic, Number: g.number, Cluster: g.cluster}
	if !g.id.IsZero() {
		p.TopicID = g.id.String()
	}
	defer func() { p.Errors = unreported(p.Errors, inc.Case.Errors) }()
	inc.readCopies(ctx, g, p)
	defer func() {
		for _, c := range p.Copies {
			if c.Log != nil {
				c.Log.Release()
			}
		}
	}()
	j := &judgement{ctx: ctx, inc: inc, p: p, g: g}
	j.known = j.lookUpMetadata()
	j.dropStaleWatermarks()
	if inc.opt.Starts != nil {
		defer j.listStarts()
	}
	j.findPolicy()
	j.dropReplacedSegments()
	j.classifyEnds()
	if inc.opt.FilesOnly {
		j.checkCopies(ctx)
		return p
	}
	j.correctEpochs(ctx)
	if err := j.findLeader(); err != nil {
		j.abandon(err)
		return p
	}
	j.checkCopies(ctx)
	if !inc.opt.Compare || ctx.Err() != nil {
		return p
	}
	if err := j.compareReplicas(); err != nil {
		j.abandon(err)
		return p
	}
	if err := j.findLosses(); err != nil {
		j.abandon(err)
	}
	p.nameAbsentHolders()
	if inc.opt.Leadership != nil {
		if err := j.predictLeaders(ctx); err != nil {
			j.abandon(err)
		}
	}
	if inc.opt.Starts != nil {
		if err := j.predictStarts(); err != nil {
			j.abandon(err)
		}
	}
	if inc.opt.Tell {
		p.reportComparison()
	}
	return p
}

// judgement is the working state of one partition.
type judgement struct {
	inc   *Incident
	p     *Partition
	g     *partitionDirs
	known *partitionMetadata
	// ctx ends the reading of internal topics, which is done when first asked for.
	ctx context.Context

	retried []replica.Span // lost offsets whose records the leader has at other offsets

	placed     []placed // group commits on a line, see commits
	unplaced   []Commit // those that cannot be placed
	placedOnce bool
	tieredRuns []tieredRun
	tieredOnce bool
	byProducer map[int64][]LoggedTransaction
}

// partitionMetadata is what the cluster metadata say of the partition.
type partitionMetadata struct {
	topic   *kraft.Topic
	part    *kraft.Partition // nil when the metadata do not know it
	removed bool
	// foreign: the metadata know the topic's name under another id only.
	foreign bool
	// owner is the topic that has this id by the metadata, "" where that is this one: then the
	// partition is foreign, too.
	owner string
}

func (k *partitionMetadata) last() *kraft.Change {
	if k.part == nil || len(k.part.Changes) == 0 {
		return nil
	}
	return &k.part.Changes[len(k.part.Changes)-1]
}

func (j *judgement) abandon(err error) {
	j.p.Errors = append(j.p.Errors, failedRead(j.p.Name, err))
	j.p.Ruling.Judged = false
	j.p.Ruling.Reason = "a copy could not be read: " + err.Error()
	j.p.Divergences, j.p.Losses, j.p.Candidates = nil, nil, nil
}

// lookUpMetadata finds the partition in the metadata: by topic id, else by name among
// the topics that exist.
func (j *judgement) lookUpMetadata() *partitionMetadata {
	k := &partitionMetadata{}
	m := j.g.cluster.Metadata
	if m == nil {
		return k
	}
	id := j.g.id
	if id.IsZero() {
		for _, t := range m.TopicByName(j.g.topic) {
			if t.RemovedAt < 0 {
				id = t.ID
			}
		}
	}
	if id.IsZero() {
		return k
	}
	t := m.Topics[id]
	if t != nil && t.Name != j.g.topic && !j.g.nameMayBeCut() {
		k.foreign, k.owner = true, t.Name
		return k
	}
	part := m.Partitions[kraft.PartitionID{Topic: id, Partition: j.g.number}]
	if part != nil {
		j.p.Changes = part.Changes
	}
	if t == nil {
		k.foreign = len(m.TopicByName(j.g.topic)) > 0
		return k
	}
	k.topic = t
	if t.RemovedAt >= 0 {
		k.removed = true
		return k
	}
	k.part = part
	return k
}

func (j *judgement) latestEpoch() int32 {
	latest := int32(-1)
	for _, c := range j.readableLive() {
		latest = max(latest, c.Log.LatestEpoch())
	}
	return latest
}

// compareReplicas compares the live replicas: each with the ruling leader, or all pairs
// where nobody rules or the leader's disk is absent.
func (j *judgement) compareReplicas() error {
	p := j.p
	if p.Ruling.Removed || j.known.foreign {
		return nil
	}
	live := j.readableLive()
	if leader := p.Ruling.leaderCopy; leader != nil && p.Ruling.Judged {
		for _, c := range live {
			if c != leader {
				if err := j.comparePair(leader, c, leader); err != nil {
					return err
				}
			}
		}
		return j.compareDuplicates(leader)
	}
	for i, a := range live {
		for _, b := range live[i+1:] {
			if err := j.comparePair(a, b, nil); err != nil {
				return err
			}
		}
	}
	return j.compareDuplicates(nil)
}

// compareDuplicates compares each second live directory of a broker with the one that it is to keep.
func (j *judgement) compareDuplicates(leader *Copy) error {
	for _, c := range j.readableLive() {
		for _, o := range j.p.Copies {
			if !o.Extra || o.Broker != c.Broker || !o.readable() {
				continue
			}
			leads := leader
			if leader != c {
				leads = nil
			}
			if err := j.comparePair(c, o, leads); err != nil {
				return err
			}
		}
	}
	return nil
}

func (j *judgement) readableLive() []*Copy {
	var out []*Copy
	for _, c := range j.p.Live() {
		if c.readable() {
			out = append(out, c)
		}
	}
	return out
}

func (j *judgement) comparePair(a, b, leader *Copy) error {
	opt := diff.Options{Ruler: -1, Compacted: j.p.Ruling.Policy == compactPolicy, All: j.inc.opt.All}
	if leader == a {
		opt.Ruler = 0
	}
	ds, err := diff.Pair(a.Content(), b.Content(), opt)
	if err != nil {
		return err
	}
	for _, d := range ds {
		if err := j.markCopySkew(&d, [2]*Copy{a, b}); err != nil {
			return err
		}
		if d.Kind == diff.Compaction && !opt.All {
			continue
		}
		j.p.Divergences = append(j.p.Divergences, Divergence{Divergence: d, A: a, B: b, Ruled: leader == a})
	}
	return nil
}
