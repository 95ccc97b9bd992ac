package incident

import (
	"context"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/history"
	"kafsck/incident/inspect"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/incident/quorum"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/logdir"
)

// Groups reads __consumer_offsets once: every commit in every copy, and each group's final state.
func (inc *Incident) Groups(ctx context.Context) *topics.Groups { return inc.topics().Groups(ctx) }

// GroupsAsOf is Groups for an earlier moment. It reads the topic on every call.
func (inc *Incident) GroupsAsOf(ctx context.Context, asOf topics.AsOf) *topics.Groups {
	return inc.topics().GroupsAsOf(ctx, asOf)
}

// TransactionLog reads __transaction_state once.
func (inc *Incident) TransactionLog(ctx context.Context) *topics.TransactionLog {
	return inc.topics().TransactionLog(ctx)
}

// RemoteSegments reads __remote_log_metadata once.
func (inc *Incident) RemoteSegments(ctx context.Context) *topics.RemoteSegments {
	return inc.topics().RemoteSegments(ctx)
}

// Histories returns the metadata history of each cluster.
func (inc *Incident) Histories(opt history.HistoryOptions) []*history.History {
	return history.Histories(inc.inputs(), opt)
}

// NewTimeline starts a timeline with the events of the histories.
func (inc *Incident) NewTimeline(histories []*history.History, opt history.TimelineOptions) *history.Timeline {
	return history.NewTimeline(inc.inputs(), histories, opt)
}

// Start predicts the next start of every broker. It returns an error only if ctx ends. Failed reads are in
// Started.Errors.
func (inc *Incident) Start(ctx context.Context, opt predict.StartOptions) (*model.Starts, error) {
	opt.Access = true
	return predict.StartBrokers(inc.inputs(), ctx, opt)
}

// MetadataRestores lists the voters whose metadata must be restored from another node.
func (inc *Incident) MetadataRestores() []quorum.MetadataRestore {
	return quorum.Restores(inc.inputs())
}

// IntactState returns the newest undamaged copy of a cluster's state, or nil.
func (inc *Incident) IntactState(cl *model.Cluster) *clusterstate.State {
	return quorum.IntactState(inc.inputs(), cl)
}

// ThrottlesInForce lists the throttles that the metadata set for the brokers and topics of a plan.
func (inc *Incident) ThrottlesInForce(p *predict.CatchupPlan) []predict.ThrottleInForce {
	return predict.Throttles(inc.inputs(), p)
}

// RatesInForce returns the throttle rates in the metadata; nil unless there is one cluster with metadata.
func (inc *Incident) RatesInForce() *predict.RatesInForce { return predict.ThrottleRates(inc.inputs()) }

// MissingPartitions names assigned partitions that had records and have no directory among the inputs.
func (inc *Incident) MissingPartitions() []logdir.PathError {
	return inspect.MissingPartitions(inc.inputs())
}

// ServerLines returns the server log lines about a partition, in order.
func (inc *Incident) ServerLines(cl *model.Cluster, topic string, number int32, topicID string) []model.LogLine {
	return inc.inputs().ServerLines(cl, topic, number, topicID)
}

// CutByServerLog reports whether a server log shows a truncation of the partition.
func (inc *Incident) CutByServerLog(cl *model.Cluster, topic string, number int32) bool {
	return inc.inputs().CutByServerLog(cl, topic, number)
}

// LaterNotes names the evidence that was ignored. Call it after Partitions.
func (inc *Incident) LaterNotes() []logdir.Note { return inc.ignored.Notes() }

// LaterFindings returns the findings that need all partitions. Call it after Partitions.
func (inc *Incident) LaterFindings() []finding.Finding {
	return append(inc.unserved.Findings(), inc.space.Findings(inc.Clusters)...)
}

// TransactionJudge returns a judge of transactions. It needs Options.Transactions.
func (inc *Incident) TransactionJudge(opt txns.TransactionOptions) *txns.TransactionJudge {
	return txns.NewJudge(inc.topics(), inc.search, opt)
}

// Findings checks what belongs to no single partition: log directories, brokers and the metadata.
func (inc *Incident) Findings() (out []finding.Finding) {
	in := inc.inputs()
	for _, x := range inc.FullDisks() {
		out = append(out, x.Finding())
	}
	for _, d := range inc.Case.LogDirs() {
		out = append(out, check.OpenSegments(d.Broker.String(), d)...)
	}
	out = append(out, inspect.FailedStarts(in, out)...)
	out = append(out, inspect.CheckInputs(in)...)
	inc.Errors = append(inc.Errors, in.Errors...)
	inspect.BlameBadSectors(out, slices.Concat(inc.Case.Errors, inc.Errors))
	return out
}

// FullDisks lists the log directories that have run out of space.
func (inc *Incident) FullDisks() []check.FullDisk { return inspect.FullDisks(inc.inputs()) }
