package salvage

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// SalvageOptions configures Salvage.
type SalvageOptions struct {
	Kafsck string         // the kafsck version that makes the plan
	Kafka  broker.Version // the release for which the plan promises a start
	Now    time.Time
	// Prefer lists the copies of one broker. The result follows their history in every partition in which they have a
	// usable batch.
	Prefer []*logdir.Broker
	// Typed converts a displayed path to the form that the user would type. If it is nil, the absolute path is used.
	Typed func(shown string) string
	// Seen, unless nil, is called for each partition before it is salvaged.
	Seen func(p *model.Partition)
	// Hash is called with the total size of the inputs before hashing, Progress with the bytes hashed.
	Hash     func(total int64)
	Progress func(bytes int64)
}

// maxListedTxns bounds the transactions that are listed.
const maxListedTxns = 100

// topicName matches the names that Kafka accepts (org.apache.kafka.common.internals.Topic.validate), apart from their
// length. A counted repetition would take a tenth of the program's start to compile.
var topicName = lazy.Regexp(`^[a-zA-Z0-9._-]+$`)

const maxTopicName = 249

var errNoTopic = errors.New("skipped, because this is not a valid topic name; copy the directory under its original name (letters, digits, '.', '_', '-') and salvage that")

// Salvage assembles the longest intact log of each partition from all copies: the unchanged batches of one
// history, at their offsets. The plan writes them to a new log directory, and the rest to lost+found.
//
// The incident need not be opened with Options.Compare. The error is a *Running, a failed read, or ErrChanging or
// manifest.ErrChanging if a file was modified meanwhile. Unreadable copies are skipped; see Partition.Errors.
func Salvage(ctx context.Context, inc *incident.Incident, opt SalvageOptions) (*plan.Plan, error) {
	if opt.Kafka == (broker.Version{}) {
		opt.Kafka = broker.Latest
	}
	b := assemble.NewPlanner(ctx, assemble.NewPlan(opt.Kafsck, opt.Kafka, opt.Now), inc.Case, opt.Typed)
	b.Plan.Salvaged = &plan.Salvaged{Type: "salvage", Version: 1, Partitions: []plan.SalvagedPartition{}}
	s := &builder{Planner: b, opt: opt}
	for p := range inc.Partitions(ctx) {
		named := topicName().MatchString(p.Topic) && len(p.Topic) <= maxTopicName
		if !named && len(p.Copies) > 0 {
			p.Errors = append(p.Errors, logdir.PathError{Path: p.Copies[0].Dir, Err: errNoTopic})
		}
		if opt.Seen != nil {
			opt.Seen(p)
		}
		if !named {
			continue
		}
		if s.salvagePartition(p); b.Err() != nil {
			break
		}
	}
	if err := b.Err(); err != nil {
		return nil, err
	}
	s.writeLogDirs()
	if err := b.Finish(opt.Hash, opt.Progress); err != nil {
		return nil, err
	}
	for x := range lists.Pointers(b.Plan.Salvaged.Partitions) {
		if x.Root >= 0 {
			x.Root = b.Roots[x.Root].Index
		}
	}
	if err := assemble.SetContentID(b.Plan); err != nil {
		return nil, err
	}
	return b.Plan, b.Plan.Validate()
}

// builder holds the state of one Salvage call.
type builder struct {
	*assemble.Planner
	opt     SalvageOptions
	outputs []*newRoot
}

// newRoot is a log directory of the result.
type newRoot struct {
	*assemble.Target
	cluster *model.Cluster
	meta    *logdir.LogDir // the source of its meta.properties, or nil
	dirs    map[string]bool
	unclean bool // it must not get a clean shutdown marker
}

// isReplica reports whether the metadata assign p to the broker of d. Any other broker would rename the directory to
// -stray.
func isReplica(p *model.Partition, d *logdir.LogDir) bool {
	return d == nil || len(p.Changes) == 0 || slices.Contains(lists.Last(p.Changes).Replicas, d.Meta.NodeID)
}

