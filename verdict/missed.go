package verdict

import (
	"cmp"
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
)

// Refetch is a replica that has missed a tombstone or a marker, and has to fetch its partition again.
type Refetch struct {
	predict.ElectedPartition
	Broker model.BrokerRef
	// LogDir is the log directory that has the replica, as the inputs name it.
	LogDir string
	// Source is an intact in-sync replica that has missed nothing, or nil.
	Source      *model.BrokerRef
	SourceLeads bool
	// IsInSync is set if the metadata have the replica in the ISR.
	IsInSync bool
	// IsUnelectable is set if they have it in neither the ISR nor the ELR.
	IsUnelectable bool
	// Replicas is the assignment.
	Replicas []int32
	// RefusesAcks is set if the ISR is below min.insync.replicas without this replica. MayRefuseAcks is set if that
	// depends on a server.properties which is not among the inputs.
	RefusesAcks, MayRefuseAcks bool
	// MayBeUncopied is set if the broker may have the oldest segments that these inputs lack.
	MayBeUncopied bool
	// MayBeLoss is set if the leader may instead have lost some of the records.
	MayBeLoss bool
	// IsDisputed is set if the operator has to say which replica of the partition is wrong. Disputed are the values in question
	// that this one has.
	IsDisputed bool
	Disputed   []model.RecordRange
}

// StopCost counts the partitions that a broker's stop would leave without a leader, or else with too few in-sync
// replicas for acks=all.
type StopCost struct{ Offline, RefusesAcks int }

// Refetches gathers the replicas that have to fetch a partition again, and what it costs to stop their brokers for that.
type Refetches struct {
	List []Refetch
	// tight has the ISR of each partition that cannot spare a replica.
	tight [][]int32
}

func (r *Refetches) add(p *model.Partition) {
	var isr, replicas []int32
	if state := lists.LastOrNil(p.Changes); state != nil && !p.Ruling.Removed {
		isr = state.ISR
		replicas = state.Replicas
	}
	needed := min(p.MinISR, len(replicas))
	if len(isr) > 0 && len(isr) <= max(needed, 1) {
		r.tight = append(r.tight, isr)
	}
	var listed []model.BrokerRef
	for _, m := range p.Missed {
		b := m.Holder.Broker
		if !m.IsReplica() || slices.Contains(listed, b) {
			continue
		}
		listed = append(listed, b)
		others := len(lists.Without(isr, b.Is))
		r.List = append(r.List, Refetch{
			ElectedPartition: predict.ElectedPartition{Name: p.Name, Topic: p.Topic, Number: p.Number},
			Broker:           b, LogDir: m.LogDir, Source: m.Source, SourceLeads: m.SourceLeads, Replicas: replicas, IsInSync: b.In(isr),
			RefusesAcks: m.RefusesAcks, MayRefuseAcks: p.MinISR == 0 && others == 1, MayBeLoss: MayHaveLost(p),
			IsUnelectable: len(replicas) > 0 && model.IsUnelectable(lists.LastOrNil(p.Changes), b),
			IsDisputed:    slices.ContainsFunc(p.Missed, model.IsDisputed), Disputed: disputedOn(p, b),
		})
	}
}

func disputedOn(p *model.Partition, b model.BrokerRef) (list []model.RecordRange) {
	for _, m := range p.Missed {
		if m.Holder.Broker != b || !model.IsDisputed(m) {
			continue
		}
		for _, s := range m.Values {
			list = append(list, rangeOf(p, s.From, s.To))
		}
	}
	return list
}

// StopCost returns what it costs to stop a broker.
func (r *Refetches) StopCost(b model.BrokerRef) (cost StopCost) {
	for _, isr := range r.tight {
		switch {
		case !b.In(isr):
		case len(isr) == 1:
			cost.Offline++
		default:
			cost.RefusesAcks++
		}
	}
	return cost
}

// MayHaveLost reports whether a partition has records that were either lost, or rightly removed.
func MayHaveLost(p *model.Partition) bool {
	return slices.ContainsFunc(p.Missed, (*model.Missed).MayBeLeadersLoss)
}

// addLateStarts adds the cure for the replicas that lack their oldest segments, if another one has those, and reports whether
// it has. Such a replica must never lead, because the followers take over its log start.
func (r *Restart) addLateStarts(p *model.Partition, f *model.Facts) (found bool) {
	state := cmp.Or(lists.LastOrNil(p.Changes), &kraft.Change{Leader: -1, Members: new(kraft.Members)})
	for _, x := range p.Findings {
		if x.Code == finding.LogStartsDiffer && !x.Unrepairable { // the operator has to choose between two remedies
			r.Blocking = append(r.Blocking, x)
			found = true
			continue
		}
		lacksOldest := x.Code == finding.OldestSegmentRemoved || x.Code == finding.LogStartsDiffer
		if !lacksOldest || x.Severity == finding.Note || check.Planned(&x) {
			continue
		}
		own, _ := lists.Find(f.OwnLogs, func(l model.OwnLog) bool { return l.Broker.Name == x.At.Broker })
		holders := lists.Filter(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.LogStartOffset < x.At.To || differsInStart(p, c, x.At.To) })
		if len(holders) == 0 {
			continue
		}
		found = true
		cure := Refetch{ElectedPartition: predict.ElectedPartition{Name: p.Name, Topic: p.Topic, Number: p.Number}, Broker: own.Broker, LogDir: own.LogDir,
			Replicas: state.Replicas, IsInSync: own.Broker.In(state.ISR), RefusesAcks: own.RefusesAcks, MayRefuseAcks: own.MayRefuseAcks}
		cure.IsUnelectable = own.IsUnelectable
		cure.MayBeUncopied = x.Severity < finding.Damage
		for _, c := range holders {
			isDamaged := slices.ContainsFunc(f.OwnLogs, func(l model.OwnLog) bool { return l.Broker == c.Broker && l.AtStart != model.FindsIntact })
			isFit := c.Broker.In(state.ISR) && !isDamaged && !slices.Contains(f.Stopped, c.Broker)
			if isFit && !cure.SourceLeads {
				cure.Source = &c.Broker
				cure.SourceLeads = c.Broker.Is(state.Leader)
			}
		}
		mayBeElected := slices.Contains(f.Stopped, own.Broker) && (cure.IsInSync || !cure.SourceLeads)
		if cure.Source == nil || mayBeElected || hasCounted(p) {
			r.Blocking = append(r.Blocking, x)
		} else {
			r.Refetches.List = append(r.Refetches.List, cure)
		}
	}
	return found
}

// differsInStart reports whether a replica serves the offsets below the start of another one, perhaps from remote storage.
func differsInStart(p *model.Partition, holder *model.Copy, start int64) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool {
		return d.Kind == diff.LogStart && d.To == start && [2]*model.Copy{d.A, d.B}[1-d.Bad] == holder
	})
}
