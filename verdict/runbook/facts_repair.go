package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/nodes"
)

// This file has the facts on the evidence, and on the plans and repairs.

// needsExtension reports whether a plan has to extend the replicas. Some may stay short after such a plan, for example
// because they have diverged, and a second one is of use only if it can add records.
func (r *facts) needsExtension() bool {
	tried := slices.ContainsFunc(r.Applied, func(p Planned) bool { return p.Plan.AfterCrash != nil })
	return r.Case.Extension.Needed && (!tried || r.Case.Extension.Possible)
}

// needsPlan reports whether files have to be changed before the brokers start. With all replicas at hand, that is so if a plan can
// improve any. One disk alone has only the narrower decision.Repair, for a log that its start would misread or truncate.
func (r *facts) needsPlan() bool {
	if p := r.Planned; p != nil {
		return p.hasWork() || len(p.Forks) > 0
	}
	if r.needsExtension() || r.expiresIDs() {
		return true
	}
	// If only running brokers are damaged, the restore comes first, and repairRunning then stops one at a time.
	onlyRunningAreDamaged := len(r.restart.Damaged) > 0 && len(r.repaired()) == 0
	return r.restart.Plan.Planned && !onlyRunningAreDamaged
}

// planIsOptional reports whether a plan is no reason to stop or start a broker. That is so if the plan was only
// displayed, all its changes need confirmation, the verdict calls for none of them, and none of the affected brokers is
// known to be down.
func (r *facts) planIsOptional() bool {
	p := r.Planned
	if !p.hasWork() {
		return false
	}
	isOnlyDisplayed := p.File == "" && len(p.Flags) == 0
	isCalledFor := len(p.Forks) > 0 || r.needsExtension() || r.restart.Plan.Planned || r.expiresIDs()
	if !isOnlyDisplayed || isCalledFor {
		return false
	}
	return len(p.Plan.Unconfirmed()) == len(p.Plan.Actions) && !slices.ContainsFunc(changedBy(p.Plan), r.Nodes.IsStopped)
}

// mayServe reports whether a broker that needs a repair may still be running. A follower that merely has other records
// than its leader has had no reason to stop, unless the operator has come as far as a plan.
func (r *facts) mayServe(b model.BrokerRef) bool {
	hasOnlyForked := r.Planned == nil && slices.Contains(r.restart.Forked, b) && !r.Nodes.IsStopped(b)
	return r.Nodes.SeemsToServe(b) || r.Nodes.HasProcess(b) || hasOnlyForked
}

func (r *facts) damagedAndRunning() []model.BrokerRef {
	return lists.Without(r.restart.Damaged, func(b model.BrokerRef) bool { return !r.mayServe(b) })
}

// repaired returns the stopped brokers whose files a plan changes, apart from extensions.
func (r *facts) repaired() []model.BrokerRef {
	brokers := r.restart.Damaged
	if r.Planned.hasWork() && !r.needsExtension() {
		spared := r.spared()
		brokers = slices.DeleteFunc(changedBy(r.Planned.Plan), func(b model.BrokerRef) bool { return slices.Contains(spared, b) })
	} else if r.Planned != nil {
		brokers = nil
	}
	return lists.Without(brokers, r.mayServe)
}

// spared returns the brokers that the steps leave running although the plan has actions on them. The plan was made for
// the damage on other brokers, and an action that needs confirmation is no reason for a further outage.
func (r *facts) spared() []model.BrokerRef {
	p := r.Planned
	isForDamage := len(r.restart.Damaged) > 0 && len(p.Flags) == 0
	if !isForDamage || p.Plan.NeedsEveryBroker() {
		return nil
	}
	needed := slices.Concat(r.Nodes.Stopped(), r.restart.Damaged, brokersOf(p.Plan, (*plan.Action).Carried))
	changed := changedBy(p.Plan)
	spared := lists.Without(changed, func(b model.BrokerRef) bool { return slices.Contains(needed, b) })
	if len(spared) == len(changed) {
		return nil
	}
	return spared
}

// copiesFromLocked reports whether a plan takes bytes from the directory of a running broker, which apply refuses.
func (r *facts) copiesFromLocked(p *plan.Plan) bool {
	for i := range p.Actions {
		for _, e := range p.Actions[i].Edits {
			for _, piece := range e.Pieces {
				if id := p.Roots[piece.Root].Broker; id != nil && slices.Contains(ids(r.Nodes.Locked()), *id) {
					return true
				}
			}
		}
	}
	return false
}

// afterOutage reports whether all brokers of a partition were down, and may come back with shorter logs.
func (r *facts) afterOutage() bool {
	endsOutage := func(p Planned) bool { return p.Plan.AfterCrash != nil || p.Plan.Rebuilt != nil }
	planned := slices.ContainsFunc(r.Applied, endsOutage) || (r.Pending != nil && endsOutage(*r.Pending))
	return r.Case.Extension.Needed || planned
}

