package starts

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

// Facts are what a run knows about a start.
type Facts struct {
	Case     *verdict.Case
	Metadata *verdict.Metadata
	// Plan is nil if no repair was planned. The findings then say what a plan may repair.
	Plan *Plan
	// TryPlan, unless nil, plans the repair of some partitions without writing it. It returns nil if it cannot.
	TryPlan func(partitions []string) *plan.Plan
	// IsOneDisk is set if the inputs are one broker of several, and nothing shows that the incident concerns the others.
	IsOneDisk bool
	// IsFiltered is set if only some partitions were judged.
	IsFiltered bool
	// LacksPartitions is set if a partition that had records is on none of the disks. HasUnreadPaths is set if an input could
	// not be read, and IsDenied if its permissions were the cause.
	LacksPartitions, HasUnreadPaths, IsDenied bool
	// Dead are the nodes whose disks are gone for good.
	Dead []int32
	// Retired are those of them whose place other nodes have taken.
	Retired []int32
	// LacksDecisiveDisk is set if a broker that is not among the inputs may have the last copy of some records.
	LacksDecisiveDisk bool
	// UnseenSinceRebuild are the nodes with a part of rebuilt metadata that are not among the inputs.
	UnseenSinceRebuild []model.BrokerRef
	// HasUnkept is set if some replica lacks records that are neither kept nor exported, and HasUnexported if a leader lacks
	// records that no export has.
	HasUnkept, HasUnexported bool
	// HasUnsaved is set if the running cluster lacks records that are neither kept nor exported.
	HasUnsaved bool
	Kept       Kept
	// MovesToOtherDisk is set if the logs that are moved aside free their space.
	MovesToOtherDisk bool
}

// Plan is what a repair plan says about the findings.
type Plan struct {
	// IsApplied is set once the allowed actions have been carried out.
	IsApplied bool

	// pending and done have the partitions with an action that is still to be carried out, and with one that has been. The
	// name "" stands for the log directory.
	pending, done map[string]bool
	left          map[leftKey]leftFinding
	// dropsMarker has the partitions whose pending repair empties or removes a clean shutdown marker.
	dropsMarker []string
	// moves has the partitions that it moves aside, patches those that get their old batches from the leader, and badLeaders
	// those whose leader is damaged too.
	moves, patches, badLeaders map[string]bool
}

const cleanMarker = ".kafka_cleanshutdown"

type leftKey struct {
	code      finding.Code
	partition string
}

type leftFinding struct {
	brokers []int32
	// isOfAny is set if the plan does not say whose finding it is.
	isOfAny bool
	advice  string
}

// NewPlan indexes a plan. isApplied is set if its allowed actions have been carried out.
func NewPlan(p *plan.Plan, isApplied bool) *Plan {
	x := &Plan{IsApplied: isApplied, pending: map[string]bool{}, done: map[string]bool{}, left: map[leftKey]leftFinding{}, moves: map[string]bool{},
		patches: map[string]bool{}, badLeaders: map[string]bool{}}
	for _, u := range p.Unpatched {
		x.badLeaders[u.Partition] = u.Cause == plan.LeaderDamaged
	}
	for a := range lists.Pointers(p.Actions) {
		if isApplied && a.Carried() {
			x.done[a.Partition] = true
		} else {
			x.pending[a.Partition] = true
			if slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == cleanMarker }) {
				x.dropsMarker = lists.AppendNew(x.dropsMarker, a.Partition)
			}
		}
		if a.FromLeader {
			x.patches[a.Partition] = true
		}
		if a.Kind == plan.Refetch {
			x.moves[a.Partition] = true
		}
		if a.Kind == plan.Refetch && a.Partition == logdir.MetadataDir { // the quorum cures these findings, so its conditions remain
			for _, code := range a.Findings {
				x.left[leftKey{code: finding.Code(code)}] = leftFinding{isOfAny: true}
			}
		}
	}
	for _, l := range p.Left {
		key := leftKey{finding.Code(l.Code), l.Partition}
		left := x.left[key]
		left.advice = l.Next
		if l.Root != nil && p.Roots[*l.Root].Broker != nil {
			left.brokers = append(left.brokers, *p.Roots[*l.Root].Broker)
		} else {
			left.isOfAny = true
		}
		x.left[key] = left
	}
	return x
}

// leaves returns a finding with the plan's advice if the plan has no action for it, and otherwise nil. p may be nil.
func (p *Plan) leaves(f finding.Finding) *finding.Finding {
	if p == nil {
		return nil
	}
	left, isLeft := p.left[leftKey{f.Code, f.At.Partition}]
	broker := brokerOf(&f)
	isOfOther := broker.Known && !left.isOfAny && !broker.In(left.brokers)
	if !isLeft || isOfOther {
		return nil
	}
	f.ByHand = left.advice
	return &f
}

// brokerOf returns the broker of a finding. It has no name if the finding has none.
func brokerOf(f *finding.Finding) model.BrokerRef {
	if named := verdict.BrokerNamed(f.At.Broker); len(named) > 0 {
		return named[0]
	}
	return model.BrokerRef{}
}

// unrepaired returns a finding that needs a repair if it gets none, and otherwise nil.
func (f Facts) unrepaired(x finding.Finding, isPlanned bool) *finding.Finding {
	if left := f.Plan.leaves(x); left != nil {
		return left
	}
	wasRepaired := f.Plan != nil && f.Plan.IsApplied
	if isPlanned || wasRepaired {
		return nil
	}
	return &x
}
