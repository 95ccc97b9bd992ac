package rebuild

import (
	"cmp"
	"slices"

	"kafsck/diff"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
	"kafsck/replica"
	"kafsck/replica/block"
)

// diskTopic is what the disks hold under one name and topic id.
type diskTopic struct {
	name       string
	id         wire.UUID // if no directory has a topic id, zero until one is assigned
	partitions map[int32]*diskPartition
	// liveBytes and strayBytes are the sizes of the logs that would become its replicas.
	liveBytes, strayBytes int64
	compacted             bool
	// tiered is set if a segment was ever uploaded, and remote if some partition has records in remote storage.
	tiered, remote bool
}

// diskPartition holds the copies that would become the replicas of one partition.
type diskPartition struct {
	*model.Partition
	copies []*model.Copy
	// best lists the equally good copies that may become the leader.
	best      []*model.Copy
	truncated []plan.Surplus
	epoch     int32 // the highest in any copy
	remote    bool  // it has records in remote storage
	// obstacle is why it cannot be rebuilt safely. It matters only if the topic is rebuilt.
	obstacle error
}

// survey reads all partitions and groups them into topics.
func (b *planner) survey() (topics []*diskTopic, err error) {
	setAside, byKey := setAsideBrokers(b.Cluster), map[[2]string]*diskTopic{}
	for p := range b.inc.Partitions(b.Ctx) {
		if b.opt.Seen != nil {
			b.opt.Seen(p)
		}
		if err := reinstate.Readable(b.Reader, p); err != nil {
			return nil, err
		}
		b.leaveDamage(p.Findings)
		if !p.Remote.Listed { // outdated metadata may have made the list seem needless
			p.Remote = b.inc.RemoteSegments(b.Ctx).ListOf(p)
			logstart.Judge(p, p.Copies...)
		}
		d := b.examine(p, setAside)
		if d == nil {
			continue
		}
		key := [2]string{p.Topic, p.TopicID}
		t := byKey[key]
		if t == nil {
			t = &diskTopic{name: p.Topic, partitions: map[int32]*diskPartition{}}
			t.id, _ = wire.ParseUUID(p.TopicID) // an empty id stays zero
			byKey[key], topics = t, append(topics, t)
		}
		t.add(d)
	}
	for _, t := range b.inc.TransactionLog(b.Ctx).Transactions {
		b.producerID = max(b.producerID, t.ProducerID)
	}
	return topics, b.Err()
}

// leaveDamage lists the damage that an ordinary plan repairs. A broker may not start until that is done.
func (b *planner) leaveDamage(findings []finding.Finding) {
	p := b.Plan
	first := len(p.Left) // earlier entries are of other partitions
	for f := range lists.Pointers(findings) {
		left := plan.Left{Code: string(f.Code), Partition: f.At.Partition, Why: "a rebuild repairs only the metadata", Next: "The verdict after the rebuild lists this repair."}
		if f.Severity >= finding.Damage && check.Planned(f) && !slices.Contains(p.Left[first:], left) {
			p.Left = append(p.Left, left)
		}
	}
}

func (t *diskTopic) add(d *diskPartition) {
	t.partitions[d.Number] = d
	t.tiered = t.tiered || d.Remote.Listed
	t.remote = t.remote || d.remote
	for _, c := range d.copies {
		t.compacted = t.compacted || reinstate.Compacted(d.Partition, c)
		size := c.Log.Bytes
		if d.remote { // it has records even if its local log is empty
			size = max(size, 1)
		}
		if c.State == replica.Live {
			t.liveBytes += size
		} else {
			t.strayBytes += size
		}
	}
}

// setAsideBrokers finds the brokers that were started with empty metadata. It recognizes them by most of their logs
// being -stray.
func setAsideBrokers(cl *model.Cluster) map[int32]bool {
	out := map[int32]bool{}
	for _, node := range cl.Brokers {
		count := map[logdir.DirState]int{}
		for _, d := range node.Dirs {
			for _, p := range d.Partitions {
				if p.LogBytes() > 0 {
					count[p.State]++
				}
			}
		}
		out[node.ID] = count[logdir.Stray] > count[logdir.Live]
	}
	return out
}

