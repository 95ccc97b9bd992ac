package starts

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// Obstacle is one fact that stands in the way of a start.
type Obstacle struct {
	Kind decision.Obstacle
	// Broker has no name if the obstacle concerns all nodes.
	Broker model.BrokerRef
	// Log and Finding are nil unless it concerns one.
	Log     *verdict.OwnLog
	Finding *finding.Finding
}

// Obstacles is a list of obstacles.
type Obstacles []Obstacle

// Has reports whether an obstacle has one of the kinds.
func (l Obstacles) Has(kinds ...decision.Obstacle) bool { return len(l.Of(kinds...)) > 0 }

// Of returns the obstacles that have one of the kinds.
func (l Obstacles) Of(kinds ...decision.Obstacle) Obstacles {
	return lists.Filter(l, func(o Obstacle) bool { return slices.Contains(kinds, o.Kind) })
}

// Without returns the obstacles that have none of the kinds.
func (l Obstacles) Without(kinds ...decision.Obstacle) Obstacles {
	return lists.Without(l, func(o Obstacle) bool { return slices.Contains(kinds, o.Kind) })
}

// For returns the obstacles that concern some brokers, or all nodes.
func (l Obstacles) For(brokers ...model.BrokerRef) Obstacles {
	return lists.Filter(l, func(o Obstacle) bool { return o.Broker.Name == "" || slices.Contains(brokers, o.Broker) })
}

// Logs returns the logs that the obstacles of a kind concern.
func (l Obstacles) Logs(kind decision.Obstacle) (logs []verdict.OwnLog) {
	for _, o := range l.Of(kind) {
		if o.Log != nil {
			logs = append(logs, *o.Log)
		}
	}
	return logs
}

func (l *Obstacles) addIf(applies bool, kind decision.Obstacle) {
	if applies {
		*l = append(*l, Obstacle{Kind: kind})
	}
}

func (f Facts) inInputs() (l Obstacles) {
	c := f.Case
	x := &c.Restart
	isInPart := c.Unread > 0 || f.LacksPartitions
	lacksOnlyDirectories := len(f.Metadata.OneDisk.Missing) > 0 && !f.HasUnreadPaths && x.FailedReads == 0
	hasUnusableMetadata := f.Metadata.ZooKeeper && f.Metadata.Unusable && !c.LacksReplicas()
	l.addIf(f.IsDenied, decision.Denied)
	l.addIf(f.IsFiltered, decision.Filtered)
	l.addIf(f.IsOneDisk && f.Metadata.Absent, decision.OwnMetadata)
	l.addIf(f.Metadata.OneDisk.IsPartial && len(f.Metadata.EmptyDisks) == 0, decision.OtherDisks)
	l.addIf(x.Unverified, decision.OlderShards)
	l.addIf(x.Unexamined, decision.UnexaminedLogs)
	l.addIf(isInPart && !lacksOnlyDirectories, decision.Unread)
	l.addIf(isInPart && lacksOnlyDirectories, decision.MissingDirectory)
	l.addIf(len(c.Seen.Absent) > 0, decision.UnseenReplicas)
	l.addIf(len(x.Unchecked) > 0, decision.UncheckedDisks)
	l.addIf(x.Stale || (c.Seen.WithoutMetadata && !hasUnusableMetadata), decision.NoMetadata)
	l.addIf(c.TornCopies+c.LeftOut+len(x.MayHaveCrashed) > 0, decision.Undetermined)
	return l
}

func (f Facts) inLogs() (l Obstacles) {
	isListed := map[string]bool{}
	for log := range lists.Pointers(slices.Concat(f.Case.Restart.OwnLogs, f.Metadata.OneDisk.Missing)) {
		o := f.ofLog(log)
		if o.Kind != "" {
			l = append(l, o)
		}
		isListed[log.Name] = isListed[log.Name] || log.AtStart != model.FindsIntact || o.Kind != ""
	}
	if f.Plan == nil {
		return l
	}
	for _, name := range lists.SortedKeys(f.Plan.pending) {
		l.addIf(!isListed[name], decision.Repair)
	}
	return l
}

func (f Facts) inCluster() (l Obstacles) {
	x := &f.Case.Restart
	_, _, isOrdered := x.StartOrder()
	l.addIf(len(f.Dead)+len(x.Dead) > 0, decision.DeadNode)
	l.addIf(f.Case.Missing().Partitions > 0, decision.Loss)
	l.addIf(len(x.Forked) > 0 || x.NeedsMoreThanStart, decision.Divergence)
	l.addIf(!x.HasQuorumWithout(func(int32) bool { return false }), decision.NoQuorum)
	l.addIf(!isOrdered, decision.Election)
	l.addIf(f.HasUnkept || f.HasUnexported, decision.Unsaved)
	for _, b := range f.UnseenSinceRebuild {
		l = append(l, Obstacle{Kind: decision.RebuiltNode, Broker: b})
	}
	for _, d := range x.DamagedLeaders {
		log := &verdict.OwnLog{ElectedPartition: predict.ElectedPartition{Name: d.Partition}}
		l = append(l, Obstacle{Kind: decision.DamagedLeader, Broker: d.Broker, Log: log})
	}
	return l
}
