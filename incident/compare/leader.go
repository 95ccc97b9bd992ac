package compare

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// findPolicy decides whether the topic is compacted. It uses cleanup.policy if the running cluster or its stored state gives it,
// or if server.properties makes compact the default. Otherwise it looks for signs of compaction: an entry in
// cleaner-offset-checkpoint, a batch with fewer records than offsets, or the name of an internal topic.
func findPolicy(p *model.Partition) {
	r := &p.Ruling
	r.Policy, r.PolicySource = model.DeletePolicy, "default"
	asked := askedPolicy(p)
	switch s := p.Config().Get(clusterstate.CleanupPolicy); {
	case strings.Contains(asked, model.CompactPolicy) && !s.Dynamic():
		r.Policy, r.PolicySource = model.CompactPolicy, string(model.LeaderByCluster)
		return
	case s.Origin == clusterstate.ServerProperties && !s.Assumed && s.Has(model.CompactPolicy):
		r.Policy, r.PolicySource = model.CompactPolicy, string(s.Origin)
		return
	case s.Dynamic():
		r.PolicySource = "metadata"
		if s.Has(model.CompactPolicy) {
			r.Policy = model.CompactPolicy
		}
		return
	case endOfCompaction(p) != nil: // the topic's own setting was deleted, and the signs below are from before that
		return
	}
	for _, c := range p.Copies {
		if c.Log == nil || c.State != replica.Live && (p.Removal == "" || p.NameTaken) { // the checkpoint has no topic ids, so its entry may be of another topic
			continue
		}
		if c.Log.Partition.LogDir.Named(p.Topic, p.Number).Cleaner().IsListed() {
			inferPolicyFromLine(p)
			return
		}
	}
	for c := range p.ReadableCopies {
		// Once the settings are gone with the topic, a gap inside a segment is the cleaner's work too.
		isDeleted := p.Removal != "" && p.Metadata.Topic == nil
		if c.Log.Sparse || (isDeleted && c.Log.Anomalies.Counts[anomaly.Gap] > 0) {
			r.Policy, r.PolicySource = model.CompactPolicy, "batches"
			return
		}
	}
	switch {
	case slices.Contains(model.InternalTopics, p.Topic):
		r.Policy, r.PolicySource = model.CompactPolicy, "internal-topic"
	case mayHaveRemovedBatches(p):
		r.Policy, r.PolicySource = model.CompactPolicy, "batches"
		r.PolicyDoubted = true
	}
}

// askedPolicy returns the cleanup.policy that the running cluster has given, or "". A topic without compaction may have had it
// earlier, so the files still decide then.
func askedPolicy(p *model.Partition) string {
	state := model.SurveyOf(p)
	if state == nil || state.Settings == nil || model.IsOtherTopic(p, state) {
		return ""
	}
	return state.Settings.CleanupPolicy
}

