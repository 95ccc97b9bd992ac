package runbook

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// facts answers what a state alone shows. Its methods change nothing, and cannot see the steps so far, so their results do not
// depend on the order of the stages. Those that only word a step stand beside that step.
type facts struct {
	State
	restart *verdict.Restart
	// inPlace is nil unless kafsck repair PATH asks.
	inPlace *InPlace
	// judged is nil until judgement is first called.
	judged *starts.Judgement
}

func newFacts(s State) *facts {
	if s.Folder == nil {
		s.Folder = folderInMemory(&s.Commands)
	}
	s.Nodes = s.Nodes.WithStopped(s.Case.Restart.Stopped)
	s.Exports = withoutSafetyCopies(s.Exports, &s.Case.Asked)
	return &facts{State: s, restart: &s.Case.Restart}
}

// withoutRepaired leaves out the optional repairs that this run has made, because its verdict is from before them.
func withoutRepaired(x verdict.Restart, done *plan.Done) *verdict.Restart {
	rest := lists.Without(x.Unrepaired, func(f finding.Finding) bool {
		return slices.ContainsFunc(done.Plan.Actions, func(a plan.Action) bool {
			return a.Partition == f.At.Partition && slices.Contains(a.Findings, string(f.Code)) && slices.Contains(done.Carried, a.ID)
		})
	})
	if len(rest) == 0 {
		x.UnrepairedCount = 0
	} else {
		x.UnrepairedCount -= len(x.Unrepaired) - len(rest)
	}
	x.Unrepaired = rest
	return &x
}

// waitsForStart reports whether the operator has stated a broker to be down, or one is down although the steps have begun.
func (r *facts) waitsForStart() bool {
	hasBegun := len(r.Exports) > 0 || r.Folder.IsStillDown
	isDown := len(r.Down) > 0 || (len(r.Nodes.Stopped()) > 0 && hasBegun)
	return isDown && r.Folder.ClosedOn == nil
}

// judgement returns all that stands in the way of a start.
func (r *facts) judgement() *starts.Judgement {
	if r.judged != nil {
		return r.judged
	}
	f := starts.Facts{Case: r.Case, Metadata: &r.Metadata, IsOneDisk: r.isOneDisk(), IsFiltered: r.Unfiltered != "", LacksPartitions: r.LacksPartitions,
		HasUnreadPaths: len(r.UnreadPaths) > 0, IsDenied: r.IsDenied, Dead: r.Dead}
	f.HasUnsaved = r.hasOnlyCopies()
	f.HasUnkept = len(r.unkept()) > 0
	f.HasUnexported = r.hasUnsaved()
	f.LacksDecisiveDisk = len(r.decisiveDisks()) > 0
	f.UnseenSinceRebuild = r.unseenSinceRebuild()
	f.Retired = ids(lists.Filter(verdict.BrokerRefs(r.restart.Dead...), r.isRetired))
	f.Kept = r.Online.Kept
	f.MovesToOtherDisk = r.Online.MovesToOtherDisk
	if r.Planned != nil {
		f.Plan = starts.NewPlan(r.Planned.Plan, r.inPlace != nil && r.inPlace.Done != nil)
	} else if r.ownRoute() != starts.NoRoute {
		f.TryPlan = r.TryPlan
	}
	r.judged = new(starts.Judge(f))
	return r.judged
}

func (r *facts) obstacles() starts.Obstacles { return r.judgement().Obstacles }

func (r *facts) decide(ids []int32, route starts.Route, conditions []decision.Condition) (list []decision.Start) {
	nodes := verdict.BrokerRefs(ids...)
	if len(nodes) == 0 {
		nodes = []model.BrokerRef{{}}
	}
	for _, node := range nodes {
		list = append(list, r.judgement().Decide(node, route, conditions))
	}
	return list
}

func (r *facts) mayFail() bool {
	return len(r.restart.Blocking) > 0 || r.Metadata.Quorum.Outage != nil || len(r.Unfinished) > 0
}

func (r *facts) isDead(id int32) bool { return slices.Contains(r.restart.Dead, id) }

// orderMatters reports whether a stopped broker has to wait for others, even if nothing else is wrong.
func (r *facts) orderMatters() bool {
	_, later, _ := r.restart.StartOrder()
	return len(later) > 0
}

// forcesElections reports whether some partition gets a leader only by an unclean election, whoever starts.
func (r *facts) forcesElections() bool { return r.restart.NeedsUnclean }

// quorumPlan returns the last applied plan that has restored the quorum, or nil. It prefers one that names the voters.
func (r *facts) quorumPlan() (last *plan.Plan) {
	for _, p := range r.Applied {
		if q := p.Plan.Quorum; q != nil && (last == nil || q.Voters() != nil) {
			last = p.Plan
		}
	}
	return last
}

// isRetired reports whether other brokers or controllers have taken the place of a dead one.
func (r *facts) isRetired(b model.BrokerRef) bool {
	q := &r.Metadata.Quorum
	if b.In(r.Metadata.Vacated) && !b.In(q.Voters) {
		return true
	}
	p := r.quorumPlan()
	hasNewVoter := p != nil && slices.ContainsFunc(p.Roots, func(root plan.Root) bool { return root.New })
	hasSuccessors := len(q.Voters) >= enoughVoters || hasNewVoter
	return hasSuccessors && slices.Contains(q.Removed, b.ID) && slices.Contains(r.Metadata.AbsentControllers, b)
}

// withNewDisk returns those of some brokers that have a new disk.
func (r *facts) withNewDisk(brokers []model.BrokerRef) []model.BrokerRef {
	return lists.Filter(brokers, func(b model.BrokerRef) bool {
		return slices.ContainsFunc(r.Metadata.EmptyDisks, func(d model.EmptyDisk) bool { return d.IsNew && d.Broker == b.ID })
	})
}

// electsBest reports whether the operator has asked for the steps that elect the best replicas.
func (r *facts) electsBest() bool {
	return r.Elections != nil && r.Elections.Dir != "" && r.Elections.Needed()
}

// conflictHolders returns the brokers that lose records because another broker has to start before them.
func (r *facts) conflictHolders() (brokers []model.BrokerRef) {
	for _, p := range r.Elections.plans {
		for _, x := range p.Course().Conflicts {
			brokers = verdict.Union(brokers, verdict.BrokerRefs(x.Wanted)...)
		}
	}
	return brokers
}
