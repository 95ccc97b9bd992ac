package quorum

import (
	"fmt"
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// check sets the reason why a restore is not safe, if there is one.
func (r *Restore) check(inc *model.Inputs, cl *model.Cluster, lost *Loss, changesVoters bool) {
	if r.Newest.FromSnapshot {
		return
	}
	takesOtherCopy := func(x MetadataRestore) bool { return x.Source == nil || x.Source != x.Target.Metadata }
	dependsOnOthers := func(x MetadataRestore) bool {
		s, _ := lost.of(x.Target.Broker)
		return takesOtherCopy(x) || s.lostVote // the new epoch has to be above that of every other node
	}
	needsAllNodes := changesVoters || len(deadVoters(cl)) > 0 || slices.ContainsFunc(r.Nodes, dependsOnOthers)
	if needsAllNodes {
		r.Unseen = unseenNodes(cl)
	}
	switch {
	case r.gainsNothing(lost):
		r.NoCopy = true
		r.Refusal = "no intact copy among the inputs has more metadata than the voters"
	case len(r.Unseen) > 0:
		r.Refusal = fmt.Sprintf("%s may have newer metadata, which the restored quorum would overwrite. Add %s log directories or bundles. If a disk is gone for good, add --dead with its node's id",
			nodeList(r.Unseen), words.Plural(len(r.Unseen), "its", "their"))
	case r.Newest.Epoch >= math.MaxInt32-1:
		r.Refusal = fmt.Sprintf("a node remembers raft epoch %d, and no election can follow that. Check the quorum-state files", r.Newest.Epoch)
	default:
		r.Refusal = r.unusableNode(inc, cl, needsAllNodes)
	}
	if r.Refusal == "" && needsAllNodes {
		r.checkTopics(cl)
	}
}

func (r *Restore) gainsNothing(lost *Loss) bool {
	return r.Newest.Log == nil || slices.ContainsFunc(r.Nodes, func(x MetadataRestore) bool {
		s, isLost := lost.of(x.Target.Broker)
		return isLost && r.Newest.Log.EndOffset <= s.end && s.unusable.why == ""
	})
}

// unusableNode names a node whose copy cannot be replaced or, if all are needed, cannot be compared.
func (r *Restore) unusableNode(inc *model.Inputs, cl *model.Cluster, needsAllNodes bool) string {
	for _, x := range r.Nodes {
		b := x.Target.Broker
		switch {
		case metadataHome(cl, b) == nil:
			return fmt.Sprintf("node %s has several disks. Create an empty __cluster_metadata-0 in its metadata.log.dir", b)
		case x.Target.Partial || !wholeMeta(x.Target) || !wholeMeta(x.Source.LogDir):
			return fmt.Sprintf("the meta.properties files of nodes %s and %s are needed to prove that the copy belongs to this cluster. Give their entire log directories", b, x.Source.LogDir.Broker)
		case cl.Broker(b.ID) != b:
			return fmt.Sprintf("node %s is among the inputs twice. Give only the directories on which it will start", b)
		}
	}
	for _, b := range cl.Brokers {
		isRestored := slices.ContainsFunc(r.Nodes, func(x MetadataRestore) bool { return x.Target.Broker == b })
		switch s, ok := metadataAfterStart(inc, cl, b); {
		case !needsAllNodes:
		case !ok:
			return fmt.Sprintf("the metadata log of node %s was not read, and may be the newest. Give its entire log directories, and make them readable", b)
		case isRestored || s.allGiven:
		case s.dir == nil && b.HasPartitions():
			return fmt.Sprintf("the metadata log of node %s is not among the inputs, and may be the newest. Add its metadata.log.dir. If that log is gone, create an empty __cluster_metadata-0 there", b)
		}
	}
	return ""
}

// checkTopics refuses a copy that is older than a topic on the disks. A node that still has an older log of its own may
// only have missed the deletion of that topic.
func (r *Restore) checkTopics(cl *model.Cluster) {
	newest := r.Newest.Log
	var unknown []string
	for p := range cl.ListedPartitions() {
		isKnown := newest.Topics == nil || newest.Topics[p.TopicID] != nil
		if p.State != logdir.Live || !p.HasTopicID || isKnown {
			continue
		}
		own := cl.Disks[p.LogDir.Broker].Metadata
		switch {
		case slices.ContainsFunc(cl.OtherHistory, func(c model.MetadataDir) bool { return c.Log.Topics[p.TopicID] != nil }):
			r.Forgotten = append(r.Forgotten, p.Name())
		case own == nil || newerMetadata(own, newest) || newest.StartOffset == 0:
			unknown = append(unknown, p.Name())
		}
	}
	r.Forgotten = lists.Distinct(r.Forgotten)
	if len(unknown) > 0 {
		r.NoCopy = true
		r.Refusal = fmt.Sprintf("the newest intact copy, %s, does not know %s, which a start would rename to -stray", r.Newest.Source.Dir, words.Some(lists.Distinct(unknown), 3))
	}
}
