package incident

import (
	"context"
	"iter"
	"slices"

	"kafsck/broker/zkstate"
	"kafsck/incident/crash"
	"kafsck/incident/inspect"
	"kafsck/incident/known"
	"kafsck/incident/loss"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// Options says what to read and judge.
type Options = model.Options

// Incident is all inputs of one run, with the cluster metadata read.
type Incident struct {
	Case     *logdir.Case
	Clusters []*model.Cluster
	Errors   []logdir.PathError // failed reads of metadata
	// Notes are remarks on the inputs other than the directories.
	Notes []logdir.Note
	// HotCopies are the brokers that were copied while they ran.
	HotCopies []model.HotCopy

	opt      Options
	slots    chan struct{}
	ensemble []*zkstate.Server
	internal topics.Cache
	shared   sharedReads
	lines    model.ServerLines
	ignored  loss.IgnoredEvidence
	space    inspect.SpaceSigns
	unserved inspect.UnservedDirs
	search   *txns.Search
	txns     *txns.TransactionJudge
	partial  partialCounts
	omitted  omittedOnce
}

func (inc *Incident) inputs() *model.Inputs {
	return &model.Inputs{Case: inc.Case, Clusters: inc.Clusters, HotCopies: inc.HotCopies, Options: &inc.opt, Lines: inc.lines, Slots: inc.slots, ZooKeeper: inc.ensemble}
}

func (inc *Incident) topics() *topics.Source {
	return &topics.Source{Inputs: inc.inputs(), Cache: &inc.internal, Judge: inc.readEvidence, Shared: inc.isShared}
}

// SetRevived passes on what the closing check has found. It precedes Partitions.
func (inc *Incident) SetRevived(list []model.Revived) { inc.opt.Revived = list }

// SetDown states that a broker is down, although its files could be those of a running one. It precedes Partitions.
func (inc *Incident) SetDown(cl *model.Cluster, b *logdir.Broker) {
	if w := cl.Disks[b].Window; w.State != copywindow.Stopped {
		reader.SetWindow(cl, b, copywindow.Window{LostPower: true, Times: w.Times, Timing: w.Timing})
	}
	inc.HotCopies = slices.DeleteFunc(inc.HotCopies, func(x model.HotCopy) bool { return x.Broker == cl.BrokerRefs[b] })
}

// Refs lists the selected partitions in the order of Partitions. Nothing is read.
func (inc *Incident) Refs() []reader.Ref {
	groups := reader.List(inc.inputs())
	out := make([]reader.Ref, len(groups))
	for i, g := range groups {
		out[i] = g.Ref()
	}
	return out
}

// One judges a single partition. It returns nil if no selected partition has that name and id, or if ctx ends.
func (inc *Incident) One(ctx context.Context, want reader.Ref) *model.Partition {
	for _, g := range reader.List(inc.inputs()) {
		r := g.Ref()
		if r.Name != want.Name || r.TopicID != want.TopicID || r.Cluster.ID != want.Cluster.ID {
			continue
		}
		p := inc.judge(ctx, g)
		if ctx.Err() != nil {
			return nil
		}
		return p
	}
	return nil
}

// Quick reports whether parts of the logs may be skipped: with Options.Quick, or because a bundle was collected that way.
func (inc *Incident) Quick() bool {
	return inc.opt.Quick || slices.ContainsFunc(inc.Case.LogDirs(), func(d *logdir.LogDir) bool { return d.Collected != nil && d.Collected.LogDir.Bundle.Quick })
}

// With returns an Incident for the same inputs with other options, without reading the metadata again. The two do not
// share their limit on parallel reads, or what they have read of Kafka's internal topics.
func (inc *Incident) With(change func(*Options)) *Incident {
	other := &Incident{Case: inc.Case, Clusters: inc.Clusters, Errors: inc.Errors, Notes: inc.Notes, HotCopies: inc.HotCopies, opt: inc.opt, lines: inc.lines, ensemble: inc.ensemble}
	change(&other.opt)
	other.slots = reader.NewReadSlots(&other.opt)
	other.search = &txns.Search{Partitions: other.logEnds}
	other.txns = other.TransactionJudge(txns.TransactionOptions{})
	return other
}

// Brokers returns references to all brokers among the inputs, in the order of the clusters.
func (inc *Incident) Brokers() (out []model.BrokerRef) {
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			out = append(out, cl.BrokerRefs[b])
		}
	}
	return out
}

