package absence

import (
	"context"
	"sync/atomic"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/reader"
)

// fullReadLimit is how many bytes the analysis may read of a partition that does not allow a quick read.
const fullReadLimit = 6 << 20

// Subject is a partition to ask about.
type Subject struct {
	*model.Partition
	// Compared is false if the partition was only listed, so that its leader and its losses are not known.
	Compared bool
}

// Judge analyses a partition as far as that is cheap. It returns nil if the partition is gone, or if ctx ends.
func Judge(ctx context.Context, inc *incident.Incident, ref reader.Ref) *Subject {
	limited, stop := context.WithCancel(ctx)
	defer stop()
	var read atomic.Int64
	p := inc.With(func(o *incident.Options) {
		onlyLogs(o, ref)
		o.Compare = true
		o.Quick = true
		o.QuickIgnoresOpenTransactions = true
		o.QuickTrustsQuietLogs = true
		o.QuickSkipsCompacted = len(ref.Brokers) == 1 // There are no keys to compare.
		o.Progress = func(n int64) {
			if read.Add(n) > fullReadLimit {
				stop()
			}
		}
	}).One(limited, ref)
	if p != nil {
		return &Subject{Partition: p, Compared: true}
	}
	p = inc.With(func(o *incident.Options) {
		onlyLogs(o, ref)
		o.FilesOnly = true
	}).One(ctx, ref)
	if p == nil {
		return nil
	}
	return &Subject{Partition: p}
}

// onlyLogs selects one partition, and turns off what a caller has asked for beside the losses.
func onlyLogs(o *incident.Options, ref reader.Ref) {
	o.Match = func(topic string, partition int32) bool { return topic == ref.Topic && partition == ref.Number }
	o.Files = false
	o.Records = false
	o.Transactions = false
	o.Hanging = false
	o.Tell = false
	o.Starts = nil
	o.Leadership = nil
	o.Progress = nil
	o.ExtraProgress = nil
}