// FindLeader decides the leader: --leader, else the metadata unless they are stale, else a guess. The
// error is a failed read.
func FindLeader(inc *model.Inputs, p *model.Partition) error {
	r := &p.Ruling
	r.Judged = true
	metadata := &p.Metadata
	last := metadata.Last()
	if id, ok := inc.Options.Leaders[p.Name]; ok {
		r.Basis, r.Why = model.LeaderByFlag, "chosen with --leader"
		setLeader(p, id)
		return nil
	}
	switch {
	case p.HasUnknownIdentity():
	case metadata.Removed:
		r.Removed = true
		r.Why = "according to the cluster metadata, the topic was deleted (" + p.Cluster.Numbering().Position(metadata.Topic.RemovedAt) + ")"
		return nil
	case metadata.Owner != "":
		r.Why = "according to the cluster metadata, the topic id belongs to topic " + metadata.Owner
		return nil
	case metadata.Foreign:
		r.Why = "the cluster metadata has no topic with this id, and the topic name belongs to a topic with another id"
		return nil
	case p.IsEmptyLeftover():
		r.Why = "the cluster metadata has no such topic, and its directories have no records"
		return nil
	case last == nil && p.Cluster.State != nil && len(p.Live()) > 0:
		p.Stale = true
	case last != nil && (last.Uncertain || p.LatestEpoch() > last.LeaderEpoch):
		p.Stale = true
	}
	if last == nil || p.Stale {
		return guessLeader(p)
	}
	r.Eligible = model.Eligible(last.ISR, last.ELR, last.Replicas)
	r.Basis = model.LeaderByMetadata
	if len(last.ISR) == 1 && len(p.Cluster.State.Brokers) == 0 && p.Cluster.IsFromRebuild(last) {
		r.Why = "it is the only in-sync replica in the rebuilt metadata, so it is elected when it starts"
		setLeader(p, last.ISR[0])
		return nil
	}
	if last.Leader < 0 {
		r.Grounds = fmt.Sprintf("(epoch %d, ISR %s, ELR %s)", last.LeaderEpoch, model.IdList(last.ISR), model.IdList(last.ELR))
		if p.Cluster.StateFromZooKeeper() { // which has no ELR
			r.Grounds = fmt.Sprintf("(epoch %d, ISR %s)", last.LeaderEpoch, model.IdList(last.ISR))
		}
		r.Why = "the cluster metadata has no leader " + r.Grounds
		return nil
	}
	if p.IsDestroyed() {
		r.Why = "no disk has a replica of it any more"
		return nil
	}
	if next := successorOfDead(p, last); next != nil {
		r.Why = fmt.Sprintf("the disk of the leader, broker %d, is dead, and it has the longest log of the other in-sync replicas", last.Leader)
		setLeader(p, next.Broker.ID)
		return nil
	}
	if next := runningSuccessor(p, last); next != nil {
		r.Why = fmt.Sprintf("the leader, broker %d, is down and has lost the end of its log, and this is the longest of the running in-sync replicas", last.Leader)
		setLeader(p, next.Broker.ID)
		return nil
	}
	r.Why = fmt.Sprintf("the cluster metadata names it as leader in epoch %d, with ISR %s", last.LeaderEpoch, model.IdList(last.ISR))
	setLeader(p, last.Leader)
	if r.LeaderCopy != nil {
		copiedBeforeElection(p, last)
	}
	return nil
}

// successorOfDead returns the in-sync replica that stands in for a leader whose disk is dead, or nil. A replica
// that was out of sync cannot, because comparing with it would hide what the dead disk alone had.
func successorOfDead(p *model.Partition, last *kraft.Change) (longest *model.Copy) {
	if !slices.Contains(p.Cluster.Dead, last.Leader) {
		return nil
	}
	for _, c := range p.ReadableLive() {
		if c.Broker.In(last.ISR) && (longest == nil || c.Log.LogEndOffset > longest.Log.LogEndOffset) {
			longest = c
		}
	}
	return longest
}

// runningSuccessor returns the running in-sync replica that takes over from a leader which has just lost power, or nil. The
// controller fences that leader only when its session expires, and does not let it register again before.
func runningSuccessor(p *model.Partition, last *kraft.Change) *model.Copy {
	live := p.ReadableLive()
	leader, found := lists.Find(live, func(c *model.Copy) bool { return c.Broker.Is(last.Leader) })
	if !found || !leader.Activity().LooksStopped {
		return nil
	}
	running := lists.Filter(live, func(c *model.Copy) bool {
		return c.Activity().Serves() && c.Broker.In(last.ISR) && model.Continues(c, leader)
	})
	if len(running) == 0 {
		return nil
	}
	return model.Longest(running)
}

// setLeader sets the leader and finds its live replica among the inputs.
func setLeader(p *model.Partition, id int32) {
	r := &p.Ruling
	r.Leader = new(model.NodeRef(id))
	for _, c := range p.Live() {
		if c.Broker.Is(id) {
			if !c.Readable() {
				r.Judged, r.Reason = false, fmt.Sprintf("the log of the leader, broker %d, could not be read: %v", id, c.Err)
				return
			}
			r.LeaderCopy = c
			return
		}
	}
	r.Judged = false
	switch {
	case p.Cluster.Broker(id) != nil:
		r.Reason = fmt.Sprintf("the directories of the leader, broker %d, have no current replica of this partition", id)
	case slices.Contains(p.Cluster.Dead, id):
		r.Reason = fmt.Sprintf("the disk of the leader, broker %d, is dead, and no other replica here was in sync", id)
	default:
		r.Reason = fmt.Sprintf("the disk of the leader, broker %d, is not among the inputs", id)
	}
}