// firstExtension returns what the first plan after a crash has found, or nil. Only that plan has seen the logs as the
// crash left them.
func (r *facts) firstExtension() *plan.AfterCrash {
	for _, p := range r.plans() {
		if p.Plan.AfterCrash != nil {
			return p.Plan.AfterCrash
		}
	}
	return nil
}

// rebuilt returns the applied plan that has rebuilt the metadata, or nil.
func (r *facts) rebuilt() *plan.Plan {
	for _, p := range r.Applied {
		if p.Plan.Rebuilt != nil {
			return p.Plan
		}
	}
	return nil
}

// unseenSinceRebuild returns the nodes that have a part of rebuilt metadata, and are not among the inputs.
func (r *facts) unseenSinceRebuild() []model.BrokerRef {
	p := r.rebuilt()
	if p == nil {
		return nil
	}
	return lists.Filter(changedBy(p), func(b model.BrokerRef) bool {
		hasRow := slices.ContainsFunc(r.Nodes, func(n nodes.Node) bool { return n.Broker == b })
		return !hasRow || slices.Contains(r.Case.Seen.Absent, b.ID)
	})
}

func (r *facts) deadWith(more []int32) []string {
	return []string{"--dead", words.Join(lists.Distinct(slices.Concat(r.Dead, more)), ",")}
}

// plans returns the applied plans, followed by that of this run.
func (r *facts) plans() []Planned {
	if r.Planned == nil {
		return r.Applied
	}
	return append(slices.Clip(r.Applied), *r.Planned)
}

// repairedBefore returns the nodes that earlier steps have left stopped. The metadata do not show that a node is down
// if they were rebuilt, or if the controllers have no majority.
func (r *facts) repairedBefore() (nodes []model.BrokerRef) {
	if r.check() != nil {
		return nil
	}
	// --freed also answers a question about a running broker's log start, and a full disk would have had its broker fenced.
	nodes = slices.DeleteFunc(verdict.BrokerRefs(r.Freed...), r.Nodes.IsUnfenced)
	for _, x := range r.Case.Disks.Full {
		if x.Freed {
			nodes = verdict.Union(nodes, verdict.BrokerNamed(x.Broker)...)
		}
	}
	for _, p := range r.Applied {
		nodes = verdict.Union(nodes, stoppedFor(p.Plan)...)
		if p.Plan.Rebuilt != nil {
			nodes = verdict.Union(nodes, nodesOf(p.Plan)...)
		}
	}
	return slices.DeleteFunc(nodes, r.Nodes.IsProvedRunning) // the steps may have skipped the actions on a running broker
}

// decisiveDisks returns the missing brokers that may hold the last copy of records.
func (r *facts) decisiveDisks() []model.BrokerRef {
	w := &r.Wait
	return verdict.Union(w.Disks, slices.Concat(w.Holders, verdict.BrokerRefs(r.Case.Advice.AskFor...))...)
}

// lacksMetadata reports whether several stopped KRaft brokers are among the inputs, and none has a metadata log.
func (r *facts) lacksMetadata() bool { return r.Metadata.Absent && r.Metadata.Rebuildable }

// predatesRepair reports whether --applied names a plan that the inputs do not show.
func (r *facts) predatesRepair() bool { return r.Pending != nil && r.Pending.IsStatedApplied }

// lacksServerLogs reports whether only the server logs can count some loss, and the inputs have none.
func (r *facts) lacksServerLogs() bool {
	return (slices.ContainsFunc(r.Case.Crashes.List(), verdict.CrashEvent.MayHaveTruncated) || r.Case.UnknownEnd) && !r.ServerLogs
}

func (r *facts) visits(selects func(model.Visit) bool) (brokers []model.BrokerRef) {
	for _, v := range r.Case.Visits {
		if selects(v) {
			brokers = append(brokers, v.Broker)
		}
	}
	return brokers
}

// roundsSinceProgress counts the rounds of evidence since the last export, stop or repair.
func (r *facts) roundsSinceProgress() (rounds int) {
	for _, a := range slices.Backward(r.Attempts) {
		if a == attempts.NewEvidence {
			rounds++
		} else if a != attempts.Supplement {
			break
		}
	}
	return rounds
}

// mayExpireIDs reports whether a plan can unblock the transactional ids. If one has tried, a second one would do no more.
func (r *facts) mayExpireIDs() bool {
	isTried := slices.ContainsFunc(r.Applied, func(p Planned) bool { return p.Plan.AfterCrash != nil && len(p.Plan.AfterCrash.StaleIDs) > 0 })
	return len(r.restart.Blocked) > 0 && !r.restart.CannotExpire && !isTried
}

// expiresIDs reports whether that plan is due. It needs the coordinators stopped.
func (r *facts) expiresIDs() bool {
	mayRun := func(b model.BrokerRef) bool { return !r.Nodes.IsStopped(b) && !r.isDead(b.ID) }
	return r.mayExpireIDs() && !slices.ContainsFunc(r.restart.Coordinators, mayRun)
}
