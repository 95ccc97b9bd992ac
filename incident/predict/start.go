package predict

import (
	"cmp"
	"context"
	"math"
	"path"
	"slices"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/incident/agreement"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// StartOptions say how brokers are started.
type StartOptions struct {
	broker.StartOptions
	// VersionGiven is set if the user named the release. Otherwise Cluster.ReleaseFor chooses it.
	VersionGiven bool
	// AnyRelease skips the check that the release can read the metadata. It is for callers that use the release only to
	// know Kafka's behaviour and commands.
	AnyRelease bool
	// OneBroker treats all log directories among the inputs as disks of one broker, whatever their meta.properties say.
	OneBroker bool
	// ByServerLogs doubts the start of a broker whose last one failed. It is not for files that have been repaired since.
	ByServerLogs bool
}

// StartBrokers predicts the next start of every broker. The failed reads are in each Started.Errors; the
// error is that of the context.
func StartBrokers(inc *model.Inputs, ctx context.Context, opt StartOptions) (*model.Starts, error) {
	out := &model.Starts{ByDir: map[*logdir.Partition]model.StartedDir{}}
	for _, cl := range inc.Clusters {
		for _, b := range slices.Concat(cl.Brokers, cl.Earlier) { // somebody may be about to go back to an earlier copy
			out.Brokers = append(out.Brokers, &model.BrokerStart{Broker: cl.BrokerRefs[b], Cluster: cl, Started: &broker.Started{Broker: b}})
		}
	}
	if opt.OneBroker && len(out.Brokers) > 1 {
		first := out.Brokers[0]
		one := *first.Started.Broker
		one.Dirs = nil
		for _, b := range inc.Case.Brokers {
			one.Dirs = append(one.Dirs, b.Dirs...)
		}
		first.Started.Broker = &one
		out.Brokers = out.Brokers[:1]
	}
	starters := map[*model.Cluster]*quorum.Starter{}
	for _, cl := range inc.Clusters {
		starters[cl] = quorum.NewStarter(inc, cl)
		starters[cl].AnyRelease = opt.AnyRelease
		starters[cl].ReleaseNamed = starters[cl].ReleaseNamed || opt.VersionGiven
	}
	opt.Unread = reader.UnreadRanges(ctx, inc)
	for i, node := range out.Brokers {
		o := opt.StartOptions
		o.Version, _ = node.Cluster.ReleaseFor(o.Version, opt.VersionGiven)
		s, err := starters[node.Cluster].Start(ctx, node.Broker, node.Started.Broker, o)
		if err != nil {
			return nil, err
		}
		out.Brokers[i] = s
		for _, d := range s.Dirs {
			for _, sp := range d.Partitions {
				out.ByDir[sp.Partition] = model.StartedDir{Start: s, Dir: d, Partition: sp}
			}
		}
	}
	for _, starter := range starters {
		starter.MarkBlocked(out.Brokers)
	}
	if opt.ByServerLogs {
		doubtFailedStarts(inc, out.Brokers)
	}
	slices.SortStableFunc(out.Brokers, func(a, b *model.BrokerStart) int {
		return cmp.Or(cmp.Compare(a.Broker.ID, b.Broker.ID), cmp.Compare(a.Broker.Name, b.Broker.Name))
	})
	return out, nil
}

// doubtFailedStarts adds the failure in a broker's server log to a start that the files allow.
func doubtFailedStarts(inc *model.Inputs, starts []*model.BrokerStart) {
	for _, s := range starts {
		for _, x := range inc.Lines.FailedStarts {
			if allowed := !s.Stops() && s.Doubt == ""; allowed && (x.Broker == s.Broker.Name || x.Broker == "") {
				s.DoubtFile = x.Source()
				s.Doubt = x.Summary()
			}
		}
	}
}

// Starts sets p.Starts, which says what the next start does to the records in each of the partition's directories.
func Starts(inc *model.Inputs, p *model.Partition) error {
	for _, m := range p.Dirs {
		ps := startOf(inc, p, m.Dir)
		if ps == nil {
			continue
		}
		if ps.Loaded != nil {
			if err := droppedAtStart(inc, p, m.Dir, ps); err != nil {
				return err
			}
			if err := predictFollowing(inc, p, m.Dir, ps); err != nil {
				return err
			}
			discountCopying(p, ps)
		}
		p.Starts = append(p.Starts, ps)
	}
	return nil
}

// startOf returns the start of a directory, without the effect on its records.
func startOf(inc *model.Inputs, p *model.Partition, dir *logdir.Partition) *model.PartitionStart {
	at, ok := inc.Options.Starts.ByDir[firstListing(p, dir)]
	if !ok {
		return nil
	}
	ps := &model.PartitionStart{StartedPartition: at.Partition, Start: at.Start, Dir: at.Dir, Compacted: p.Compacted(), RemovedAt: -1}
	if p.Metadata.Removed {
		ps.RemovedAt = p.Metadata.Topic.RemovedAt
	}
	for _, c := range p.Copies {
		if kind, certain := agreement.Of(p, c); certain && p.DirOf(c) == dir {
			ps.Disagreement = kind
		}
	}
	return ps
}

// firstListing returns the listing of a directory for which the start was predicted.
func firstListing(p *model.Partition, dir *logdir.Partition) *logdir.Partition {
	for _, m := range p.Dirs {
		if m.Dir == dir && m.FirstListing != nil {
			return m.FirstListing
		}
	}
	return dir
}

// ListStarts adds the directories of a partition that could not be judged.
func ListStarts(inc *model.Inputs, p *model.Partition) {
	for _, m := range p.Dirs {
		known := slices.ContainsFunc(p.Starts, func(s *model.PartitionStart) bool { return s.Partition == firstListing(p, m.Dir) })
		if ps := startOf(inc, p, m.Dir); ps != nil && !known {
			p.Starts = append(p.Starts, ps)
		}
	}
}

// droppedAtStart finds the records that a start removes with the files of a directory.
func droppedAtStart(inc *model.Inputs, p *model.Partition, dir *logdir.Partition, ps *model.PartitionStart) error {
	for c := range p.ReadableCopies {
		if c.Dir != dir.Dir || p.DirOf(c) != dir || c.State == replica.Prestart {
			continue
		}
		for i, seg := range c.Log.Segments {
			if seg.Log == nil {
				continue
			}
			action, position, ok := removalOf(ps.StartedPartition, path.Base(seg.Log.Path))
			if !ok {
				continue
			}
			ranges, err := model.SpansFrom(c, i, position)
			if err != nil {
				return err
			}
			own := c.State == replica.State(dir.State.String()) || c.State == replica.Replaced && !action.Replaced
			if own && ps.DeletesStray() {
				for _, s := range ranges {
					n, err := model.CountRecords(c, s)
					if err != nil {
						return err
					}
					ps.StrayRecords += n
				}
			} else if own && (dir.State == logdir.Live || dir.State == logdir.Future) {
				if err := addCut(&ps.Cut, c, i, action, position, ranges); err != nil {
					return err
				}
			}
			if len(ranges) == 0 {
				continue
			}
			list, err := lostWith(inc, p, c, ranges)
			if err != nil {
				return err
			}
			for _, g := range list {
				g.File, g.State, g.Action = seg.Log.Path, c.State, action
				ps.Gone = append(ps.Gone, g)
			}
		}
	}
	return nil
}

// removalOf finds the action by which a start deletes or truncates a .log file, and the byte position from which it
// does.
func removalOf(sp *broker.StartedPartition, name string) (action broker.Action, position int64, ok bool) {
	if sp.DeletesStray() {
		return broker.Action{Action: broker.ActDelete, File: name, Why: sp.Stray}, 0, true
	}
	for _, x := range sp.Actions {
		if x.File != name || x.Bytes == 0 { // splitting a segment removes no bytes
			continue
		}
		switch x.Action {
		case broker.ActDelete, broker.ActMarkDeleted:
			return x, 0, true
		case broker.ActTruncate:
			return x, x.Position, true
		}
	}
	if sp.Partition.State == logdir.Delete {
		return broker.Action{Action: broker.ActDelete, File: name, Why: "the whole directory is queued for deletion"}, 0, true
	}
	return broker.Action{}, 0, false
}

// lostWith returns the records in some ranges of c that the leader lacks. If there is no leader, or c is the leader, it
// returns those that no other live replica holds.
func lostWith(inc *model.Inputs, p *model.Partition, c *model.Copy, ranges []replica.Span) (out []model.GoneRecords, err error) {
	deleted := func(c *model.Copy) bool {
		at, ok := inc.Options.Starts.ByDir[firstListing(p, p.DirOf(c))]
		return ok && at.Partition.DeletesStray()
	}
	if leader := p.LossBaseline(); p.Ruling.Judged && leader != nil && leader != c && !deleted(leader) {
		return model.LossesWith(p.Losses, c, ranges)
	}
	for _, other := range p.ReadableLive() {
		if other == c || deleted(other) {
			continue
		}
		if other.Log.Empty() {
			if other.Dir == c.Dir && c.State == replica.Deleted { // retention has just emptied its own log
				unexpired := replica.Span{From: other.Log.LogStartOffset, To: math.MaxInt64}
				ranges = spans.Intersect(ranges, spans.Merge(append(p.ReplacedBelowSegments(other, c), unexpired)))
			}
			continue
		}
		missing, err := diff.MissingWith(other.Content(), c.Content(), other.Log.LogStartOffset, p.DiffOptions())
		if err != nil {
			return nil, err
		}
		ranges = spans.Intersect(ranges, spans.Merge(append(p.ReplacedBelowSegments(other, c), diff.SpansOf(missing)...)))
	}
	if last := lists.LastOrNil(c.Log.Lineage); c.State == replica.Live && (last == nil || last.To >= c.Log.LogStartOffset) {
		// Records below the log start have expired already, so nobody misses them. If the entire log lies below it, the
		// log start offset itself is in doubt, and the records count.
		ranges = spans.Clip(ranges, c.Log.LogStartOffset, max(c.Log.LogEndOffset, c.Log.LogStartOffset))
	}
	for _, s := range ranges {
		n, err := model.CountRecords(c, s)
		if err != nil {
			return nil, err
		}
		if n > 0 {
			out = append(out, model.GoneRecords{From: s.From, To: s.To, Records: n, Committed: commitment.Unknown})
		}
	}
	return out, nil
}
