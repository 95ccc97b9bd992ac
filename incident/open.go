package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"kafsck/internal/copywindow"
	"kafsck/internal/wire"
	"kafsck/kraft"
	"kafsck/logdir"
)

// Cluster is the brokers that belong together.
type Cluster struct {
	ID      string // cluster.id, "" unknown
	Brokers []*logdir.Broker
	// Metadata is the history that the readable copies of the metadata log tell together;
	// of copies that contradict each other, the newest alone; nil without a copy.
	Metadata       *kraft.Log
	MetadataFrom   string // for people: whose copies, and where
	metadataCopies []metadataDir
	joined         func() joinedMetadata // of all copies; reads them once
	joinReported   bool                  // its failed reads are among Incident.Errors
	disks          map[*logdir.Broker]*disk
	brokerRefs     map[*logdir.Broker]BrokerRef
}

// disk is what is known of when a broker's directories were copied.
type disk struct {
	metadata *kraft.Log // its own copy, nil without one
	newest   time.Time  // newest file time
	window   copywindow.Window
}

// checkpointInterval is how far replication-offset-checkpoint may lag
// (replica.high.watermark.checkpoint.interval.ms, default).
const checkpointInterval = 5 * time.Second

// joinUnknown puts brokers without a cluster id with the only known cluster.
func (inc *Inputs) joinUnknown() {
	unknown := slices.IndexFunc(inc.Clusters, func(c *Cluster) bool { return c.ID == "" })
	if unknown < 0 || len(inc.Clusters) != 2 {
		return
	}
	known := inc.Clusters[1-unknown]
	known.Brokers = append(known.Brokers, inc.Clusters[unknown].Brokers...)
	inc.Clusters = []*Cluster{known}
}

// partitionDirs is the directories of one partition.
type partitionDirs struct {
	cluster *Cluster
	name    string
	topic   string
	number  int32
	id      wire.UUID // zero when unknown
	dirs    []replicaDir
}

// nameMayBeCut reports whether the name of the topic may be only the beginning of it.
func (g *partitionDirs) nameMayBeCut() bool {
	return !slices.ContainsFunc(g.dirs, func(m replicaDir) bool { return !m.dir.TopicCut })
}

type replicaDir struct {
	broker *logdir.Broker
	dir    *logdir.Partition
}

// listPartitions sorts all partition directories by name and topic id: two ids under one name are two
// topics, and two names under one id are two partitions to Kafka, which goes by the name
// (LogManager.loadLog); their id was copied. A directory without an id joins the only id of its name,
// and one whose name may be cut short the name under its id that begins so.
func (inc *Inputs) listPartitions() []*partitionDirs {
	var out []*partitionDirs
	for _, cl := range inc.Clusters {
		type key struct {
			id     wire.UUID
			topic  string
			number int32
		}
		byKey := map[key]*partitionDirs{}
		var nameless, cut []replicaDir
		put := func(id wire.UUID, topic string, m replicaDir) {
			k := key{id, topic, m.dir.Partition}
			g := byKey[k]
			if g == nil {
				g = &partitionDirs{cluster: cl, topic: topic, number: m.dir.Partition, id: id}
				byKey[k] = g
				out = append(out, g)
			}
			g.dirs = append(g.dirs, m)
		}
		for _, b := range cl.Brokers {
			for _, ld := range b.Dirs {
				for _, p := range ld.Partitions {
					if inc.opt.Match != nil && !inc.opt.Match(p.Topic, p.Partition) {
						continue
					}
					switch {
					case !p.HasTopicID:
						nameless = append(nameless, replicaDir{b, p})
					case p.TopicCut:
						cut = append(cut, replicaDir{b, p})
					default:
						put(p.TopicID, p.Topic, replicaDir{b, p})
					}
				}
			}
		}
		for _, m := range cut {
			topic := m.dir.Topic
			for k := range byKey {
				if k.id == m.dir.TopicID && k.number == m.dir.Partition && strings.HasPrefix(k.topic, m.dir.Topic) {
					topic = max(topic, k.topic) // of several, one and the same in every run
				}
			}
			put(m.dir.TopicID, topic, m)
		}
		idsOf := map[string][]wire.UUID{} // of each topic
		for _, g := range byKey {
			if !g.id.IsZero() && !slices.Contains(idsOf[g.topic], g.id) {
				idsOf[g.topic] = append(idsOf[g.topic], g.id)
			}
		}
		for _, m := range nameless {
			if ids := idsOf[m.dir.Topic]; len(ids) == 1 {
				put(ids[0], m.dir.Topic, m)
			} else {
				put(wire.UUID{}, m.dir.Topic, m)
			}
		}
	}
	for _, g := range out {
		g.name = fmt.Sprintf("%s-%d", g.topic, g.number)
	}
	slices.SortStableFunc(out, func(a, b *partitionDirs) int {
		return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.number, b.number), strings.Compare(a.id.String(), b.id.String()))
	})
	return out
}

// lookUpMetadata finds the partition in the metadata: by topic id, else by name among
// the topics that exist.
func lookUpMetadata(g *partitionDirs, p *Partition) (k partitionMetadata) {
	m := p.Cluster.Metadata
	if m == nil {
		return k
	}
	id := g.id
	if id.IsZero() {
		for _, t := range m.TopicByName(p.Topic) {
			if t.RemovedAt < 0 {
				id = t.ID
			}
		}
	}
	if id.IsZero() {
		return k
	}
	t := m.Topics[id]
	if t != nil && t.Name != p.Topic && !g.nameMayBeCut() {
		k.foreign, k.owner = true, t.Name
		return k
	}
	part := m.Partitions[kraft.PartitionID{Topic: id, Partition: p.Number}]
	if part != nil {
		p.Changes = part.Changes
	}
	if t == nil {
		k.foreign = len(m.TopicByName(p.Topic)) > 0
		return k
	}
	k.topic = t
	if t.RemovedAt >= 0 {
		k.removed = true
		return k
	}
	k.part = part
	return k
}

// openInputs sorts the brokers into clusters and reads their metadata and server logs.
func openInputs(inc *Inputs) {
	byID := map[string]*Cluster{}
	for _, b := range inc.Case.Brokers {
		cl := byID[b.ClusterID]
		if cl == nil {
			cl = &Cluster{ID: b.ClusterID, disks: map[*logdir.Broker]*disk{}, brokerRefs: map[*logdir.Broker]BrokerRef{}}
			byID[b.ClusterID] = cl
			inc.Clusters = append(inc.Clusters, cl)
		}
		cl.Brokers = append(cl.Brokers, b)
	}
	inc.joinUnknown()
	for _, cl := range inc.Clusters {
		inc.readMetadata(cl)
		inc.joinMetadata(cl)
		inc.findWindows(cl)
	}
	inc.indexServerLogs()
}

// Inputs is what every stage may know about a run.
type Inputs struct {
	Case      *logdir.Case
	Clusters  []*Cluster
	HotCopies []HotCopy
	opt       *Options
	lines     serverLines
	slots     chan struct{} // taken while a log is read; nil: the slots of the process

	// Errors and Notes collect what a stage reports about the inputs as a whole.
	Errors []logdir.PathError
	Notes  []logdir.Note
}
