// Package usage is the engine and the printer of kafsck usage. It adds up the files of each disk, asks
// package broker what retention and the cleaner do with each log, and works out the ways to free space.
package usage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/kafkacmd"
	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/replica/stored"
	"kafsck/verdict/runbook"
)

// Options are the parameters of a survey.
type Options struct {
	// NowMs is the current time, and AtMs is the time for which retention is evaluated.
	NowMs, AtMs int64
	// Set holds topic settings to try out. They apply to Kafka's internal topics only if Named
	// lists those.
	Set map[string]string
	// Named and NamedPartitions are the values of --topic and --partition.
	Named, NamedPartitions []string
	// Records enables reading compacted logs, to estimate what compaction would free.
	Records bool
	Selects func(topic string, partition int32) bool
	// Release returns the release of Kafka for which commands are written.
	Release func(*model.Cluster) broker.Version
	// CommandConfig is the file with the client properties for Kafka's tools, or "".
	CommandConfig string
	// Again returns the command line of a kafsck verb over the same inputs.
	Again func(verb string, extra ...string) string
	// Progress receives the size of each log that has been dealt with; may be nil.
	Progress func(bytes int64)
}

// Report is the answer for all inputs.
type Report struct {
	Options
	Nodes     []*Node
	Disks     []*Disk    // in the order of the inputs
	Replicas  []*Replica // in the order of the inputs
	Topics    []*Topic   // largest first
	Remedies  []Remedy   // largest gain first
	Errors    []logdir.PathError
	FullDisks []check.FullDisk
	// Steps are the steps to restart a broker that a full disk has stopped. They replace Remedies in the text output.
	Steps steps.List
}

// Node is one broker or controller.
type Node struct {
	Ref     model.BrokerRef
	Cluster *model.Cluster
	// Indexes counts the index files that the node maps into memory: two for each segment.
	Indexes int
	// RanUntilMs is the last time at which the node is known to have run.
	RanUntilMs int64
}

const (
	// defaultMaxMapCount is vm.max_map_count in most Linux distributions.
	defaultMaxMapCount = 65_530
	// mapWarning is the number of mapped index files at which a warning is given. It leaves room
	// for the JVM's own maps and for some days of growth.
	mapWarning = defaultMaxMapCount * 8 / 10
)

// NearMapLimit reports whether the node may run out of memory maps with the default limit.
func (n *Node) NearMapLimit() bool { return n.Indexes >= mapWarning }

// Topic holds the replicas of one topic among the inputs.
type Topic struct {
	Name     string
	Cluster  *model.Cluster
	Replicas []*Replica // largest first
	Bytes    int64

	// seenCompacted is set if any disk has a cleaner checkpoint for the topic.
	seenCompacted bool
	settings      map[int32]*settings // by broker
}

// settings are those of one topic on one broker.
type settings struct {
	clusterstate.LogSettings
	config clusterstate.TopicConfig
	// before holds the settings as they are without Options.Set. It is nil if Options.Set does not
	// apply to the topic.
	before *broker.LogConfig
	minISR clusterstate.Setting
}

// Survey measures and judges the inputs. Failed reads are listed in Report.Errors. The returned error comes only from
// ctx.
func Survey(ctx context.Context, inc *incident.Incident, opt Options) (*Report, error) {
	r := &Report{Options: opt}
	for _, cl := range inc.Clusters {
		r.addCluster(cl)
	}
	var remote *uploads
	if slices.ContainsFunc(r.Replicas, func(x *Replica) bool { return x.settings.Uploads() }) {
		segments := inc.RemoteSegments(ctx)
		remote, r.Errors = newUploads(segments), append(r.Errors, segments.Errors...)
	}
	inParallel(ctx, r.Replicas, func(x *Replica) {
		if x.Err = x.judge(ctx, &r.Options, remote); x.Err != nil {
			x.forget()
		}
		if opt.Progress != nil {
			opt.Progress(x.Dir.LogBytes())
		}
	})
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	r.addUp()
	r.listErrors()
	r.findRemedies()
	r.FullDisks = inc.FullDisks()
	r.Steps = runbook.Secured(r.findSteps(), r.CommandConfig)
	for _, m := range r.Remedies {
		for i, command := range m.Commands {
			m.Commands[i] = kafkacmd.Secured(command, r.CommandConfig)
		}
	}
	return r, nil
}

