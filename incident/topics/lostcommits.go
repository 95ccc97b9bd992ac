package topics

import (
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// GapCause says why commits may be missing from a partition of __consumer_offsets or __share_group_state.
type GapCause string

const (
	GapElection GapCause = "unclean-election"
	GapCrash    GapCause = "crash" // of all in-sync replicas
	GapLoss     GapCause = "loss"  // any other loss of records
)

// CommitGap is a partition of __consumer_offsets or __share_group_state that lacks commits, or may lack some.
type CommitGap struct {
	Cluster   *model.Cluster
	Topic     internaltopic.Topic
	Partition int32
	Cause     GapCause
	// Held is set if other copies among the inputs have all that is missing, so that its effect is known.
	Held bool
}

// KeepsPositions reports whether groups keep their positions in a topic.
func KeepsPositions(topic string) bool {
	t, _ := internaltopic.TopicOf(topic)
	return t == internaltopic.ConsumerOffsets || t == internaltopic.ShareGroupState
}

// GapIn reports whether a partition that stores positions lacks commits or may lack some, judging by its losses and its
// history.
func GapIn(p *model.Partition) (gap CommitGap, ok bool) {
	topic, _ := internaltopic.TopicOf(p.Topic)
	gap = CommitGap{Cluster: p.Cluster, Topic: topic, Partition: p.Number, Cause: GapLoss, Held: true}
	for l := range lists.Pointers(p.Losses) {
		if l.Committed != commitment.No && !p.AwaitsStart(l) {
			ok, gap.Held = true, gap.Held && len(l.Copies) > 0
			if p.CrashBefore(l) != nil {
				gap.Cause = GapCrash
			} else if l.Cause == model.CauseUnclean {
				gap.Cause = GapElection
			}
		}
	}
	// Without the leader's copy, nothing shows what an election has cost.
	if !p.Ruling.Judged && model.UncleanAfter(p, -1) {
		ok, gap.Cause, gap.Held = true, GapElection, false
	}
	if p.OpenCrash() != nil {
		ok, gap.Cause, gap.Held = true, GapCrash, false
	}
	return gap, ok
}

// homeOf returns the partition in which a commit was found, or nil if its authoritative copy could not be read.
func (g *Groups) homeOf(c *Commit) *InternalPartition {
	list := g.Partitions
	if c.Share {
		list = g.Shares.Partitions
	}
	for _, p := range list {
		if p.Cluster == c.Cluster && p.Number == c.OffsetsPartition && p.From != nil {
			return p
		}
	}
	return nil
}

// isLost reports whether a commit was cut from its partition's log. A clean election only cuts commits that
// were never acknowledged, and a follower that was copied after the leader merely has newer ones.
func (g *Groups) isLost(c *Commit) bool {
	if c.Rules {
		return false
	}
	home := g.homeOf(c)
	if home == nil || !home.mayLackCommits(c.RecordEpoch) {
		return false
	}
	cut, ok := model.StartAtOrAfter(home.Story.Ruling.LeaderCopy, c.RecordEpoch+1)
	return ok && cut <= c.RecordOffset
}

// mayLackCommits reports whether an election can have cut acknowledged commits of an epoch.
func (p *InternalPartition) mayLackCommits(epoch int32) bool {
	story := p.Story
	crashed := slices.ContainsFunc(story.Crashes, func(c model.Crash) bool { return c.LeaderEpoch > epoch })
	return story.Ruling.LeaderCopy != nil && len(p.Copies) > 1 && (model.UncleanAfter(story, epoch) || crashed || len(story.Changes) == 0 && story.LatestEpoch() > epoch)
}

func (g *Groups) hasLostCommits() bool {
	return slices.ContainsFunc(slices.Concat(g.Partitions, g.Shares.Partitions), func(p *InternalPartition) bool { return p.mayLackCommits(0) })
}

// otherPositions are the positions that are not in the commit store: those of share groups, and the last
// commits of groups that lost all their commits for a partition.
func (g *Groups) otherPositions() map[nameAndNumber][]Commit {
	g.othersOnce.Do(func() {
		g.others = map[nameAndNumber][]Commit{}
		for log, list := range g.shares {
			g.others[log] = g.newest(list)
		}
		if !g.hasLostCommits() {
			return
		}
		s := g.store
		s.index()
		placed := make([]bool, len(s.keys))
		for _, r := range s.positions {
			placed[r.key] = true
		}
		for log, rows := range s.byName {
			var list []Commit
			for _, r := range rows {
				if c := s.commit(r); !placed[r.key] && !c.Rules && !c.Pending && g.AsOf.includes(c.RecordOffset, c.AtMs) {
					list = append(list, c)
				}
			}
			slices.SortStableFunc(list, byAge)
			g.others[log] = append(g.others[log], g.newest(list)...)
		}
	})
	return g.others
}

// newest picks each group's last commit in the authoritative copy, or else its last lost commit. commits must be oldest
// first. Groups without a position are left out.
func (g *Groups) newest(commits []Commit) (out []Commit) {
	at := map[shareKey]int{}
	for _, c := range commits {
		if !c.Rules && !g.isLost(&c) {
			continue
		}
		key := shareKey{c.Cluster, c.Group, c.TopicID, c.Partition}
		if i, ok := at[key]; !ok {
			at[key], out = len(out), append(out, c)
		} else if c.Rules || !out[i].Rules || out[i].Offset < 0 && !out[i].Deleted {
			out[i] = c
		}
	}
	return slices.DeleteFunc(out, func(c Commit) bool { return c.Offset < 0 })
}

// MayKeep reports whether the partition of a gap keeps, or kept, positions of a group.
func (g *Groups) MayKeep(gap CommitGap, group string, views GroupViews) bool {
	i := slices.IndexFunc(views, func(v *GroupView) bool { return v.Cluster == gap.Cluster && v.Group == group })
	if i < 0 {
		home, _, known := g.HomeOf(gap.Cluster, group)
		return gap.Topic == internaltopic.ShareGroupState || !known || home == gap.Partition
	}
	v := views[i]
	if gap.Topic == internaltopic.ConsumerOffsets {
		return v.Partition == gap.Partition
	}
	// The states of one share group are spread over all partitions.
	return v.State != nil && v.State.Kind == internaltopic.ShareGroup || slices.ContainsFunc(v.others, func(p *GroupPosition) bool { return p.Share })
}
