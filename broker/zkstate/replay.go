package zkstate

import (
	"encoding/json"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/format/zookeeper"
	"kafsck/internal/wire"
)

const (
	// maxSessions bounds the memory for the timeouts of all clients' sessions.
	maxSessions = 1 << 16
	// maxInvalid bounds Cluster.Invalid.
	maxInvalid = 100
	// minPauseMs is less than a machine takes to come back.
	minPauseMs = 5_000
)

// write is one version of a node, from a snapshot or a transaction.
type write struct {
	Moment
	created      Moment // zero if the write is a transaction that sets data
	version      int32
	session      int64 // the owner of an ephemeral node
	request      int32 // its number within the session, for a creation in a log
	fromSnapshot bool
	data         []byte
}

// supersedes reports whether a write replaces the version that was written at a zxid. A snapshot can
// already show the transactions that follow it, so those are not applied twice. A snapshot itself is
// always right: after a new election, ZooKeeper may have discarded a transaction that is still in the log.
func (w *write) supersedes(zxid int64) bool { return w.Zxid > zxid || w.fromSnapshot && w.Zxid < zxid }

// replayer builds a Cluster from the history of a store.
type replayer struct {
	*Cluster
	last int64 // the zxid up to which the history has been replayed
	// interrupted is set if transactions may have been missed since the last snapshot. Only then is a node
	// that the next snapshot lacks counted as deleted. Otherwise the logs give the exact time of each deletion.
	interrupted bool
	snapshot    *zookeeper.Snapshot // the one being read
	inSnapshot  map[nodeKey]bool
	started     bool // a snapshot or transaction has been replayed
	// lastLog and lastMs are the file and the time of the last transaction.
	lastLog string
	lastMs  int64

	topics     map[string]*topic
	allTopics  []*topic // including deleted ones, in the order in which they were seen
	members    memberSets
	changes    int // the number of partition states in memory
	states     map[string]partitionState
	configs    map[nodeKey]*config
	registered map[int32]int64 // the session of each registered broker
	timeouts   map[int64]int32 // by session
	sessionMs  int64           // the longest timeout of a broker's session
	invalid    map[string]int64

	// These are set if the last controller and the last registration used an old format.
	oldController, oldRegistration bool
}

// nodeKey identifies a node other than the state of a partition.
type nodeKey struct {
	kind   NodeKind
	name   string
	number int32
}

func (p Path) key() nodeKey { return nodeKey{p.Kind, string(p.Name), p.Number} }

func newReplayer(s *Server, chroot string) *replayer {
	state := &clusterstate.State{
		Source: clusterstate.Source{Name: "ZooKeeper's data (" + s.Name() + ")", Numbering: Numbering},
		Topics: map[wire.UUID]*kraft.Topic{}, Partitions: map[kraft.PartitionID]*kraft.Partition{}, Brokers: map[int32]*kraft.Broker{},
	}
	return &replayer{
		Cluster: &Cluster{Server: s, Chroot: chroot, State: state, PendingDeletes: map[string]Moment{}, Newest: lastZooKeeperRelease},
		topics:  map[string]*topic{}, members: memberSets{}, states: map[string]partitionState{}, configs: map[nodeKey]*config{},
		registered: map[int32]int64{}, timeouts: map[int64]int32{}, invalid: map[string]int64{},
	}
}

func (r *replayer) BeginSnapshot(s *zookeeper.Snapshot) {
	r.snapshot, r.inSnapshot = s, map[nodeKey]bool{}
	r.interrupted = r.interrupted || s.File.Zxid() != r.last
}

func (r *replayer) Node(n *zookeeper.Node) {
	p := Classify(r.Chroot, n.Path)
	if p.Kind == OtherNode {
		return
	}
	if p.Kind != PartitionNode {
		r.inSnapshot[p.key()] = true
	}
	isNewTopic := p.Kind == TopicNode && r.topics[string(p.Name)] == nil // its partitions need it now
	if r.started && !isNewTopic && n.Mzxid > r.snapshot.File.Zxid() && !inGap(r.Server.Store, n.Mzxid) {
		return // the node changed while the snapshot was written, and the logs have each step
	}
	r.set(n.Path, p, &write{Moment: Moment{n.Mzxid, n.MtimeMs}, created: Moment{n.Czxid, n.CtimeMs}, version: n.Version, session: n.Owner, fromSnapshot: true, data: n.Data})
}

func (r *replayer) EndSnapshot(s *zookeeper.Snapshot) {
	at := &write{Moment: Moment{s.File.Zxid(), s.NewestTimeMs}, fromSnapshot: true}
	covers := at.Zxid
	if !r.started && len(r.inSnapshot) > 0 {
		covers = max(covers, s.NewestZxid)
		r.State.StartOffset, r.State.StartTimeMs = covers+1, s.NewestTimeMs
	}
	if r.interrupted {
		for _, key := range r.knownNodes() {
			if !r.inSnapshot[key] {
				r.remove(key, at, false)
			}
		}
	}
	r.cite(s.File.Path, covers)
	r.last, r.interrupted, r.started, r.inSnapshot = at.Zxid, false, true, nil
}