// copiedBeforeElection marks the partition as not judged if the leader's disk was copied before its election, because
// the copy does not show what its log has become.
func copiedBeforeElection(p *model.Partition, last *kraft.Change) {
	elected := last
	changes := p.Changes
	for i := range slices.Backward(changes) {
		if changes[i].LeaderEpoch != last.LeaderEpoch {
			break
		}
		elected = &changes[i]
	}
	r := &p.Ruling
	d := r.LeaderCopy.Disk
	switch {
	case elected.FromSnapshot, r.LeaderCopy.Hot() && r.LeaderCopy.Log.LatestEpoch() >= last.LeaderEpoch:
		return
	case d.Metadata != nil:
		if d.Metadata.EndOffset > elected.Offset {
			return
		}
	case d.Newest.IsZero() || d.Newest.UnixMilli() >= elected.TimeMs:
		return
	case d.Window.Times.WhyNone != "" && r.LeaderCopy.Log.LatestEpoch() >= last.LeaderEpoch: // its log has the epoch, so the file times must be wrong
		return
	}
	r.Judged = false
	r.Reason = fmt.Sprintf("broker %d's disk was copied before its election in epoch %d, so its current log is unknown", r.Leader.ID, last.LeaderEpoch)
}

// WhyStale explains why the metadata cannot be used for this partition.
func WhyStale(p *model.Partition) string {
	last := p.Metadata.Last()
	if last != nil && last.Uncertain {
		return "the cluster metadata is damaged or has a gap before the last change to this partition"
	}
	if last == nil && p.Metadata.Topic == nil {
		return "the cluster metadata does not have this topic, so it is older than these logs or from another cluster"
	}
	return "the cluster metadata is older than these logs"
}

// guessLeader chooses the replica with the newest epoch, then the longest log, then the lowest id. It chooses none if
// replicas with the newest epoch, or without epochs, have diverged, because a wrong guess could hide a loss.
func guessLeader(p *model.Partition) error {
	r := &p.Ruling
	live := p.ReadableLive()
	because := "no cluster metadata"
	if p.Stale {
		because = WhyStale(p)
	}
	if len(live) == 0 {
		r.Why = because + "; no current replica is among the inputs"
		r.Judged = len(p.Live()) == 0
		if !r.Judged {
			r.Reason = "no current replica could be read"
		}
		return nil
	}
	newest := p.LatestEpoch()
	tied := lists.Filter(live, func(c *model.Copy) bool { return c.Log.LatestEpoch() == newest })
	for i, a := range tied {
		for _, b := range tied[i+1:] {
			ds, err := diff.Pair(a.Content(), b.Content(), p.DiffOptions())
			if err != nil {
				return err
			}
			for _, d := range ds {
				if d.Kind == diff.EpochFork || d.Kind == diff.ContentFork {
					r.Why = fmt.Sprintf("%s; %s have the same latest leader epoch (%d) but different records at offsets %d–%d, so guessing a leader could hide a loss",
						because, nameList(tied), newest, d.From, d.To-1)
					leaderByLogs(p, because)
					return nil
				}
			}
		}
	}
	best := model.MostRecent(tied)
	r.Leader, r.LeaderCopy, r.Guess = new(best.Broker), best, true
	r.Basis, r.Grounds = model.LeaderByGuess, fmt.Sprintf("(%s): it has the highest leader epoch (%d)", because, newest)
	if newest < 0 {
		r.Grounds = "(" + because + "): no leader epochs"
	}
	if len(tied) > 1 {
		r.Basis = model.LeaderByTieBreak
		r.Grounds += "; " + nameList(tied) + " share that epoch, so the one with the longest log was chosen"
	}
	r.Why = "guess " + r.GuessGrounds("lowest id")
	return nil
}

// MarkGuessedLosses marks the losses that would be none under another leader, if nothing shows who leads.
func MarkGuessedLosses(p *model.Partition) {
	leader := p.Ruling.LeaderCopy
	if !p.Ruling.Guess || leader == nil {
		return
	}
	mayHaveOthers := len(p.Live()) == 1 && p.Cluster.State == nil && !p.Cluster.IsAlone() && len(p.Cluster.Dead) == 0
	for l := range lists.Pointers(p.Losses) {
		isHeldByRival := slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool {
			holds := slices.Contains(l.Copies, c.Ref())
			return holds && c != leader && c.Log.LatestEpoch() >= leader.Log.LatestEpoch()
		})
		isOnlyOwn := mayHaveOthers && len(l.Copies) == 0 && l.Election == nil
		l.RestsOnGuess = isHeldByRival || isOnlyOwn
	}
}

func nameList(copies []*model.Copy) string {
	var out []string
	for _, c := range copies {
		out = append(out, c.Broker.Name)
	}
	return words.When(copies[0].Broker.Known, "brokers ") + "[" + strings.Join(out, ", ") + "]"
}