// Open reads the metadata of every disk and sorts brokers into clusters.
func Open(c *logdir.Case, opt Options) *Incident {
	inc := &Incident{Case: c, opt: opt, slots: reader.NewReadSlots(&opt)}
	in := inc.inputs()
	reader.Open(in)
	for _, d := range c.LogDirs() {
		if d.Metadata != nil {
			in.Errors = append(in.Errors, unreported(logdir.BadSectors(d.Metadata.AllFiles()), c.Errors)...)
		}
	}
	in.Errors = append(in.Errors, known.Foreign(opt.Known, in.Clusters)...)
	for _, cl := range in.Clusters {
		cl.Runs = crash.Runs(cl, in.Lines.Others[cl])
		cl.FindDiskLosses()
		cl.AddGonePartitions(opt.Gone)
		inspect.FindEmptyDisks(in, cl)
	}
	inc.Clusters, inc.HotCopies, inc.lines, inc.Errors, inc.Notes = in.Clusters, in.HotCopies, in.Lines, in.Errors, in.Notes
	inc.ensemble = in.ZooKeeper
	inc.search = &txns.Search{Partitions: inc.logEnds}
	inc.txns = inc.TransactionJudge(txns.TransactionOptions{})
	if opt.Compare && opt.Files && !opt.Tell {
		inc.Notes = slices.Concat(inc.Notes, inc.vanishedNote(), inc.leaderlessNotes())
	}
	return inc
}

// Logs reads the matching partitions and finds their leaders, without comparing replicas.
func (inc *Incident) Logs(ctx context.Context, match func(topic string, partition int32) bool) iter.Seq[*model.Partition] {
	return inc.forLogs(match).Partitions(ctx)
}

// NamedLogs is Logs for one name.
type NamedLogs func(ctx context.Context, topic string, number int32) iter.Seq[*model.Partition]

// LogsByName serves a caller that asks for the partitions one by one. It goes through all directories only once.
func (inc *Incident) LogsByName() NamedLogs {
	list := reader.Lister(inc.forLogs(func(string, int32) bool { return true }).inputs())
	return func(ctx context.Context, topic string, number int32) iter.Seq[*model.Partition] {
		sub := inc.forLogs(func(t string, n int32) bool { return t == topic && n == number })
		return sub.judgeEach(ctx, list(topic, number))
	}
}

func (inc *Incident) forLogs(match func(topic string, partition int32) bool) *Incident {
	sub := &Incident{Case: inc.Case, Clusters: inc.Clusters, opt: inc.opt, slots: inc.slots, txns: inc.txns}
	sub.opt.Compare, sub.opt.Files, sub.opt.Records, sub.opt.Tell = false, false, false, false
	sub.opt.Match = func(topic string, partition int32) bool {
		return (inc.opt.Match == nil || inc.opt.Match(topic, partition)) && match(topic, partition)
	}
	return sub
}

// ExpectStarts makes Partitions predict which records these starts remove. That requires comparing the copies.
func (inc *Incident) ExpectStarts(s *model.Starts) { inc.opt.Starts, inc.opt.Compare = s, true }

// ExpectChanges makes Partitions compare the copies if some broker is among the inputs from two moments.
func (inc *Incident) ExpectChanges() {
	hasEarlier := func(cl *model.Cluster) bool { return len(cl.Earlier) > 0 }
	inc.opt.Compare = inc.opt.Compare || slices.ContainsFunc(inc.Clusters, hasEarlier)
}
