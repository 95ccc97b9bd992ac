package predict

import (
	"context"
	"math"
	"slices"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/diff"
	"kafsck/incident/agreement"
	"kafsck/incident/commitment"
	"kafsck/incident/compare"
	"kafsck/incident/crash"
	"kafsck/incident/loss"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// Leaders tries each live replica as leader. The error is a failed read.
func Leaders(ctx context.Context, inc *model.Inputs, source *topics.Source, p *model.Partition, losses *loss.Finder) error {
	if p.Ruling.Removed || p.Metadata.Foreign {
		return nil
	}
	opt := inc.Options.Leadership
	w := &leaderPrediction{inc: inc, topics: source, Partition: p, losses: losses, opt: opt, pairs: map[[2]*model.Copy][]diff.Divergence{}}
	w.version, w.hint = p.Cluster.ReleaseFor(opt.Version, opt.VersionGiven)
	var err error
	p.Leadership, err = w.leadership(ctx)
	return err
}

// leaderPrediction is the working state of the prediction for one partition.
type leaderPrediction struct {
	inc    *model.Inputs
	topics *topics.Source
	*model.Partition
	losses  *loss.Finder
	opt     *model.LeaderOptions
	version broker.Version
	hint    *model.ReleaseHint
	starts  []loadedCopy
	pairs   map[[2]*model.Copy][]diff.Divergence
	epochs  map[position]int32 // the leader epoch of each commit; nil until it is needed

	eraMatters bool
}

func (w *leaderPrediction) leadership(ctx context.Context) (*model.Leadership, error) {
	p := w.Partition
	l := &model.Leadership{Version: w.version, Repaired: w.opt.Repaired, Hint: w.hint, Epoch: p.LatestEpoch(), Leader: -1}
	l.ZooKeeper = p.Cluster.StateFromZooKeeper()
	for _, c := range p.ReadableLive() {
		s, err := w.start(ctx, c)
		if err != nil {
			return nil, err
		}
		l.OldFormat = l.OldFormat || c.Log.HasLegacy && len(c.Log.Loaded) == 0
		w.starts = append(w.starts, s)
		if kind, certain := agreement.Of(p, c); certain && kind.Outdated() {
			l.ZooKeeperOlder = true
		}
	}
	if last := p.Metadata.Last(); last != nil {
		l.Known, l.Epoch = !p.Stale, max(l.Epoch, last.LeaderEpoch)
		l.Replicas, l.Leader, l.ISR, l.ELR, l.LastKnownELR = last.Replicas, last.Leader, last.ISR, last.ELR, last.LastKnownELR
	}
	if id, ok := w.inc.Options.Leaders[p.Name]; ok {
		l.Leader = id
	} else if l.Known && (l.Leader < 0 || p.PendingCrash() != nil) {
		outlook := crash.Outlook(p, false)
		l.Leader, l.MayLead, l.Awaited, l.Extend = -1, append([]int32{}, outlook.MayLead...), outlook.Awaited, p.NeedsExtension()
		isDead := func(id int32) bool { return slices.Contains(p.Cluster.Dead, id) }
		if p.PendingCrash() != nil && slices.ContainsFunc(slices.Concat(l.MayLead, l.Awaited), isDead) {
			l.WaitsForDead = true
			l.Awaited = nil
		}
	} else if l.Known && slices.Contains(p.Cluster.Dead, l.Leader) { // the controller has not replaced it yet
		l.MayLead = slices.DeleteFunc(append([]int32{}, l.ISR...), func(id int32) bool { return slices.Contains(p.Cluster.Dead, id) })
		l.Leader = -1
	}
	if p.Cluster.State != nil && p.Metadata.Topic != nil {
		l.Unclean = w.uncleanSetting(p.Metadata.Topic.Name)
	}
	w.absent(l)
	for i := range w.starts {
		c, err := w.candidacy(ctx, l, i)
		if err != nil {
			return nil, err
		}
		l.Candidates = append(l.Candidates, c)
	}
	l.EraMatters = w.eraMatters
	w.cutShort(l)
	rankCandidates(p, l)
	if best := l.Recommended(); best != nil {
		for f := range lists.Pointers(best.Followers) {
			if err := loss.FindKeptRepairSources(p, best.Copy, f.Copy, f.Kept); err != nil {
				return nil, err
			}
		}
	}
	return l, nil
}

// electionEpoch returns the epoch in which a replica would lead. The current leader keeps its epoch. An
// election adds one, and stopping the current leader another (PartitionChangeBuilder).
func electionEpoch(l *model.Leadership, c *model.Candidacy) int32 {
	more := int32(1)
	switch {
	case l.Known && c.Leads:
		more = 0
	case l.Known && l.Leader >= 0 && !c.Eligible:
		more = 2
	}
	return l.Epoch + min(more, math.MaxInt32-l.Epoch)
}

// cutShort finds the replicas that end below their own high watermark, and lists each for the candidates that lack
// its missing records too.
func (w *leaderPrediction) cutShort(l *model.Leadership) {
	for start := range lists.Pointers(w.starts) {
		c, state := start.copy, &start.asIs
		hw := c.Log.HighWatermark
		if hw == nil || *hw <= state.LogEnd || state.LogEnd < c.Log.LogEndOffset || c.End != model.EndFinal {
			continue
		}
		short := model.CutShort{Broker: c.Broker, LogEnd: state.LogEnd, HighWatermark: *hw}
		if f := c.Log.HighWatermarkFile; f != nil {
			short.File = f.Path
		}
		for x := range lists.Pointers(l.Candidates) {
			if x.State.LogEnd >= *hw && model.Continues(x.Copy, c) {
				continue
			}
			x.CutShort = append(x.CutShort, short)
		}
	}
}

// absent lists the assigned replicas that are not candidates, and other possible holders of lost records.
func (w *leaderPrediction) absent(l *model.Leadership) {
	eligible := model.Eligible(l.ISR, l.ELR, l.Replicas)
	var holders []int32
	p := w.Partition
	for c := range lists.Pointers(p.Changes) {
		if c.Unclean {
			holders = append(holders, model.AbsentHolders(p, c)...)
		}
	}
	asked := map[int32]bool{}
	for _, id := range slices.Concat(l.Replicas, holders, []int32{l.Leader}) {
		tried := slices.ContainsFunc(w.starts, func(s loadedCopy) bool { return s.copy.Broker.Is(id) })
		if asked[id] || tried || id < 0 || slices.Contains(p.Cluster.Dead, id) {
			continue
		}
		asked[id] = true
		a := model.AbsentReplica{Broker: id, Leads: id == l.Leader, Eligible: slices.Contains(eligible, id), Holds: slices.Contains(holders, id),
			LastKnown: l.Known && l.Leader < 0 && slices.Contains(l.LastKnownELR, id)}
		for _, c := range p.Live() {
			a.Unread = a.Unread || c.Broker.Is(id)
		}
		for _, cl := range w.inc.Clusters {
			for _, b := range cl.Brokers {
				if here := b.IDKnown && b.ID == id; here && cl == p.Cluster {
					a.HasDisk = true
				} else if here {
					a.Foreign = true
				}
			}
		}
		l.Absent = append(l.Absent, a)
	}
}

// eligible returns the brokers that become leader without an unclean election.
func (w *leaderPrediction) eligible(l *model.Leadership) []int32 {
	if l.MayLead != nil {
		return l.MayLead
	}
	return w.Ruling.Eligible
}

func (w *leaderPrediction) candidacy(ctx context.Context, l *model.Leadership, i int) (model.Candidacy, error) {
	s := &w.starts[i]
	c := s.copy
	out := model.Candidacy{Copy: c, State: s.asIs, CannotLead: s.offline, CutByStart: replica.Span{From: s.asIs.LogEnd, To: c.Log.LogEndOffset}}
	switch {
	case l.Known && c.Broker.Known && !slices.Contains(l.Replicas, c.Broker.ID):
		out.Unassigned, out.CannotLead = true, "the partition is no longer assigned to this broker"
	case w.opt.Repaired:
		out.State, out.CannotLead = s.repaired, ""
	case s.repairs:
		out.State, out.RepairFirst = s.repaired, true
	}
	if c.Broker.Known {
		out.Eligible = l.Known && slices.Contains(w.eligible(l), c.Broker.ID)
		out.Leads = c.Broker.ID == l.Leader
	}
	out.Epoch = electionEpoch(l, &out)
	var err error
	measured, end := c, out.State.LogEnd
	inStep := model.InSync(w.Partition, c)
	if inStep {
		measured = w.Ruling.LeaderCopy
		end, out.CutByStart = measured.Log.LogEndOffset, replica.Span{}
	}
	if out.Losses, out.CopiedLater, err = w.lossesIf(measured, end); err != nil {
		return out, err
	}
	if all := loss.WithRemoteParts(w.Partition, measured, out.Losses); len(all) > len(out.Losses) {
		loss.Sort(all)
		out.Losses = all
	}
	out.Lost = map[commitment.Grade]int64{commitment.Yes: 0, commitment.Unknown: 0, commitment.No: 0}
	for loss := range lists.Pointers(out.Losses) {
		if n := loss.Records; n != nil {
			out.Lost[loss.Committed] += *n
		}
	}
	for k := range w.starts {
		if k == i {
			continue
		}
		f, err := w.predictTruncation(s, &w.starts[k], out.Epoch)
		if err != nil {
			return out, err
		}
		if inStep && model.InSync(w.Partition, f.Copy) {
			f = model.FollowerFate{Copy: f.Copy, State: f.State, Offline: f.Offline, Base: -1, Truncation: broker.Truncation{To: f.State.LogEnd}}
		}
		out.Followers = append(out.Followers, f)
	}
	if err := w.findHoles(l, &out); err != nil {
		return out, err
	}
	if inStep && out.LostAll() == 0 {
		return out, nil // markers and group commits beyond its end were merely copied later
	}
	if err := w.findBrokenTransactions(ctx, &out); err != nil {
		return out, err
	}
	w.findStrandedGroups(ctx, &out)
	return out, nil
}

// lossesIf returns the records that other copies hold and that c lacks after its start, when its log ends at end. It
// reuses the partition's losses if c is the leader, and those of the candidates if there is no leader.
func (w *leaderPrediction) lossesIf(c *model.Copy, end int64) (losses []model.Loss, later int64, err error) {
	if end < c.Log.LogEndOffset {
		losses, _, err = w.losses.Under(Clip(w.Partition, c, end))
		loss.Sort(losses)
		return losses, 0, err
	}
	if later, err = w.copiedLater(c); err != nil {
		return nil, 0, err
	}
	p := w.Partition
	if p.LossBaseline() == c && p.Ruling.Judged {
		for _, l := range p.Losses {
			if l.Basis == "copy" {
				losses = append(losses, l.AsHeld())
			}
		}
		return losses, later, nil
	}
	for candidate := range lists.Pointers(p.Candidates) {
		if candidate.Leader == c.Broker {
			return candidate.Losses, later, nil
		}
	}
	losses, _, err = w.losses.Under(c)
	loss.Sort(losses)
	return losses, later, err
}

// copiedLater counts the offsets that are no loss because c's disk was copied too early
// to have them.
func (w *leaderPrediction) copiedLater(c *model.Copy) (int64, error) {
	var most int64
	for _, h := range w.ReadableLive() {
		if h == c || h.Log.LogEndOffset <= c.Log.LogEndOffset {
			continue
		}
		later, err := compare.CopiedLater(w.Partition, c, h, c.Log.LogEndOffset, h.Log.LogEndOffset)
		if err != nil {
			return 0, err
		}
		if later {
			most = max(most, h.Log.LogEndOffset-c.Log.LogEndOffset)
		}
	}
	return most, nil
}

// uncleanSetting is unclean.leader.election.enable as the predicted release applies it.
func (w *leaderPrediction) uncleanSetting(topic string) model.UncleanSetting {
	// metadata.version only bounds the release from below, so it cannot rule the setting out.
	if w.opt.VersionGiven && !w.Cluster.UsesZooKeeper() && !kafkacmd.KRaftUnclean.In(w.version) {
		return model.UncleanSetting{}
	}
	return w.inc.UncleanSetting(w.Cluster, topic)
}
