package closing

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// UndoneDeletion is the offsets [From, To) that a client had deleted, and that a leader serves again. A broker forgets a deletion
// if it crashes before its next checkpoint, or was down at that time. Followers take over the log start of their leader.
type UndoneDeletion struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Broker    int32  `json:"broker"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
}

// findUndone finds the highest deletion of the first evidence that the new leader lacks.
func (a *account) findUndone() {
	if a.recreated() || clusterstate.IsRepartition(a.old.Topic) { // Kafka Streams repeats its deletions
		return
	}
	a.addUncleanLeaders()
	now := a.leader.Extent()
	found := UndoneDeletion{Topic: a.now.Topic, Partition: a.now.Number, Broker: a.leader.Broker.ID, From: max(now.Loaded, now.HiddenBelow())}
	for _, c := range a.old.ReadableLive() {
		x := c.Extent()
		if x.ListsBelowLine() { // the step destroys records, so both files must show the deletion
			continue
		}
		deleted := x.ProvedDeletion()
		to := a.endOfSharedRecords(c, min(deleted, c.Log.LogEndOffset))
		if to <= max(found.From, found.To) || a.mayBeByRetention(deleted) {
			continue
		}
		// New records can have those offsets, even in the same leader epoch.
		if same, _ := sameBatch(c.Log, a.leader.Log, to-1); same && c.EpochAt(to-1) == a.leader.EpochAt(to-1) {
			found.To = to
		}
	}
	if found.From >= found.To {
		return
	}
	at := slices.IndexFunc(a.Undone, func(x UndoneDeletion) bool { return x.Topic == found.Topic && x.Partition == found.Partition })
	if at < 0 {
		a.Undone = append(a.Undone, found)
	} else {
		a.Undone[at].To = max(a.Undone[at].To, found.To)
	}
}

// uncleanLeader is the epoch of an unclean election, and where its winner's log ended in some evidence.
type uncleanLeader struct {
	epoch int32
	end   int64
}

func (a *account) addUncleanLeaders() {
	for _, c := range a.old.ReadableLive() {
		for _, x := range a.old.Changes {
			if x.Unclean && c.Broker.Is(x.Leader) {
				lists.AppendAt(a.uncleanLeaders, a.key, uncleanLeader{x.LeaderEpoch, c.Log.LogEndOffset})
			}
		}
	}
}

// endOfSharedRecords lowers an offset of a copy to the log end of each later unclean leader, in this evidence or an earlier
// one. Above that end, the client may have deleted other records than those that a repair has since taken from this copy.
func (a *account) endOfSharedRecords(c *model.Copy, to int64) int64 {
	epoch := c.EpochAt(to - 1)
	for _, elected := range a.uncleanLeaders[a.key] {
		if elected.epoch > epoch {
			to = min(to, elected.end)
		}
	}
	return to
}

// mayBeByRetention reports whether a log start can be where a segment of some replica began. Retention runs at its own time on
// each broker.
func (a *account) mayBeByRetention(offset int64) bool {
	live := a.old.ReadableLive()
	state := a.old.Metadata.Last()
	if state == nil || len(live) < len(state.Replicas) {
		return true
	}
	return slices.ContainsFunc(live, func(c *model.Copy) bool { return c.Extent().Local >= offset })
}