// examine chooses the replicas and the possible leaders of a partition. It returns nil if there is no replica.
func (b *planner) examine(p *model.Partition, setAside map[int32]bool) *diskPartition {
	d := &diskPartition{Partition: p, copies: p.Live(), epoch: -1}
	noneLive := len(d.copies) == 0
	for _, c := range p.Copies {
		defer c.Log.Release()
		b.noteProducers(c.Log)
		d.epoch = max(d.epoch, c.Log.LatestEpoch(), c.Log.Loaded.Latest())
		if c.Extra {
			d.obstacle = assemble.Refusef("broker %s has two directories of %s, and would not start. Repair that first with kafsck repair plan", c.Broker.Name, p.Name)
		}
	}
	strays := lists.Without(p.Copies, func(c *model.Copy) bool {
		// Any other -stray directory is a replica that was moved to another broker.
		return c.State != replica.Stray || c.Log.Partition.Renamed || c.Log.Partition.TopicCut || !noneLive && !setAside[c.Broker.ID]
	})
	for len(strays) > 0 {
		id := strays[0].Broker.ID
		onBroker := func(c *model.Copy) bool { return c.Broker.ID == id }
		if own := lists.Without(strays, func(c *model.Copy) bool { return !onBroker(c) }); !slices.ContainsFunc(d.copies, onBroker) {
			d.copies = append(d.copies, reinstate.Best(own))
		}
		strays = slices.DeleteFunc(strays, onBroker)
	}
	if len(d.copies) == 0 {
		return nil
	}
	d.obstacle = cmp.Or(d.obstacle, b.chooseLeaders(d), b.examineTier(d))
	return d
}

// chooseLeaders finds the copies that may lead, and what the others would truncate.
func (b *planner) chooseLeaders(d *diskPartition) error {
	best := reinstate.Best(d.copies)
	d.best = reinstate.Equals(d.copies, best)
	if r := &d.Ruling; r.Basis == model.LeaderByFlag && r.LeaderCopy != nil {
		best, d.best = r.LeaderCopy, []*model.Copy{r.LeaderCopy}
	}
	d.best = slices.DeleteFunc(d.best, func(c *model.Copy) bool { return !reinstate.IntactBeforeEnd(b.Reader, c.Log) || b.lacksRange(d, c) })
	// The plan that follows a rebuild repairs the end of a log, but an intact copy needs no repair.
	if intact := lists.Without(d.best, func(c *model.Copy) bool { return !reinstate.Intact(b.Reader, c.Log) }); len(intact) > 0 {
		d.best = intact
	}
	if len(d.best) == 0 {
		return assemble.Refusef("%s is the longest copy of %s, but it is damaged, or lacks offsets that another copy has. First repair the logs with kafsck repair plan, "+
			"without --rebuild-metadata, and then plan the rebuild on the result. Or choose another leader with --leader %s=BROKER", best.Dir, d.Name, d.Name)
	}
	for _, x := range d.Divergences {
		if x.Kind == diff.SameEpochConflict || x.Kind == diff.ContentFork {
			return assemble.Refusef("%s and %s have different records from offset %d on, which Kafka cannot detect from their leader epochs. "+
				"Save both with kafsck export, and move one of them out of its log directory", x.A.Dir, x.B.Dir, x.CommonEnd)
		}
	}
	for _, c := range d.copies {
		if c.State == replica.Stray && !reinstate.Intact(b.Reader, c.Log) {
			return assemble.Refusef("%s is damaged. Move it out of its log directory; the other replicas have its records", c.Dir)
		}
	}
	d.truncated = reinstate.Surpluses(b.Reader, d.Partition, d.best[0], d.copies)
	return nil
}

// lacksRange reports whether a copy has a gap that another copy could fill. A leader never fetches those records.
func (b *planner) lacksRange(d *diskPartition, c *model.Copy) bool {
	if c.State != replica.Live || d.Compacted() {
		return false
	}
	for _, a := range c.Log.Anomalies.Kept {
		if !c.Log.IsUnexplainedGap(a) {
			continue
		}
		for _, other := range d.copies {
			if other != c && b.Find(other.Log, a.From, (*block.Block).Whole) != nil {
				return true
			}
		}
	}
	return false
}
