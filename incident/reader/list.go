package reader

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// Ref names a partition before it is judged.
type Ref struct {
	Name    string // "t-0"
	Topic   string
	Number  int32
	TopicID string // Kafka's text form, "" unknown
	Cluster *model.Cluster
	// Brokers are those that have a directory of the partition among the inputs, in the order of Cluster.Brokers.
	Brokers []model.BrokerRef
	// Removal and NameTaken are as in Partition.
	Removal   model.Removal
	NameTaken bool
	// States are those of its directories, each once.
	States []logdir.DirState
}

func (g *PartitionDirs) Ref() Ref {
	r := Ref{Name: g.name, Topic: g.topic, Number: g.Number, Cluster: g.Cluster}
	if !g.id.IsZero() {
		r.TopicID = g.id.String()
	}
	r.Removal, r.NameTaken = g.removal()
	for _, m := range g.dirs {
		r.States = lists.AppendNew(r.States, m.Dir.State)
		b := g.Cluster.BrokerRefs[m.Broker]
		if !slices.Contains(r.Brokers, b) {
			r.Brokers = append(r.Brokers, b)
		}
	}
	return r
}

// PartitionDirs is the directories of one partition.
type PartitionDirs struct {
	Cluster  *model.Cluster
	name     string
	topic    string
	Number   int32
	id       wire.UUID // zero when unknown
	dirs     []model.ReplicaDir
	former   []model.ReplicaDir  // see logdir.LogDir.FormerReplicas
	missing  []model.ReplicaDir  // see missingReplicas
	liveDirs []*logdir.Partition // all current directories with the name of its topic
	inFull   bool                // see InFull
}

// nameMayBeCut reports whether the topic name may have been shortened to fit a directory name.
func (g *PartitionDirs) nameMayBeCut() bool {
	return !slices.ContainsFunc(g.dirs, func(m model.ReplicaDir) bool { return !m.Dir.TopicCut })
}

// List groups directories into partitions by name and topic id. Two ids under one name are two topics; two
// names under one id are two partitions (LogManager.loadLog). A directory without an id joins the only id
// of its name, and one with a shortened name joins the matching name of its id.
func List(inc *model.Inputs) (out []*PartitionDirs) {
	for _, cl := range inc.Clusters {
		out = append(out, groupsOf(inc, cl, replicaDirs(cl), liveDirectories(cl))...)
	}
	return namedAndSorted(out)
}

// Lister returns a List for one name, for a caller that asks for the partitions one by one.
func Lister(inc *model.Inputs) func(topic string, number int32) []*PartitionDirs {
	type name struct {
		cluster *model.Cluster
		topic   string
		number  int32
	}
	dirs := map[name][]model.ReplicaDir{}
	live := map[*model.Cluster]map[string][]*logdir.Partition{}
	for _, cl := range inc.Clusters {
		live[cl] = liveDirectories(cl)
		for m := range replicaDirs(cl) {
			lists.AppendAt(dirs, name{cl, m.Dir.Topic, m.Dir.Partition}, m)
		}
	}
	return func(topic string, number int32) (out []*PartitionDirs) {
		for _, cl := range inc.Clusters {
			out = append(out, groupsOf(inc, cl, slices.Values(dirs[name{cl, topic, number}]), live[cl])...)
		}
		hasOtherName := func(g *PartitionDirs) bool { return g.topic != topic || g.Number != number } // see onDeadDisks
		return namedAndSorted(slices.DeleteFunc(out, hasOtherName))
	}
}

func replicaDirs(cl *model.Cluster) iter.Seq[model.ReplicaDir] {
	return func(yield func(model.ReplicaDir) bool) {
		for _, b := range slices.Concat(cl.Brokers, cl.Earlier) {
			for _, ld := range b.Dirs {
				for _, p := range ld.Partitions {
					if !yield(model.ReplicaDir{Broker: b, Dir: p}) {
						return
					}
				}
			}
		}
	}
}

// groupsOf groups the selected ones of some directories of a cluster. live is the result of liveDirectories.
func groupsOf(inc *model.Inputs, cl *model.Cluster, dirs iter.Seq[model.ReplicaDir], live map[string][]*logdir.Partition) (out []*PartitionDirs) {
	type key struct {
		id     wire.UUID
		topic  string
		number int32
	}
	byKey := map[key]*PartitionDirs{}
	var nameless, cut []model.ReplicaDir
	put := func(id wire.UUID, topic string, m model.ReplicaDir) {
		k := key{id, topic, m.Dir.Partition}
		g := byKey[k]
		if g == nil {
			g = &PartitionDirs{Cluster: cl, topic: topic, Number: m.Dir.Partition, id: id, liveDirs: live[topic]}
			byKey[k] = g
			out = append(out, g)
		}
		g.dirs = append(g.dirs, m)
	}
	for m := range dirs {
		if !inc.Selects(m.Dir.Topic, m.Dir.Partition) {
			continue
		}
		m.Dir = m.Dir.Listed()
		switch {
		case !m.Dir.HasTopicID:
			nameless = append(nameless, m)
		case m.Dir.TopicCut:
			cut = append(cut, m)
		default:
			put(currentTopicID(cl, m.Dir), m.Dir.Topic, m)
		}
	}
	for _, m := range cut {
		dir := m.Dir
		topic := dir.Topic
		for k := range byKey {
			if k.id == dir.TopicID && k.number == dir.Partition && strings.HasPrefix(k.topic, dir.Topic) {
				topic = max(topic, k.topic) // pick the same one of several names in every run
			}
		}
		put(dir.TopicID, topic, m)
	}
	idsOf := map[string][]wire.UUID{} // of each topic
	for _, g := range byKey {
		if !g.id.IsZero() {
			idsOf[g.topic] = lists.AppendNew(idsOf[g.topic], g.id)
		}
	}
	for _, m := range nameless {
		if ids := idsOf[m.Dir.Topic]; len(ids) == 1 {
			put(ids[0], m.Dir.Topic, m)
		} else {
			put(wire.UUID{}, m.Dir.Topic, m)
		}
	}
	for _, g := range onDeadDisks(inc, cl) {
		if k := (key{g.id, g.topic, g.Number}); byKey[k] == nil {
			byKey[k] = g
			out = append(out, g)
		}
	}
	if inc.Options.Compare && !inc.Options.FilesOnly {
		missing := missingReplicas(cl)
		for _, g := range byKey {
			g.missing = missing[(&logdir.Partition{Topic: g.topic, Partition: g.Number}).Name()]
		}
	}
	for _, m := range formerReplicas(cl) {
		id := m.Dir.TopicID
		if ids := idsOf[m.Dir.Topic]; id.IsZero() && len(ids) == 1 {
			id = ids[0]
		}
		if g := byKey[key{id, m.Dir.Topic, m.Dir.Partition}]; g != nil {
			g.former = append(g.former, m)
		}
	}
	return out
}

