package reader

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// liveDirectories returns the current directories of each topic name.
func liveDirectories(cl *model.Cluster) map[string][]*logdir.Partition {
	dirs := map[string][]*logdir.Partition{}
	for p := range cl.AllPartitions() {
		if p.State == logdir.Live {
			lists.AppendAt(dirs, p.Topic, p)
		}
	}
	return dirs
}

// removal says whether the partition's topic is out of service, and whether another topic has its name now. It
// reads no log. A replica that was moved to another broker leaves the same directory as a deleted topic, so the
// cluster state decides; without one, any current directory of the topic shows that it still exists.
func (g *PartitionDirs) removal() (why model.Removal, nameTaken bool) {
	p := &model.Partition{Topic: g.topic, Number: g.Number, Cluster: g.Cluster}
	known, state := lookUpMetadata(g, p), g.Cluster.State
	served := slices.ContainsFunc(g.liveDirs, func(dir *logdir.Partition) bool {
		id := dir.Listed().TopicID
		return id == g.id || (id.IsZero() && state == nil)
	})
	nameTaken = !served && len(g.liveDirs) > 0
	if state != nil {
		nameTaken = slices.ContainsFunc(state.TopicByName(g.topic), func(t *kraft.Topic) bool { return t.RemovedAt < 0 && t != known.Topic })
	}
	has := func(s logdir.DirState) bool {
		return slices.ContainsFunc(g.dirs, func(m model.ReplicaDir) bool { return m.Dir.State == s && !m.Dir.Renamed })
	}
	switch {
	case known.Removed || known.Topic != nil && g.Cluster.DeletionPending(g.topic):
		return model.RemovedWithTopic, nameTaken
	case known.Topic != nil || known.Owner != "" || served:
		return "", false
	case has(logdir.Delete) && (state != nil || nameTaken):
		return model.RemovedWithTopic, nameTaken
	case has(logdir.Delete):
		return model.RemovedOrMoved, false
	case has(logdir.Stray), slices.ContainsFunc(g.dirs, g.isStray):
		return model.RemovedAsStray, nameTaken
	}
	return "", false
}
