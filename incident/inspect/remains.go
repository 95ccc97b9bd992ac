package inspect

import (
	"cmp"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// FindRemains fills in p.Remains. It needs the leader, and the result of CheckCopies.
func FindRemains(p *model.Partition) {
	switch {
	case len(p.Unserved) > 0:
		p.Remains = remainsOfTopic(p, model.RemovedAsStray, slices.DeleteFunc(p.Directories(), func(c *model.Copy) bool {
			return !slices.ContainsFunc(p.Unserved, func(d model.UnservedDir) bool { return d.Dir == c.Dir })
		}))
	case p.Removal == model.RemovedAsStray && p.NameTaken:
		// The current topic has these records, or may have replaced the old one on purpose.
	case p.Removal != "":
		p.Remains = remainsOfTopic(p, p.Removal, p.Directories())
	default:
		p.Remains = remainsOfRetention(p)
	}
}

func remainsOfTopic(p *model.Partition, why model.Removal, copies []*model.Copy) *model.Remains {
	if copies = slices.DeleteFunc(copies, func(c *model.Copy) bool { return c.Log.Empty() }); len(copies) == 0 {
		return nil
	}
	fullest := model.Fullest(copies)
	branches := model.Branches(fullest, copies)
	r := &model.Remains{Why: why, NameTaken: p.NameTaken, Diverged: len(branches) > 0}
	r.InBundle = slices.ContainsFunc(append(branches, model.Branch{Copy: fullest, To: fullest.Log.LogEndOffset}), func(b model.Branch) bool {
		return b.Copy.Log.Lacks(b.From, b.To, bundle.Records) != nil
	})
	if t := p.Metadata.Topic; t != nil {
		r.DeletedMs = max(t.RemovedMs, 0)
	}
	// LogManager.deleteLogs takes the delay from the broker's defaults, whatever the topic had set.
	defaults := p.Cluster.TopicConfig("")
	for _, c := range copies {
		r.Brokers = lists.AppendNew(r.Brokers, c.Broker)
		r.Missed = r.Missed || c.State == replica.Live
		pending := c.State == replica.Live && (p.Cluster.DeletionPending(p.Topic) || p.Cluster.Metadata != nil && p.Cluster.DeletesStrays())
		if r.Pending = r.Pending || pending; pending || c.State == replica.Delete {
			addDelay(r, defaults.OnBroker(c.Broker.ID))
		}
	}
	for _, b := range branches {
		addRecords(p, r, b.Copy, b.From, b.To)
	}
	if addRecords(p, r, fullest, fullest.Log.LogStartOffset, fullest.Log.LogEndOffset); r.Records == 0 {
		return nil
	}
	return r
}

// remainsOfRetention finds .deleted segments below the log start offset. The cleaner and truncation leave such
// files too, but at or above that offset.
func remainsOfRetention(p *model.Partition) *model.Remains {
	live := p.ReadableLive()
	if len(live) == 0 || !slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.State == replica.Deleted }) || p.Tiered() {
		return nil
	}
	served := cmp.Or(p.Ruling.LeaderCopy, model.Fullest(live))
	start := served.Log.LogStartOffset
	r := &model.Remains{Why: model.RemovedByRetention}
	for _, c := range live {
		if p.EarlierOf(c, start).Deleted != nil {
			r.Brokers = lists.AppendNew(r.Brokers, c.Broker)
			addDelay(r, p.Config().OnBroker(c.Broker.ID))
		}
	}
	e := p.Earliest(served, start)
	r.InBundle = e.Dir.Log.Partition.Collected != nil
	own := e.Dir.Log
	if len(own.Segments) > 0 && own.Segments[0].BaseOffset < start {
		addRecords(p, r, e.Dir, own.Segments[0].BaseOffset, start)
		start = own.Segments[0].BaseOffset
	}
	if e.Deleted != nil {
		addRecords(p, r, e.Deleted, e.From, min(start, e.Deleted.Log.LogEndOffset))
	}
	if !r.Queued || r.Records == 0 {
		return nil
	}
	return r
}

func addDelay(r *model.Remains, config clusterstate.TopicConfig) {
	if s := config.Get(clusterstate.FileDeleteDelayMs); !r.Queued || s.Int() < r.DelayMs {
		r.Queued, r.DelayMs, r.DelayAssumed = true, s.Int(), s.Assumed && !s.Dynamic()
	}
}

// addRecords counts the records of a copy in [from, to), or their offsets if that would need more reading.
func addRecords(p *model.Partition, r *model.Remains, c *model.Copy, from, to int64) {
	n, exact, err := model.EstimateRecords(c, replica.Span{From: from, To: to})
	failedRead(p, c.Dir, err)
	r.Records, r.Estimated = r.Records+n, r.Estimated || !exact
}
