package adopt

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/replica/logread"
)

// newTopic is the topic that exists now under the name.
type newTopic struct {
	id string // empty before Kafka 2.8
	// replicas has the replica locations of each partition.
	replicas map[int32][]place
	// assigned is set if the cluster state names the replicas. Otherwise they are the directories that were found.
	assigned bool
}

// place is where one replica of the new topic lives.
type place struct {
	dir *logdir.LogDir
	// current is its log. It is nil if the broker has not created the directory yet.
	current *model.Copy
}

// currentTopic returns the cluster state's entry for the current topic of this name, or nil.
func currentTopic(cl *model.Cluster, name string) *kraft.Topic {
	if cl.State == nil {
		return nil
	}
	current, _ := lists.Find(cl.State.TopicByName(name), func(t *kraft.Topic) bool { return t.RemovedAt < 0 })
	return current
}

// newID returns the id of the current topic of this name, and whether one exists. partitions must be the partitions
// with that topic name. A live directory counts even if the cluster state lacks it, because the copy of the state may
// be older.
func newID(cl *model.Cluster, name string, partitions []*model.Partition) (id string, exists bool) {
	t := currentTopic(cl, name)
	if t != nil && !clusterstate.IsStandIn(t.ID) {
		return t.ID.String(), true
	}
	for _, p := range partitions {
		if len(p.Live()) > 0 && !p.Metadata.Removed {
			return p.TopicID, true
		}
	}
	return "", t != nil
}

// findNew locates every replica of the new topic, and refuses if one is missing or has records.
func findNew(r *logread.Reader, cl *model.Cluster, old *topic) (*newTopic, error) {
	name := old.Topic
	id := old.newID
	t := currentTopic(cl, name)
	n := &newTopic{id: id, replicas: map[int32][]place{}}
	for _, p := range old.current {
		if old.leavesAlone(p.Number) {
			continue
		}
		for _, c := range p.Live() {
			if old.isCopiedIn && old.found[c] != nil {
				if cl.State.Last(t.ID, p.Number) != nil {
					lists.AppendAt(n.replicas, p.Number, place{dir: c.Log.Partition.LogDir})
				}
				continue
			}
			if p.TopicID != id && p.TopicID != "" {
				return nil, assemble.Refusef("%s belongs to another topic called %s than the current one, so broker %s was down when the topic was created. "+
					"Start it, wait until it has created its replicas, and stop all brokers again", c.Dir, name, c.Broker.Name)
			}
			if hasRecords(r, c) {
				return nil, assemble.Refusef("the new topic %s already has records, in %s. If an adoption put them there, nothing is left to do. Otherwise the old records would replace them, so either stop its producers, save those records "+
					"with kafsck export, and delete and create the topic once more, or send the old records to a topic with kafsck export --deleted and kafsck-restore", name, c.Dir)
			}
			lists.AppendAt(n.replicas, p.Number, place{c.Log.Partition.LogDir, c})
		}
	}
	for number := int32(0); t != nil; number++ {
		last := cl.State.Last(t.ID, number)
		if last == nil {
			break
		}
		n.assigned = true
		if old.leavesAlone(number) {
			n.replicas[number] = nil
			continue
		}
		if err := n.assign(cl, name, number, last.Members); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// assign sets the replica locations of a partition from its assignment.
func (n *newTopic) assign(cl *model.Cluster, name string, number int32, members *kraft.Members) error {
	var places []place
	for i, id := range members.Replicas {
		found := slices.IndexFunc(n.replicas[number], func(p place) bool { return p.dir.Broker.ID == id })
		if found >= 0 {
			places = append(places, n.replicas[number][found])
			continue
		}
		var dir *logdir.LogDir
		if b := cl.Broker(id); b != nil {
			dir = assignedDir(b, members, i)
		}
		if dir == nil {
			return assemble.Refusef("the new topic has a replica of %s-%d on broker %d, and that log directory is not among the inputs. Kafka could elect the empty replica, "+
				"and the others would then truncate all adopted records. Add the directory. If it is lost, delete the new topic and create it on the other brokers", name, number, id)
		}
		places = append(places, place{dir: dir})
	}
	n.replicas[number] = places
	return nil
}

// assignedDir returns the log directory for the ith replica, or nil if the metadata names a directory that is missing.
func assignedDir(b *logdir.Broker, members *kraft.Members, i int) *logdir.LogDir {
	if i >= len(members.Directories) || [8]byte(members.Directories[i][:8]) == [8]byte{} { // reserved ids name no directory
		return b.Dirs[0]
	}
	for _, d := range b.Dirs {
		if d.Meta != nil && d.Meta.DirectoryID == members.Directories[i].String() {
			return d
		}
	}
	return nil
}

// hasRecords reports whether a replica holds, or has held, anything but transaction markers. A coordinator sends
// the markers of the old topic's transactions to the new one.
func hasRecords(r *logread.Reader, c *model.Copy) bool {
	for b := range r.Blocks(c.Log, 0, c.Log.LogEndOffset) {
		if !b.Control() {
			return true
		}
	}
	return c.Log.LogStartOffset > 0
}

func (n *newTopic) numbers() []int32 { return lists.SortedKeys(n.replicas) }
