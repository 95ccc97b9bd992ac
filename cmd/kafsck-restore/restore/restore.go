// Package restore writes the records of an export to a running cluster, each exactly once.
//
// The live log is the only state. Each run reads the log from the fork onward, lets package match decide which records
// are missing, sends them in order, and reads them back as a check.
//
// Every run writes under the same producer id, which is derived from the topic's name. Each batch gets the sequence
// number after the last one that the run has seen in the log, and a broker accepts each sequence number once. So if a
// killed run's request arrives late, or two runs are started, only one batch is appended. The other is refused or
// dropped as a duplicate, and its sender continues reading and decides again. Transactions could fence the old run too,
// but consumers with the default isolation level would see the aborted records.
//
// A broker forgets the sequence numbers of a producer whose last timestamp is a day old, and restored records keep
// their original timestamps. A request whose result is unknown is therefore never repeated. Instead, the run reads to
// the leader's log end and decides again.
package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"kafsck/batch"
	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/format/incidentdir"
	"kafsck/logdir"
	"kafsck/records/receipt"
)

// Options select and direct a restore.
type Options struct {
	Export *lostfile.Export
	// Partitions are those of the export that were selected.
	Partitions []*lostfile.Partition
	// ToTopic, if set, receives the records in place of their own topic.
	ToTopic string
	// Send and GiveUp are the operator's answers for topics whose names suggest that their records must not be sent.
	Send, GiveUp []string
	Duplicates   Choice
	// Spare are the groups that skip the restored copies of the records that they had processed.
	Spare []string
	// Unmoved are the groups whose reset the operator has declined.
	Unmoved []string
	// ResetsGroups means that the groups which need it are going to be moved back.
	ResetsGroups bool
	// WholeIncident means that the export has all files of an incident's folder.
	WholeIncident bool
	// Asked are the changes of settings for which earlier runs on the folder have asked.
	Asked []Change
	// DryRun is empty if there has been none.
	DryRun receipt.DryRun
	// Settings are those of the folder's first evidence, if it has any.
	Settings []incidentdir.Settings
	// Rate limits the records sent per second. 0 means no limit.
	Rate float64
	// Earlier has the receipt of an earlier run for each of the merged files, or nil.
	Earlier  []*receipt.Receipt
	Progress *Progress
}

// Progress counts what a restore has done so far. It may be read at any time.
type Progress struct {
	Compared atomic.Int64 // records of the live logs
	Sent     atomic.Int64
	Waiting  atomic.Int64 // partitions that wait for a transaction to end
}

// Restore is one run.
type Restore struct {
	Options
	ClusterID string
	Topics    []*Topic
	Pipelines []*Pipeline
	Streams   []*Streams
	// Outdated are the groups with positions from an earlier topic of the same name.
	Outdated []*Group
	// Problems are the reasons why nothing may be sent. Warnings do not stop the restore.
	Problems, Warnings []Problem

	// earlier has the lines of the receipts from this cluster.
	earlier map[receiptPlace][]receipt.Partition
	// late are the readers that addLateCommits has added, and described the groups of Describe.
	late      []groupreset.Reader
	described []*Group
	executes  bool
	client    *cluster.Client
	limiter   limiter
}

// Topic is a topic of the export.
type Topic struct {
	Name       string
	Partitions []*Partition
	// Live is the topic that the records are sent to. It is nil if there are no records to send.
	Live      *cluster.Topic
	Compacted bool
	Internal  bool
	// Suspicions say why some of its records wait for the operator's answer.
	Suspicions []string

	// turn counts the topics of the same name whose records are sent before these.
	turn     int
	siblings *siblings
}

const offsetsTopic = "__consumer_offsets"

// internalTopics are written by Kafka itself. Brokers refuse writes to the first three, and old records in any of them
// would revert state.
var internalTopics = []string{offsetsTopic, "__transaction_state", "__share_group_state", "__remote_log_metadata", logdir.MetadataTopic}

// IsInternal reports whether a topic is one of Kafka's own.
func IsInternal(topic string) bool { return slices.Contains(internalTopics, topic) }

// WriterID returns the producer id under which the lost records of a topic are sent. The next higher id is used to
// rewrite other producers' values. A cluster assigns ids from 0 upwards and never reaches these. The ids stay below
// 2^53, so every JSON reader can represent them.
//
// A run must recognise the records of earlier releases, so this function must never change.
func WriterID(topic string) int64 {
	return batch.RestoreProducerIDs | int64(xxh3.HashString(topic)>>24)<<1
}