func (r *Report) addCluster(cl *model.Cluster) {
	topics, first := map[string]*Topic{}, len(r.Replicas)
	for _, b := range cl.Brokers {
		node := &Node{Ref: cl.BrokerRefs[b], Cluster: cl, RanUntilMs: max(0, cl.Disks[b].Newest.UnixMilli())}
		r.Nodes = append(r.Nodes, node)
		for _, d := range b.Dirs {
			disk := newDisk(node, d)
			r.Disks = append(r.Disks, disk)
			for _, p := range d.Partitions {
				node.Indexes += mappedIndexes(p)
				if !r.Selects(p.Topic, p.Partition) || disk.addUnusedDirectory(p) {
					continue
				}
				t := topics[p.Topic]
				if t == nil {
					t = &Topic{Name: p.Topic, Cluster: cl, settings: map[int32]*settings{}}
					topics[p.Topic], r.Topics = t, append(r.Topics, t)
				}
				t.seenCompacted = t.seenCompacted || p.Cleaner().IsListed()
				x := &Replica{Dir: p, Disk: disk, Topic: t, Sizes: disk.measure(p), Compactable: -1}
				r.Replicas, t.Replicas = append(r.Replicas, x), append(t.Replicas, x)
			}
		}
	}
	for _, x := range r.Replicas[first:] {
		x.settings = r.settingsOf(x.Topic, x.Disk.Node.Ref.ID)
	}
}

func (r *Report) settingsOf(t *Topic, brokerID int32) *settings {
	if t.settings[brokerID] == nil {
		s := &settings{config: t.Cluster.TopicConfig(t.Name).OnBroker(brokerID)}
		s.LogSettings, s.minISR = s.config.LogSettings(t.seenCompacted), s.config.Get(clusterstate.MinISR)
		if len(r.Set) > 0 && (!strings.HasPrefix(t.Name, "__") || slices.Contains(r.Named, t.Name)) {
			s.before = new(s.LogConfig)
			s.LogSettings = s.config.With(r.Set).LogSettings(t.seenCompacted)
		}
		t.settings[brokerID] = s
	}
	return t.settings[brokerID]
}

func mappedIndexes(p *logdir.Partition) (n int) {
	for _, s := range p.Segments {
		if s.HasCurrentLog() {
			n += 2
		}
	}
	return n
}

// addUp totals the replicas by disk and topic.
func (r *Report) addUp() {
	for _, x := range r.Replicas {
		x.Disk.Sizes.add(x.Sizes)
		x.Disk.DueBytes += x.DueBytes
		x.Topic.Bytes += x.Sizes.Used()
	}
	for _, t := range r.Topics {
		largestFirst(t.Replicas, (*Replica).used)
	}
	largestFirst(r.Topics, func(t *Topic) int64 { return t.Bytes })
}

// listErrors reports each failed read. An error that is due to a bundle's lack of detail is
// reported once, with a count.
func (r *Report) listErrors() {
	unanswered := map[error][]*Replica{}
	for _, x := range r.Replicas {
		err := cmp.Or(x.Err, x.recordsErr)
		switch failed, hasPath := errors.AsType[logdir.PathError](err); {
		case err == stored.ErrOlderSegments || err == errNoRecords:
			lists.AppendAt(unanswered, err, x)
		case hasPath:
			r.Errors = append(r.Errors, failed)
		case err != nil:
			r.Errors = append(r.Errors, logdir.PathError{Path: x.Dir.Dir, Err: err})
		}
	}
	for _, err := range []error{stored.ErrOlderSegments, errNoRecords} {
		if list := unanswered[err]; len(list) > 0 {
			r.Errors = append(r.Errors, logdir.PathError{Path: list[0].Dir.Dir, Err: fmt.Errorf("%w (this concerns %s)", err, replicas(list))})
		}
	}
}

// NeedsAttention reports whether something other than the settings keeps or deletes records, a disk is
// full, or a node nears the limit of memory maps.
func (r *Report) NeedsAttention() bool {
	return len(r.FullDisks) > 0 || slices.ContainsFunc(r.Nodes, (*Node).NearMapLimit) ||
		slices.ContainsFunc(r.Replicas, func(x *Replica) bool { return x.Held || x.Misdated > 0 })
}

// inParallel calls work for each item until ctx ends. A panic is raised again in the caller, where cli reports it.
func inParallel[T any](ctx context.Context, items []T, work func(T)) {
	var next atomic.Int64
	var panicked atomic.Pointer[any]
	var workers sync.WaitGroup
	for range budget.Jobs() {
		workers.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					panicked.Store(&p)
				}
			}()
			for i := next.Add(1); i <= int64(len(items)) && ctx.Err() == nil; i = next.Add(1) {
				work(items[i-1])
			}
		})
	}
	workers.Wait()
	if p := panicked.Load(); p != nil {
		panic(*p)
	}
}
