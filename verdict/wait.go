package verdict

import (
	"slices"

	"kafsck/incident/model"
)

// Wait names the missing disks that may determine what is lost, and the brokers that must not start until those disks
// are added. While a Wait applies, no verb advises a start or says that nothing is at risk.
type Wait struct {
	// Disks are the brokers whose log directories are missing.
	Disks []model.BrokerRef
	// Unidentified are the inputs without a broker id. They may be the missing disks.
	Unidentified []model.BrokerRef
	// KeepStopped are the brokers, among the inputs or not, whose start may truncate the last copy of records.
	KeepStopped []model.BrokerRef
	// Holders are the missing brokers that may hold records which the leader lacks. These brokers alone are no
	// reason to wait, because Advice.AskFor already names them. If there is another reason to wait, the advice
	// asks for their disks too.
	Holders []model.BrokerRef
	// Leaderless means that some partition has no leader, and only a missing replica is eligible.
	Leaderless bool
	// MayBeDown are the brokers whose logs are too short, either because of a hot copy or because of a crash.
	// Only a controller's metadata shows which.
	MayBeDown []model.BrokerRef
	// ZooKeeper is set if those brokers use ZooKeeper, and HasZooKeeper if its data is among the inputs already.
	ZooKeeper, HasZooKeeper bool
	// IsOwnController is set if such a broker is the only controller, so that no newer metadata exist while it is down.
	IsOwnController bool
}

// Add merges the Wait of other partitions into w.
func (w *Wait) Add(o Wait) {
	w.Disks, w.KeepStopped = Union(w.Disks, o.Disks...), Union(w.KeepStopped, o.KeepStopped...)
	w.Holders, w.ZooKeeper = Union(w.Holders, o.Holders...), w.ZooKeeper || o.ZooKeeper
	w.Unidentified = Union(w.Unidentified, o.Unidentified...)
	w.HasZooKeeper = w.HasZooKeeper || o.HasZooKeeper
	w.IsOwnController = w.IsOwnController || o.IsOwnController
	w.Leaderless, w.MayBeDown = w.Leaderless || o.Leaderless, Union(w.MayBeDown, o.MayBeDown...)
}

// Evidence names the input that shows whether the brokers of MayBeDown were running.
func (w Wait) Evidence() string {
	switch {
	case w.IsOwnController:
		return "a copy of the stopped node"
	case w.HasZooKeeper:
		return "copies of the stopped brokers"
	case w.ZooKeeper:
		return "ZooKeeper's version-2 directory"
	}
	return "a controller's __cluster_metadata-0"
}

// Any reports whether the user has to add a disk before going on.
func (w Wait) Any() bool { return len(w.Disks)+len(w.MayBeDown) > 0 }

// Forbids reports whether some broker must not start.
func (w Wait) Forbids() bool { return len(w.KeepStopped) > 0 }

// Doubts reports whether some broker must not start, or may have crashed so that starting it could
// be unsafe.
func (w Wait) Doubts() bool { return w.Forbids() || len(w.MayBeDown) > 0 }

// WaitOf returns the Wait for one partition. The result's MayBeDown lists every broker that might have
// been down; call Given to remove those that were not.
func WaitOf(p *model.Partition) (w Wait) {
	for _, u := range p.Undetermined {
		if u.Collect == "" && !u.Unreadable {
			w.MayBeDown, w.ZooKeeper = Union(w.MayBeDown, u.Broker), p.Cluster.UsesZooKeeper()
			w.HasZooKeeper = p.Cluster.StateFromZooKeeper()
			w.IsOwnController = w.IsOwnController || isOnlyController(p.Cluster, u.Broker)
		}
	}
	absent := p.AbsentReplicas().NotGiven
	if len(absent) == 0 || p.Ruling.Removed || p.Known.Unsettled {
		return w
	}
	w.Holders = absentHolders(p, absent)
	for _, c := range p.Live() {
		if !c.Broker.Known {
			w.Unidentified = Union(w.Unidentified, c.Broker)
		}
	}
	if passed := PassedOver(p); len(passed) > 0 && p.Ruling.Leader != nil && slices.Contains(absent, p.Ruling.Leader.ID) {
		w.Disks, w.KeepStopped = among(absent, p.Ruling.Leader.ID), passed
	}
	if crash := p.PendingCrash(); crash != nil {
		inSync := slices.Clone(crash.MayLead)
		for _, process := range crash.Processes {
			inSync = append(inSync, process.Broker)
		}
		// A missing in-sync replica matters either way. It may have the longest log, or it may have
		// the shortest log and be elected.
		if missing := among(absent, inSync...); len(missing) > 0 {
			for _, c := range p.Live() {
				if slices.Contains(inSync, c.Broker.ID) {
					w.Add(Wait{Disks: missing, KeepStopped: Union(missing, c.Broker)})
				}
			}
		}
	}
	if missing := among(absent, p.Ruling.Eligible...); len(missing) > 0 && noEligibleCandidate(p) {
		w.Add(Wait{Disks: missing, Leaderless: true})
	}
	return w
}

func isOnlyController(cl *model.Cluster, b model.BrokerRef) bool {
	if cl == nil || cl.Metadata == nil {
		return false
	}
	m := cl.Metadata
	// A snapshot does not list the voters of a static quorum.
	isOnlyNode := len(m.Voters) == 0 && len(m.Brokers) == 1 && len(cl.Brokers) == 1
	return isOnlyNode || (len(m.Voters) == 1 && b.Is(m.Voters[0].ID))
}

// Given removes from MayBeDown the brokers that are proved to have been running. It removes all of them if a
// controller is among the inputs.
func (w Wait) Given(copies []model.HotCopy, controller bool) Wait {
	w.MayBeDown = slices.DeleteFunc(slices.Clone(w.MayBeDown), func(b model.BrokerRef) bool {
		return controller || !slices.ContainsFunc(copies, func(h model.HotCopy) bool { return h.Broker == b && !h.Proved })
	})
	return w
}

func absentHolders(p *model.Partition, absent []int32) (out []model.BrokerRef) {
	for i := range p.Losses {
		if l := &p.Losses[i]; l.Counts() {
			out = Union(out, among(absent, l.AskFor...)...)
		}
	}
	return out
}

// among returns the brokers in ids that are also in absent.
func among(absent []int32, ids ...int32) (out []model.BrokerRef) {
	for _, id := range ids {
		if slices.Contains(absent, id) {
			out = Union(out, BrokerRefs(id)...)
		}
	}
	return out
}

// LossUnknown reports whether the loss of an election cannot be predicted, because a replica is missing from the
// inputs.
func LossUnknown(l *model.Leadership) bool {
	return l.Open() && !slices.ContainsFunc(l.Candidates, func(c model.Candidacy) bool { return c.Leads })
}