// Plan checks the cluster and decides what is to be sent. It writes nothing. If a check fails, the
// result has Problems. With execute, it waits for records that are not replicated yet.
func Plan(ctx context.Context, client *cluster.Client, o Options, execute bool) (*Restore, error) {
	r := &Restore{Options: o, executes: execute, client: client, limiter: limiter{rate: o.Rate}}
	if err := r.describe(ctx); err != nil {
		return nil, err
	}
	if r.checkIdentity(o.Export.ClusterID); len(r.Problems) > 0 {
		return r, nil
	}
	r.indexReceipts()
	if r.DryRun.ClusterID != r.ClusterID {
		r.DryRun = receipt.DryRun{}
	}
	if o.Export.Crash != nil {
		if err := r.addLateCommits(ctx); err != nil {
			return nil, err
		}
	}
	r.Export.Pipelines = slices.DeleteFunc(r.Export.Pipelines, func(x *groupreset.Pipeline) bool { return r.canSpare(x) && r.spares(x.ID()) })
	if err := r.eachPartition(ctx, func(ctx context.Context, p *Partition) error { return p.plan(ctx, execute) }); err != nil {
		return nil, err
	}
	if err := r.holdSuspects(); err != nil {
		return nil, err
	}
	if err := r.planPipelines(ctx); err != nil {
		return nil, err
	}
	if err := r.planStreams(ctx); err != nil {
		return nil, err
	}
	r.holdBack()
	for _, t := range r.Topics {
		if err := r.watchSiblings(ctx, t); err != nil {
			return nil, fmt.Errorf("%s: %w", t.Name, err)
		}
	}
	if err := r.eachPartition(ctx, func(_ context.Context, p *Partition) error { return p.measure() }); err != nil {
		return nil, err
	}
	for _, t := range r.Topics {
		r.checkLimits(t)
	}
	if err := r.checkPositions(ctx); err != nil {
		return nil, err
	}
	return r, r.checkApplications(ctx, execute)
}

// holdBack leaves out the topics that wait for a choice, and decides again after all that was left out.
func (r *Restore) holdBack() {
	var held []string
	for _, x := range r.Pipelines {
		held = append(held, x.Held...)
	}
	for _, a := range r.Streams {
		held = append(held, a.Held...)
	}
	for p := range r.All() {
		if p.records == nil || len(r.Pipelines)+len(r.Streams) == 0 {
			continue
		}
		for i := 0; slices.Contains(held, p.Lost.Topic) && i < p.records.Len(); i++ {
			p.records.LeaveOut(i, receipt.Held)
		}
		p.records.Decide()
	}
}

// describe groups the partitions by topic and looks up the live topics.
func (r *Restore) describe(ctx context.Context) error {
	byID := map[[2]string]*Topic{}
	targets := map[*Topic]string{}
	turns := map[string]int{}
	var names []string
	for _, lost := range r.Partitions {
		id := [2]string{lost.Topic, ""}
		if r.WholeIncident && lost.TopicGone() { // its successor may have lost records too
			id[1] = lost.TopicID
		}
		t := byID[id]
		if t == nil {
			t = &Topic{Name: lost.Topic, Internal: IsInternal(lost.Topic)}
			byID[id] = t
			r.Topics = append(r.Topics, t)
		}
		p := &Partition{Lost: lost, topic: t, run: r, resets: map[int][]groupreset.Done{}, compared: map[*receipt.Loss]comparison{}}
		t.Partitions = append(t.Partitions, p)
		if lost.Count > 0 && !t.Internal && targets[t] == "" {
			if targets[t] = t.Name; r.ToTopic != "" {
				targets[t] = r.ToTopic
			}
			t.turn = turns[t.Name]
			turns[t.Name]++
			names = append(names, targets[t])
		}
	}
	clusterID, live, err := r.client.Describe(ctx, names)
	if err != nil {
		return &ConnectError{err}
	}
	r.ClusterID = clusterID
	for t, name := range targets {
		t.Live = live[name]
		t.Compacted = isCompacted(t.Live)
	}
	return nil
}

// ConnectError is the failure of the first request to the cluster.
type ConnectError struct{ Err error }

func (e *ConnectError) Error() string { return e.Err.Error() }
func (e *ConnectError) Unwrap() error { return e.Err }

// Execute sends the missing records and reads them back. After the first error no further batch is sent, but the
// partitions still record exactly what was written.
func (r *Restore) Execute(ctx context.Context) error {
	if len(r.Problems) > 0 {
		return errors.New("a check has failed")
	}
	for turn := 0; slices.ContainsFunc(r.Topics, func(t *Topic) bool { return t.turn == turn }); turn++ {
		if err := r.eachPartition(ctx, func(ctx context.Context, p *Partition) error { return p.restoreInTurn(ctx, turn) }); err != nil {
			return err
		}
	}
	return r.awaitTransactions(ctx)
}

// restoreInTurn keeps two topics of one name from writing to a log at once, because they share a producer id.
func (p *Partition) restoreInTurn(ctx context.Context, turn int) error {
	if p.topic.turn != turn || p.log == nil {
		return nil
	}
	if turn > 0 {
		if err := p.readToEnd(ctx); err != nil {
			return err
		}
	}
	return p.restore(ctx)
}

// workers is how many partitions are worked on at a time. Each holds a few MiB.
const workers = 6

// eachPartition calls work for the partitions that have records for the cluster, until one fails.
func (r *Restore) eachPartition(ctx context.Context, work func(context.Context, *Partition) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var running sync.WaitGroup
	slots := make(chan struct{}, workers)
	for p := range r.All() {
		if p.topic.Live == nil || p.Lost.Count == 0 {
			continue
		}
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		running.Go(func() {
			defer func() { <-slots }()
			if err := work(ctx, p); err != nil {
				stop(p.failure(err))
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// failure adds the partition's name to an error.
func (p *Partition) failure(err error) error { return fmt.Errorf("%s: %w", p.Lost.Name(), err) }
