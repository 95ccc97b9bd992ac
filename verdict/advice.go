package verdict

import (
	"math"
	"slices"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/replica"
)

// Advice says which brokers to keep stopped and which files to save, so that the last copies of lost records
// survive.
type Advice struct {
	// KeepStopped are the brokers that would truncate the lost records on following one of Leaders.
	KeepStopped, Leaders []model.BrokerRef
	// Guess is set if a leader is only guessed. Uncertain is set if the truncation depends on the Kafka
	// release, or on whether an epoch file is repaired first.
	Guess, Uncertain bool
	// ExtendFirst are the brokers that must not start before their replicas have been extended to
	// the longest copy, after a crash of all in-sync replicas.
	ExtendFirst []model.BrokerRef
	// ChooseLeader means that a partition without a leader can lose records if the brokers are simply started.
	ChooseLeader bool
	// Save lists the files that hold lost records and that their broker is about to delete.
	Save []model.CopyRef
	// AskFor are the brokers that are not among the inputs and may hold lost records.
	AskFor []int32
	// Wait names missing disks that the user must add first. It takes precedence over all other
	// advice. Call Wait.Given before using Wait.MayBeDown.
	Wait Wait
}

// Add merges the advice for other partitions into a.
func (a *Advice) Add(o Advice) {
	a.KeepStopped, a.Leaders = Union(a.KeepStopped, o.KeepStopped...), Union(a.Leaders, o.Leaders...)
	a.Guess, a.Uncertain = a.Guess || o.Guess, a.Uncertain || o.Uncertain
	a.ChooseLeader = a.ChooseLeader || o.ChooseLeader
	a.ExtendFirst = Union(a.ExtendFirst, o.ExtendFirst...)
	a.Save = append(a.Save, o.Save...)
	a.Wait.Add(o.Wait)
	a.AskFor = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.AskFor, o.AskFor))))
}

// Advise returns the advice for one partition.
func Advise(p *model.Partition) Advice {
	a := Advice{Wait: WaitOf(p), ChooseLeader: slices.ContainsFunc(p.Candidates, func(c model.Candidate) bool {
		return Loses(c) && (len(p.Ruling.MayLead) == 0 || slices.Contains(p.Ruling.MayLead, c.Leader.ID))
	})}
	// After a crash, replicas of different lengths are extended even if nothing proves that the extra records
	// were committed. If --known lists those records, Known.ExtendFirst gives this advice instead.
	if f := FactsOf(p); f.Extend && len(f.Running) == 0 && len(p.Known.Losses) == 0 {
		for _, c := range p.Live() {
			a.ExtendFirst = Union(a.ExtendFirst, c.Broker)
		}
	}
	var certain []model.BrokerRef
	truncations := map[model.BrokerRef]*truncation{}
	for i := range p.Losses {
		l := &p.Losses[i]
		if !l.Counts() {
			continue
		}
		a.Add(Advice{AskFor: l.AskFor})
		if p.AwaitsStart(l) {
			for _, c := range p.Live() {
				a.ExtendFirst = Union(a.ExtendFirst, c.Broker)
			}
			continue
		}
		if len(l.Copies) > 0 {
			a.Add(Advice{AskFor: absentOutOfSync(p)})
		}
		for _, c := range l.Copies {
			switch c.State {
			case replica.Live:
				if model.EarlierCopy(p, c) != nil { // no start changes it
					continue
				}
				if truncations[c.Broker] == nil {
					truncations[c.Broker] = truncationOf(p, c.Broker)
				}
				may, will := truncations[c.Broker].drops(l)
				if may {
					a.KeepStopped, a.Leaders, a.Guess = Union(a.KeepStopped, c.Broker), Union(a.Leaders, *p.Ruling.Leader), p.Ruling.Guess
				}
				if will {
					certain = Union(certain, c.Broker)
				}
			case replica.Delete:
				a.save(c)
			case replica.Deleted, replica.Replaced, replica.Swap:
				if len(l.Files) == 0 { // shard files from earlier releases do not list the individual files
					a.save(c)
				}
			}
		}
		a.save(l.Files...)
	}
	a.Uncertain = len(certain) < len(a.KeepStopped)
	return a
}

// absentOutOfSync returns the replicas that are not among the inputs and have not followed the leader yet.
// One of them may have lost records that retention or compaction has removed from the other copies.
func absentOutOfSync(p *model.Partition) []int32 {
	return slices.DeleteFunc(p.AbsentReplicas().NotGiven, func(id int32) bool { return slices.Contains(p.Changes[len(p.Changes)-1].ISR, id) })
}

func (a *Advice) save(files ...model.CopyRef) {
	for _, f := range files {
		if !slices.Contains(a.Save, f) {
			a.Save = append(a.Save, f)
		}
	}
}

// truncation says where a broker's log can end once it has started as a follower.
type truncation struct {
	// to is the lowest end with the files as they are, and repairedTo with the right epoch files. A wrong epoch file can
	// hide the divergence from Kafka, but only until it is repaired.
	to, repairedTo int64
	isKnown        bool // the way in which the cluster truncates is known
}

func truncationOf(p *model.Partition, b model.BrokerRef) *truncation {
	none := &truncation{to: math.MaxInt64, repairedTo: math.MaxInt64}
	if p.Ruling.Leader == nil || b == *p.Ruling.Leader {
		return none
	}
	leader, follower := liveCopy(p, *p.Ruling.Leader), liveCopy(p, b)
	if leader == nil || follower == nil {
		return none
	}
	release, _ := p.Cluster.ReleaseFor(broker.Version{}, false)
	lead, follow := leader.BrokerState(release), follower.BrokerState(release)
	result := &truncation{isKnown: p.Cluster.TruncatesOnFetch()}
	eras := []broker.Era{release.Era()}
	if !result.isKnown {
		eras = []broker.Era{broker.KIP101, broker.KIP279, broker.FetchEra}
	}
	lowestEnd := func() int64 {
		end := int64(math.MaxInt64)
		next := max(lead.Epochs.Latest(), follow.Epochs.Latest()) + 1
		for _, era := range eras {
			t := broker.Truncate(era, broker.BecomeLeader(lead, next), follow)
			if t.Rebuild {
				return math.MinInt64
			}
			end = min(end, t.To)
		}
		return end
	}
	result.to = lowestEnd()
	lead.Epochs, follow.Epochs = leader.Log.Lineage.Rebuild(), follower.Log.Lineage.Rebuild()
	result.repairedTo = lowestEnd()
	return result
}

// drops reports whether the broker may drop records of l, and whether it is certain to.
func (t *truncation) drops(l *model.Loss) (may, will bool) {
	if l.To == nil {
		return false, false
	}
	return min(t.to, t.repairedTo) < *l.To, t.isKnown && t.to < *l.To
}

func liveCopy(p *model.Partition, b model.BrokerRef) *model.Copy {
	for _, c := range p.Live() {
		if c.Broker == b && c.Err == nil && c.Log != nil {
			return c
		}
	}
	return nil
}
