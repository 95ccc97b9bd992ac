package topics

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/broker/groupreset"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Pipeline is a group that commits its offsets inside transactions.
type Pipeline struct {
	groupreset.Pipeline
	Cluster   *model.Cluster
	Producers map[int64]bool
	// Home is its partition of __consumer_offsets, and CompleteSinceMs the time from which that has every commit.
	Home            int32
	CompleteSinceMs int64
}

// AddOutput notes a topic that its transactions write to.
func (p *Pipeline) AddOutput(topic string) {
	if !slices.Contains(model.InternalTopics, topic) {
		p.Outputs = addSorted(p.Outputs, topic)
	}
}

func addSorted(list []string, name string) []string {
	if i, found := slices.BinarySearch(list, name); !found {
		return slices.Insert(list, i, name)
	}
	return list
}

// Pipelines lists the pipelines by cluster and name, with the outputs that __transaction_state shows.
func (t *Source) Pipelines(ctx context.Context) []*Pipeline { return t.pipelinesIn(ctx, t.Groups(ctx)) }

// PipelinesOf lists the pipelines among some groups.
func (t *Source) PipelinesOf(ctx context.Context, views GroupViews) []*Pipeline {
	if len(views) == 0 {
		return nil
	}
	return slices.DeleteFunc(t.pipelinesIn(ctx, views[0].list.groups), func(p *Pipeline) bool {
		return !slices.ContainsFunc(views, func(v *GroupView) bool { return v.Cluster == p.Cluster && v.Group == p.ID() })
	})
}

func (t *Source) pipelinesIn(ctx context.Context, g *Groups) []*Pipeline {
	s, found := g.store, map[groupID]*Pipeline{}
	for part := range lists.Pointers(s.parts) {
		for k := range part.n {
			r := part.at(k)
			if r.txn == 0 {
				continue
			}
			c := s.commit(r)
			p := found[groupID{c.Cluster, c.Group}]
			if p == nil {
				p = &Pipeline{Cluster: c.Cluster, Producers: map[int64]bool{}, Home: c.OffsetsPartition}
				if p.Group = strings.ToValidUTF8(c.Group, "\uFFFD"); !utf8.ValidString(c.Group) {
					p.GroupBytes = []byte(c.Group)
				}
				if home := g.homeOf(&c); home != nil {
					p.CompleteSinceMs = home.From.CompleteSinceMs
				}
				p.Outputs, p.Rewinds, found[groupID{c.Cluster, c.Group}] = []string{}, []groupreset.Rewind{}, p
			}
			p.Inputs, p.Producers[c.ProducerID] = addSorted(p.Inputs, c.Topic), true
		}
	}
	list := slices.SortedFunc(maps.Values(found), func(a, b *Pipeline) int {
		return cmp.Or(strings.Compare(a.Cluster.ID, b.Cluster.ID), strings.Compare(a.ID(), b.ID()))
	})
	for _, p := range list {
		for l := range lists.Pointers(t.TransactionLog(ctx).Transactions) {
			if p.Producers[l.ProducerID] && l.Last.Cluster == p.Cluster {
				for _, x := range l.Partitions {
					p.AddOutput(x.Topic)
				}
			}
		}
	}
	return list
}

// Step is a commit inside a transaction, with its place among the group's other commits for the partition.
type Step struct {
	Commit
	From int64 // the position before it
	Lost bool  // an election or a crash has cut it from __consumer_offsets
	// LowestSince is the lowest position that the group has committed since, and Newest the last one.
	LowestSince, Newest int64
}

// Steps returns the commits inside transactions for one partition.
func (g *Groups) Steps(p *model.Partition) (out []Step) {
	s := g.store
	s.index()
	if !slices.ContainsFunc(s.byName[nameAndNumber{p.Topic, p.Number}], func(r *commitRow) bool { return r.txn > 0 }) {
		return nil
	}
	byGroup := map[string][]Step{}
	for _, c := range g.CommitsOf(p) {
		if lost := g.isLost(&c); (c.Rules || lost) && !RecreatedSince(p, &c) {
			lists.AppendAt(byGroup, c.Group, Step{Commit: c, Lost: lost})
		}
	}
	for _, group := range lists.SortedKeys(byGroup) {
		list := byGroup[group]
		slices.SortStableFunc(list, func(a, b Step) int { return byAge(a.Commit, b.Commit) })
		var kept, either, newest int64
		for x := range lists.Pointers(list) {
			if x.From = kept; x.Lost {
				x.From = either
			} else {
				newest = x.Offset
			}
			if either = max(x.Offset, 0); !x.Lost && !x.Pending {
				kept = either
			}
		}
		lowest := int64(math.MaxInt64)
		for i := range slices.Backward(list) {
			x := &list[i]
			if x.LowestSince, x.Newest = lowest, newest; !x.Lost && !x.Pending {
				lowest = min(lowest, x.Offset)
			}
		}
		out = append(out, slices.DeleteFunc(list, func(x Step) bool { return !x.Transactional || x.Deleted })...)
	}
	return out
}

// Follow gives each group its pipeline, and marks the positions that the pipeline has to go back from.
func (vs GroupViews) Follow(pipelines []*Pipeline) {
	for _, p := range pipelines {
		v, found := lists.Find(vs, func(v *GroupView) bool { return v.Cluster == p.Cluster && v.Group == p.ID() })
		if !found {
			continue
		}
		l := v.list
		v.Pipeline = &p.Pipeline
		for k := v.from; k < v.to; k++ {
			x := &l.placed[k]
			for _, r := range p.Rewinds {
				if l.store.log(x.row) == (nameAndNumber{r.Topic, r.Partition}) {
					m := l.meetings[x.meeting]
					m.OutputLost, m.OutputLostFrom = true, r.To
					l.meet(x, m)
				}
			}
		}
	}
}

// LastPositions returns each group's last commit for a partition of a topic that has been deleted since. The
// deletion has removed the position, but not the commits before it. id is the topic's, or "".
func (g *Groups) LastPositions(topic, id string, partition int32) []Commit {
	last, deleted := map[string]Commit{}, map[string]Commit{}
	for _, c := range g.Commits(topic, partition) {
		switch before, known := last[c.Group]; {
		case !c.Rules || c.Pending:
		case c.Deleted && known:
			deleted[c.Group] = before
		case !c.Deleted && mayBeTopic(c.TopicID, id):
			last[c.Group] = c
		}
	}
	// A commit after the deletion comes from a consumer that kept running, or is for the new topic.
	maps.Copy(last, deleted)
	return slices.SortedFunc(maps.Values(last), func(a, b Commit) int { return strings.Compare(a.Group, b.Group) })
}