func namedAndSorted(out []*PartitionDirs) []*PartitionDirs {
	for _, g := range out {
		g.name = (&logdir.Partition{Topic: g.topic, Partition: g.Number}).Name()
	}
	slices.SortStableFunc(out, func(a, b *PartitionDirs) int {
		return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.Number, b.Number), strings.Compare(a.id.String(), b.id.String()))
	})
	return out
}

// isOfForgottenTopic reports whether a directory of an earlier copy has a topic that the cluster state does not know.
func isOfForgottenTopic(cl *model.Cluster, p *logdir.Partition) bool {
	isEarlier := p.LogDir.Broker.IsEarlier && p.State == logdir.Live && p.HasTopicID
	return isEarlier && cl.Metadata != nil && cl.Metadata.Topics[p.TopicID] == nil
}

// currentTopicID lets the logs from before a new formatting join the topic that has their name now. Only a complete history
// shows that nobody has deleted them.
func currentTopicID(cl *model.Cluster, p *logdir.Partition) wire.UUID {
	m := cl.Metadata
	if !isOfForgottenTopic(cl, p) || m.StartOffset > 0 || len(m.Gaps) > 0 {
		return p.TopicID
	}
	for _, t := range m.TopicByName(p.Topic) {
		if t.RemovedAt < 0 && m.Partitions[kraft.PartitionID{Topic: t.ID, Partition: p.Partition}] != nil {
			return t.ID
		}
	}
	return p.TopicID
}

// isStray reports whether a directory counts as -stray, whatever its name.
func (g *PartitionDirs) isStray(m model.ReplicaDir) bool {
	return m.Dir.TopicID == g.id && isOfForgottenTopic(g.Cluster, m.Dir)
}

// formerReplicas returns the partitions of which a broker has only what kafsck prestart has kept.
func formerReplicas(cl *model.Cluster) (list []model.ReplicaDir) {
	for _, b := range cl.Brokers {
		for _, ld := range b.Dirs {
			for _, p := range ld.FormerReplicas {
				list = append(list, model.ReplicaDir{Broker: b, Dir: p})
			}
		}
	}
	return list
}

// onDeadDisks returns the selected partitions whose replicas are all declared dead. They have no directories.
func onDeadDisks(inc *model.Inputs, cl *model.Cluster) (out []*PartitionDirs) {
	if len(inc.Options.Dead)+len(inc.Options.Gone) == 0 { // the caller only wants to read logs
		return nil
	}
	for id, loss := range cl.DiskLosses {
		g := &PartitionDirs{Cluster: cl, topic: cl.State.Topics[id.Topic].Name, Number: id.Partition}
		if !clusterstate.IsStandIn(id.Topic) {
			g.id = id.Topic
		}
		if loss.AllDead && inc.Selects(g.topic, g.Number) {
			out = append(out, g)
		}
	}
	return out
}

// lookUpMetadata finds the partition in the metadata: by topic id, else by name among
// the topics that exist.
func lookUpMetadata(g *PartitionDirs, p *model.Partition) (k model.PartitionMetadata) {
	m := p.Cluster.State
	if m == nil || p.HasUnknownIdentity() {
		return k
	}
	id := g.id
	if m.Topics[id] == nil {
		// With ZooKeeper, a directory or a topic may have no id. A deleted topic counts if no other has its name.
		for _, t := range m.TopicByName(p.Topic) {
			if (g.id.IsZero() || clusterstate.IsStandIn(t.ID)) && (t.RemovedAt < 0 || p.Cluster.StateFromZooKeeper()) {
				id = t.ID
			}
		}
	}
	if id.IsZero() {
		return k
	}
	t := m.Topics[id]
	if t != nil && t.Name != p.Topic && !g.nameMayBeCut() {
		k.Foreign, k.Owner = true, t.Name
		return k
	}
	part := m.Partitions[kraft.PartitionID{Topic: id, Partition: p.Number}]
	if part != nil {
		p.Changes = part.Changes
	}
	if t == nil {
		k.Foreign = len(m.TopicByName(p.Topic)) > 0
		return k
	}
	k.Topic = t
	if t.RemovedAt >= 0 {
		k.Removed = true
		return k
	}
	k.Part = part
	return k
}

// Key identifies the partition across calls of List. It must have a directory.
func (g *PartitionDirs) Key() *logdir.Partition { return g.dirs[0].Dir }

// Bytes is the size of the .log files of all copies.
func (g *PartitionDirs) Bytes() (bytes int64) {
	for _, m := range g.dirs {
		bytes += m.Dir.LogBytes()
	}
	return bytes
}
