package txns

import (
	"context"
	"fmt"
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Trace describes how a loss has affected the transactions that span partitions.
type Trace struct {
	// Partial lists the committed transactions that are only partly visible, oldest first, followed by those that may
	// be only partly visible.
	Partial []PartialTransaction
	// Untraced is set if Partial omits a cluster, because the cluster has too many transactions or its bundles lack
	// some of them.
	Untraced bool
	Unmarked []UnmarkedPart
	// Unwanted are the parts without a marker that were aborted, or that a pipeline writes again.
	Unwanted []UnmarkedPart
	// Undecided names the partitions that hide records of a transaction whose marker is lost, if a marker that the
	// bundles do not list may have committed it.
	Undecided []string
	Pipelines []*topics.Pipeline
	Errors    []logdir.PathError
}

// PartialTransaction is a committed transaction whose records are only partly visible to read_committed consumers.
type PartialTransaction struct {
	Cluster         *model.Cluster
	TransactionalID string // not escaped; "" if unknown
	ProducerID      int64
	ProducerEpoch   int16
	TimeMs          int64 // the time of the commit
	Parts           []TransactionPart
	// Proven is false if the files show only that the transaction may have had more records. Some of its parts then
	// have MayLack set.
	Proven bool
}

// TransactionPart describes the records of a transaction in one partition. They lie within the offsets [From, To).
type TransactionPart struct {
	Partition string
	From, To  int64
	// Visible records are committed in the log, and Open ones wait for a marker there. Aborted ones are hidden by
	// a later marker. Saved ones were lost, but another copy has them.
	Visible, Open, Aborted, Saved int64
	// Missing is set if no copy has any trace of this part. From and To are then -1.
	Missing bool
	// MayLack is set if the log lost its end before the transaction's marker, and so may have lost some of the
	// transaction's records. From and To are -1 if the log has no such records and __transaction_state no longer says
	// whether there were any.
	MayLack bool
}

func (l *tracedLog) name() string { return fmt.Sprintf("%s-%d", l.topic, l.number) }

// marginMs is how long before a loss the trace begins, so that transactions near the loss are seen in full.
const marginMs = 60_000

// Finish returns the trace of the partitions that were added.
func (t *Tracer) Finish(ctx context.Context) *Trace {
	out := &Trace{}
	for _, cl := range t.source.Inputs.Clusters {
		c := &clusterTrace{Tracer: t, out: out, cluster: cl, producers: map[int64]*producerLog{}}
		c.logs = lists.Without(t.logs, func(l *tracedLog) bool { return l.cluster != cl })
		if slices.ContainsFunc(c.logs, func(l *tracedLog) bool { return len(l.cuts) > 0 || l.gone }) {
			c.trace(ctx)
			out.Untraced = out.Untraced || c.incomplete
		}
	}
	lists.SortStableBy(out.Partial, func(t PartialTransaction) int { return model.BoolToInt(!t.Proven) })
	return out
}

// clusterTrace holds the state of the trace for one cluster.
type clusterTrace struct {
	*Tracer
	out       *Trace
	cluster   *model.Cluster
	logs      []*tracedLog
	producers map[int64]*producerLog
	// sinceMs is the earliest time at which a transaction may be affected.
	sinceMs    int64
	incomplete bool
	// listedSinceMs is the time from which the bundles list the transactions of every log.
	listedSinceMs int64
	starts        map[place][]int64 // see firstLogged
}

type place struct {
	topic  string
	number int32
}

func (c *clusterTrace) producer(id int64) *producerLog {
	if c.producers[id] == nil {
		c.producers[id] = &producerLog{}
	}
	return c.producers[id]
}

func (c *clusterTrace) fail(l *tracedLog, err error) {
	if err != nil {
		c.out.Errors, c.incomplete = append(c.out.Errors, model.FailedRead(l.name(), err)), true
	}
}

func (c *clusterTrace) trace(ctx context.Context) {
	if !slices.ContainsFunc(c.logs, func(l *tracedLog) bool { return l.kept != nil || l.gone }) {
		return
	}
	c.sinceMs = math.MaxInt64
	var reads []read
	for _, l := range c.logs {
		if l.kept != nil && len(l.cuts) > 0 {
			c.fail(l, l.dateCuts(ctx))
			for x := range lists.Pointers(l.cuts) {
				c.narrow(ctx, l, x)
				c.sinceMs = min(c.sinceMs, x.beforeMs)
			}
		}
		if l.reads != nil {
			reads = append(reads, l.reads(ctx)...)
		}
	}
	c.sinceMs = min(c.sinceMs, c.firstAffected(reads))
	var all []*transaction
	var evidence *Evidence
	if c.sinceMs < math.MaxInt64 {
		c.gather(ctx, slices.Concat(reads, c.readsOfRemoved(ctx, c.cluster)))
		all = c.transactions()
		evidence = loggedEvidence(c.source.TransactionLog(ctx))
	}
	pipelines := c.source.Pipelines(ctx)
	out := c.out
	for _, t := range all {
		out.Undecided = lists.AppendNew(out.Undecided, t.undecided(c.listedSinceMs)...)
		partial, ok := c.partial(t)
		if ok && !c.incomplete {
			out.Partial = append(out.Partial, partial)
		}
		committed, unwanted := t.unmarked(evidence, pipelines)
		out.Unmarked = append(out.Unmarked, committed...)
		out.Unwanted = append(out.Unwanted, unwanted...)
	}
	for _, p := range pipelines {
		if p.Cluster == c.cluster {
			own := lists.Without(all, func(t *transaction) bool { return !p.Producers[t.producer] })
			isUneven := c.follow(p, slices.Clone(own))
			affected, inDoubt := c.doubt(p, own, reads, isUneven)
			p.FromMs = affected.FromMs
			if inDoubt {
				p.Doubt = affected
			}
			out.Pipelines = append(out.Pipelines, p)
		}
	}
}

// narrow moves the start time of a cut closer to the crash, unless __transaction_state shows an earlier transaction
// that the log lacks. Without this, one idle partition would make every transaction since its last marker suspect.
func (c *clusterTrace) narrow(ctx context.Context, l *tracedLog, x *cut) {
	if earliest := x.crashMs - c.cluster.Timing.Unflushed().LongestMs; x.crashMs > 0 && x.beforeMs < earliest {
		x.beforeMs = min(earliest, c.firstLogged(ctx, l, x.beforeMs))
	}
}

// firstLogged returns the start time of the first transaction after afterMs that wrote to l, according to
// __transaction_state.
func (c *clusterTrace) firstLogged(ctx context.Context, l *tracedLog, afterMs int64) int64 {
	if c.starts == nil {
		c.starts = map[place][]int64{}
		for _, t := range c.source.TransactionLog(ctx).Transactions {
			for _, x := range t.Partitions {
				for _, number := range x.Partitions {
					if at := (place{x.Topic, number}); t.Last.Cluster == c.cluster {
						lists.AppendAt(c.starts, at, t.StartMs)
					}
				}
			}
		}
	}
	first := int64(math.MaxInt64)
	for _, ms := range c.starts[place{l.topic, l.number}] {
		if ms > afterMs {
			first = min(first, ms)
		}
	}
	return first
}

// firstAffected returns the time of the earliest affected offset commit. A commit is affected if it was lost, if it
// covers lost records, or if it is the last one before a cut in its partition of __consumer_offsets.
func (c *clusterTrace) firstAffected(reads []read) int64 {
	type homeCut struct {
		number int32
		offset int64
	}
	homes, lastBefore, ms := map[int32]*tracedLog{}, map[homeCut]int64{}, int64(math.MaxInt64)
	for r := range lists.Pointers(reads) {
		if r.Lost || r.lostFrom < r.Offset {
			ms = min(ms, r.AtMs)
		}
		home, known := homes[r.OffsetsPartition]
		if !known {
			home = c.home(r.OffsetsPartition)
			homes[r.OffsetsPartition] = home
		}
		for k := 0; home != nil && k < len(home.cuts); k++ {
			if at := (homeCut{home.number, home.cuts[k].offset}); !r.Lost && !r.Pending && r.MarkerOffset < at.offset {
				lastBefore[at] = max(lastBefore[at], r.AtMs)
			}
		}
	}
	for _, at := range lastBefore {
		ms = min(ms, at)
	}
	return ms
}

// gather groups the parts, the offset commits and the coordinators' states by producer.
func (c *clusterTrace) gather(ctx context.Context, reads []read) {
	since, count := c.sinceMs-marginMs, 0
	for _, l := range c.logs {
		if l.kept == nil || count > budget.Scale(maxParts) {
			continue
		}
		parts, err := l.parts(ctx, since)
		count += len(parts)
		listedSinceMs := l.listedSinceMs(ctx)
		c.listedSinceMs = max(c.listedSinceMs, listedSinceMs)
		unlisted := listedSinceMs > max(c.sinceMs, 0)
		c.incomplete = c.incomplete || unlisted || count > budget.Scale(maxParts)
		c.fail(l, err)
		for _, x := range parts {
			if p := c.producer(x.producer); x.markerMs < 0 {
				p.unmarked = append(p.unmarked, x)
			} else {
				p.events = append(p.events, event{atMs: x.markerMs, part: x})
			}
		}
	}
	type commit struct {
		producer, marker int64
		home, epoch      int32
	}
	index := map[commit]int{}
	for _, r := range reads {
		if r.AtMs < since {
			continue
		}
		p, key := c.producer(r.ProducerID), commit{r.ProducerID, r.MarkerOffset, r.OffsetsPartition, r.RecordEpoch}
		if _, ok := index[key]; !ok {
			index[key], p.events = len(p.events), append(p.events, event{atMs: r.AtMs})
		}
		p.events[index[key]].reads = append(p.events[index[key]].reads, r)
	}
	for l := range lists.Pointers(c.source.TransactionLog(ctx).Transactions) {
		if l.Last.Cluster == c.cluster && len(l.Partitions) > 0 && l.StartMs >= 0 && l.Last.TimeMs >= since {
			p := c.producer(l.ProducerID)
			p.logged = append(p.logged, l)
		}
	}
}

// transactions returns the transactions of all producers, oldest first.
func (c *clusterTrace) transactions() (all []*transaction) {
	cutLogs := lists.Without(c.logs, func(l *tracedLog) bool { return l.kept == nil || len(l.cuts) == 0 })
	for _, id := range lists.SortedKeys(c.producers) {
		names := c.producers[id].topics()
		for _, t := range c.producers[id].assemble(id) {
			t.findLacking(cutLogs, names)
			all = append(all, t)
		}
	}
	lists.SortStableBy(all, func(a *transaction) int64 { return a.startMs })
	return all
}

// partial describes t. ok is set if t was committed, and the logs have some of its records but lack, or may lack,
// others.
func (c *clusterTrace) partial(t *transaction) (out PartialTransaction, ok bool) {
	out = PartialTransaction{Cluster: c.cluster, ProducerID: t.producer, ProducerEpoch: t.epoch, TimeMs: t.endMs}
	if t.logged != nil {
		out.TransactionalID = t.logged.TransactionalID
	}
	var there, gone int64
	for _, p := range t.parts {
		there, gone = there+p.visible+p.open, gone+p.aborted+p.saved
		out.Parts = append(out.Parts, TransactionPart{Partition: p.log.name(), From: p.from, To: p.to, Visible: p.visible, Open: p.open, Aborted: p.aborted, Saved: p.saved,
			MayLack: p.cutShort})
	}
	for _, l := range t.missing {
		out.Parts = append(out.Parts, TransactionPart{Partition: l.name(), From: -1, To: -1, Missing: true})
	}
	for _, l := range t.doubtful {
		out.Parts = append(out.Parts, TransactionPart{Partition: l.name(), From: -1, To: -1, MayLack: true})
	}
	lists.SortBy(out.Parts, func(a TransactionPart) string { return a.Partition })
	out.Proven = gone > 0 || len(t.missing) > 0
	return out, t.committed() && there > 0 && (out.Proven || t.mayLackRecords())
}