// rootFor returns the output directory for a partition. A new directory is needed if the cluster differs, if the
// partition's name is already in use, or if the directory's broker is not a replica.
func (s *builder) rootFor(p *model.Partition, line *source) *newRoot {
	d := line.Partition.LogDir
	meta := s.metaOf(p, line)
	bare := meta == nil
	for _, r := range s.outputs {
		if r.cluster == p.Cluster && !r.dirs[p.Name] && r.Spec.Partition == bare && (isReplica(p, r.meta) || !isReplica(p, meta)) {
			return r
		}
	}
	spec := plan.Root{Name: assemble.ResultName(0), New: true, Partition: bare}
	taken := func(o *assemble.Target) bool { return o.Spec.Name == spec.Name || plan.IsBelow(o.Spec.Name, spec.Name) }
	for i := 1; slices.ContainsFunc(s.Roots, taken); i++ {
		spec.Name = assemble.ResultName(i)
	}
	if meta != nil {
		spec.Broker = new(meta.Meta.NodeID)
	}
	r := &newRoot{Target: s.AddRoot(spec, d), cluster: p.Cluster, dirs: map[string]bool{}, meta: meta}
	s.outputs = append(s.outputs, r)
	return r
}

// metaOf returns the log directory whose identity the result gets: the reference's, else another copy's.
func (s *builder) metaOf(p *model.Partition, line *source) *logdir.LogDir {
	if d := line.Partition.LogDir; assemble.HasIdentity(d) {
		return d
	}
	for _, c := range p.Copies {
		if c.Log != nil && assemble.HasIdentity(c.Log.Partition.LogDir) {
			return c.Log.Partition.LogDir
		}
	}
	return nil
}

// writeLogDirs plans the files of the new log directories themselves.
func (s *builder) writeLogDirs() {
	for _, r := range s.outputs {
		if r.Spec.Partition {
			continue
		}
		meta := r.meta
		m := meta.Meta
		a := plan.Action{Kind: plan.WriteDirectory, Root: r.Index, Does: fmt.Sprintf("meta.properties with node %d and cluster %s, without a directory.id", m.NodeID, m.ClusterID),
			Why:   "taken from " + meta.Path + "; the broker assigns a new directory.id",
			Edits: []plan.Edit{assemble.WriteMeta(meta)}}
		if !r.unclean {
			a.AddEdits(assemble.Write(plan.CleanMarker, ""))
			a.Does += ", and the clean shutdown marker"
			a.Why += "; indexes, producer snapshots and recovery points match the logs, so a start needs no recovery"
		}
		assemble.AddAction(s.Plan, a)
		if f := meta.MetaFile; f != nil {
			s.addDirInput(meta, f)
		}
	}
}

// addDirInput makes a file of a log directory an input of the plan.
func (s *builder) addDirInput(d *logdir.LogDir, f *logdir.File) {
	if t := s.ByDir[d.Path]; t != nil && t.Partition == nil && t.Dir == d && f != nil && f.Err == nil {
		t.Inputs[path.Base(f.Name)] = true
	}
}

// addInput makes a file of a partition directory an input.
func (s *builder) addInput(p *logdir.Partition, f *logdir.File) {
	if t := s.ByDir[p.Dir]; t != nil && f != nil && f.Err == nil {
		t.Inputs[assemble.FilePath(p, f.Name)] = true
	}
}

func (s *builder) salvagePartition(p *model.Partition) {
	w := &partitionBuilder{builder: s, p: p, SalvagedPartition: plan.SalvagedPartition{Partition: p.Name, TopicID: p.TopicID, Root: -1, Line: -1, Dir: p.Name,
		Epochs: [][2]int64{}, Copies: []plan.SalvagedOf{}, Gaps: []plan.Gap{}, Open: []plan.OpenTxn{}, Transactions: []plan.PlanTxn{}, Notes: []string{}}}

	if !w.collectSources() {
		return
	}
	defer w.release()
	w.run()
	s.Plan.Salvaged.Partitions = append(s.Plan.Salvaged.Partitions, w.SalvagedPartition)
}

// hasCompactPolicy reports whether something other than the batches shows that the topic is compacted. A damaged
// header can make a batch look compacted.
func (w *partitionBuilder) hasCompactPolicy() bool {
	return w.p.Ruling.Policy == "compact" && w.p.Ruling.PolicySource != "batches"
}

// name returns the name of the copy for use in messages.
func (x *source) name() string {
	name := "broker " + x.Broker.Name
	switch s := string(x.Copy.State); s {
	case "live":
	case "future", "delete", "stray":
		name += " (-" + s + ")"
	default:
		name += " (." + s + ")"
	}
	return name
}

func (w *partitionBuilder) note(format string, args ...any) {
	w.Notes = lists.AppendNew(w.Notes, fmt.Sprintf(format, args...))
}