func (r *replayer) knownNodes() (keys []nodeKey) {
	keys = append(keys, nodeKey{kind: MigrationNode})
	for name := range r.topics {
		keys = append(keys, nodeKey{kind: TopicNode, name: name})
	}
	for name := range r.PendingDeletes {
		keys = append(keys, nodeKey{kind: DeleteTopicNode, name: name})
	}
	for id := range r.registered {
		keys = append(keys, nodeKey{kind: BrokerNode, number: id})
	}
	for key := range r.configs {
		keys = append(keys, key)
	}
	return keys
}

// cite records that a file holds the changes up to a zxid.
func (r *replayer) cite(path string, zxid int64) {
	files := &r.State.Source.Files
	switch n := len(*files); {
	case n > 0 && zxid <= (*files)[n-1].Through:
	case n > 0 && (*files)[n-1].Path == path:
		(*files)[n-1].Through = zxid
	default:
		*files = append(*files, clusterstate.SourceFile{Path: path, Through: zxid})
	}
}

// notePause records that ZooKeeper may have been down before a transaction, because each start begins a new log.
func (r *replayer) notePause(log *zookeeper.File, t *zookeeper.Txn) {
	followsOtherLog := r.lastLog != "" && r.lastLog != log.Path
	if followsOtherLog && t.TimeMs-r.lastMs >= minPauseMs {
		r.State.Pauses = append(r.State.Pauses, kraft.Pause{Offset: t.Zxid, FromMs: r.lastMs, ToMs: t.TimeMs})
	}
	r.lastLog = log.Path
	r.lastMs = t.TimeMs
}

func (r *replayer) Txn(log *zookeeper.File, t *zookeeper.Txn) {
	r.notePause(log, t)
	r.interrupted = r.interrupted || t.Zxid != r.last+1
	r.last, r.started = t.Zxid, true
	r.cite(log.Path, t.Zxid)
	at := Moment{t.Zxid, t.TimeMs}
	switch {
	case t.Failed:
		return
	case t.Type == zookeeper.CreateSession && len(r.timeouts) < maxSessions:
		r.timeouts[t.Session] = t.TimeoutMs
	case t.Type == zookeeper.CloseSession:
		delete(r.timeouts, t.Session)
		for id, session := range r.registered {
			if session == t.Session {
				// A client's own request to close its session has a request number. That number is 0
				// if ZooKeeper expired the session.
				r.remove(nodeKey{kind: BrokerNode, number: id}, &write{Moment: at}, t.Cxid != 0)
			}
		}
	}
	for i := range t.Ops {
		op := &t.Ops[i]
		switch p := Classify(r.Chroot, op.Path); {
		case p.Kind == OtherNode:
		case op.Type.Creates():
			r.set(op.Path, p, &write{Moment: at, created: at, session: op.Owner, request: t.Cxid, data: op.Data})
		case op.Type.Sets():
			r.set(op.Path, p, &write{Moment: at, version: op.Version, data: op.Data})
		case op.Type.Deletes():
			delete(r.invalid, string(op.Path))
			r.remove(p.key(), &write{Moment: at}, false)
		}
	}
}

// set applies the new data of a node.
func (r *replayer) set(path []byte, p Path, w *write) {
	valid := true
	switch p.Kind {
	case ClusterIDNode:
		r.ID, r.IDCreated = parseClusterID(w.data), w.Moment
		valid = r.ID != ""
	case ControllerNode:
		valid = r.setController(w)
	case BrokerNode:
		r.register(p.Number, w)
	case TopicNode:
		valid = r.setTopic(string(p.Name), w)
	case PartitionNode:
		valid = r.setPartition(p, w)
	case TopicConfigNode, BrokerConfigNode:
		r.setConfig(p.key(), w)
	case MigrationNode:
		r.Migration = Migration{}
		valid = json.Unmarshal(w.data, &r.Migration) == nil
		r.Migration.Moment = w.Moment
	case DeleteTopicNode:
		r.PendingDeletes[string(p.Name)] = w.Moment
	}
	if valid {
		delete(r.invalid, string(path))
	} else if len(r.invalid) < maxInvalid {
		r.invalid[string(path)] = w.Zxid
	}
}

// remove applies the deletion of a node. byOwner is set if a broker closed its own session.
func (r *replayer) remove(key nodeKey, w *write, byOwner bool) {
	switch key.kind {
	case BrokerNode:
		r.unregister(key.number, w, byOwner)
	case TopicNode:
		if t := r.topics[key.name]; t != nil && w.supersedes(t.CreatedAt) {
			r.removeTopic(t, w.Moment)
		}
	case TopicConfigNode, BrokerConfigNode:
		r.setConfig(key, w)
		if len(r.configs[key].values) == 0 {
			delete(r.configs, key)
		}
	case MigrationNode:
		r.Migration = Migration{}
	case DeleteTopicNode:
		delete(r.PendingDeletes, key.name)
	}
}

// atLeast records that the cluster runs at least the given Kafka release, because a node has a
// format that this release introduced.
func (r *replayer) atLeast(major, minor int) {
	if r.Oldest.Before(major, minor) {
		r.Oldest = broker.Version{Major: major, Minor: minor}
	}
}
