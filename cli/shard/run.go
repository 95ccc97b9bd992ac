package shard

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/cli/input"
	"kafsck/cli/metrics"
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// Question holds everything that a verb's output depends on, other than the results.
type Question struct {
	Verb     string
	FailOn   finding.Severity
	Level    page.Level
	Coverage verdict.Coverage
	// CSV changes only the text, which a shard file does not have.
	CSV bool `json:"-"`
}

// Run is what every shard knows before it judges its first partition.
type Run struct {
	Question Question
	// Flags are the flags that affect the result. Together with Args, TmpDir and Unpacked, they are
	// used to build the suggested commands.
	Flags, Args []string
	TmpDir      string
	Unpacked    *input.Unpacked

	Paths    page.Paths
	Scope    page.Scope
	Status   verdict.Status
	Findings []finding.Finding
	Metrics  metrics.Inputs

	// These stand for fields of Paths and Scope that are not stored. Shards of earlier releases lack them.
	Running, Dead []int32
	NoOutage      bool
	Unfinished    []runbook.Unfinished
	LastStart     model.KeptEnds
}

// prologue is the first item of a shard's state.
type prologue struct {
	Run       Run
	Clusters  []cluster
	HotCopies []model.HotCopy
	Notes     []logdir.Note
	Errors    []pathError
}

// epilogue is the last item of a shard's state.
type epilogue struct {
	Evidence incident.LaterEvidence
	Notes    []logdir.Note
	Errors   []pathError
	Disks    disks
	// Trial is nil unless a plan was tried.
	Trial *trial
}

// cluster holds what identifies a cluster's brokers and its Kafka release.
type cluster struct {
	ID          string
	HasMetadata bool                 // the cluster has a KRaft metadata log
	Source      *clusterstate.Source // where the cluster state came from; nil if the state is unknown
	Features    map[string][]kraft.FeatureChange
	Brokers     []clusterBroker
	Relabelled  map[int32]int32
	Release     broker.Version // named by the user, or zero
	ZooKeeper   *zooKeeper
	Dead        []int32
	Quorum      model.Quorum
}

// zooKeeper holds the parts of Cluster.ZooKeeper that the answer needs.
type zooKeeper struct {
	IsSource, KRaftInCharge bool
	Oldest, Newest          broker.Version
}

type clusterBroker struct {
	Ref    model.BrokerRef
	Broker logdir.Broker
	Dirs   []logdir.LogDir
}

func saveCluster(cl *model.Cluster) cluster {
	saved := cluster{ID: cl.ID, Release: cl.NamedRelease, Relabelled: cl.Relabelled, Dead: cl.Dead, Quorum: cl.Quorum}
	if cl.State != nil {
		saved.HasMetadata, saved.Source, saved.Features = cl.Metadata != nil, &clusterstate.Source{Numbering: cl.Numbering()}, cl.State.Features
	}
	if zk := cl.ZooKeeper; zk != nil {
		saved.ZooKeeper = &zooKeeper{cl.StateFromZooKeeper(), zk.KRaftInCharge, zk.Oldest, zk.Newest}
	}
	for _, b := range cl.Brokers {
		x := clusterBroker{Ref: cl.BrokerRefs[b], Broker: logdir.Broker{ID: b.ID, IDKnown: b.IDKnown, Name: b.Name, ClusterID: b.ClusterID}}
		for i, d := range b.Dirs {
			x.Dirs = append(x.Dirs, logdir.LogDir{Path: d.Path, Meta: d.Meta})
			if d.Metadata != nil {
				x.Dirs[i].Metadata = &logdir.Partition{}
			}
		}
		saved.Brokers = append(saved.Brokers, x)
	}
	return saved
}

func (c *cluster) restore() *model.Cluster {
	cl := &model.Cluster{ID: c.ID, NamedRelease: c.Release, Relabelled: c.Relabelled, Dead: c.Dead, Quorum: c.Quorum, BrokerRefs: map[*logdir.Broker]model.BrokerRef{}}
	if c.HasMetadata {
		cl.Metadata = &kraft.Log{Features: c.Features}
	}
	if c.HasMetadata || c.Source != nil { // older files have no Source
		cl.State = &clusterstate.State{Features: c.Features, Source: *cmp.Or(c.Source, &clusterstate.Source{})}
	}
	if zk := c.ZooKeeper; zk != nil {
		cl.ZooKeeper = &zkstate.Cluster{KRaftInCharge: zk.KRaftInCharge, Oldest: zk.Oldest, Newest: zk.Newest}
		if zk.IsSource {
			cl.ZooKeeper.State = cl.State
		}
	}
	for _, x := range c.Brokers {
		b := &x.Broker
		for dir := range lists.Pointers(x.Dirs) {
			dir.Broker = b
			b.Dirs = append(b.Dirs, dir)
		}
		cl.Brokers, cl.BrokerRefs[b] = append(cl.Brokers, b), x.Ref
	}
	return cl
}

type pathError struct{ Path, Message string }

func saveErrors(list []logdir.PathError) (saved []pathError) {
	for _, e := range list {
		saved = append(saved, pathError{e.Path, e.Err.Error()})
	}
	return saved
}

func restoreErrors(saved []pathError) (list []logdir.PathError) {
	for _, e := range saved {
		list = append(list, logdir.PathError{Path: e.Path, Err: errors.New(e.Message)})
	}
	return list
}

// fingerprint identifies the inputs by their listing. Paths are relative, since machines may mount
// the inputs in different places.
func fingerprint(c *logdir.Case) string {
	h := sha256.New()
	fmt.Fprintln(h, verdict.BundleScope(c))
	add := func(files ...*logdir.File) {
		for _, f := range files {
			if f != nil {
				fmt.Fprintln(h, f.Name, f.Size, f.ModTime.Unix())
			}
		}
	}
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			fmt.Fprintln(h, b.ClusterID, b, d.Path, d.NewestModTime.Unix())
			for _, p := range append(slices.Clip(d.Partitions), d.Metadata) {
				if p == nil {
					continue
				}
				fmt.Fprintln(h, p.Dir, p.TopicID)
				add(p.EpochsFile)
				for _, s := range p.Segments {
					add(s.Log, s.Index, s.TimeIndex, s.TxnIndex, s.Snapshot)
				}
			}
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}
