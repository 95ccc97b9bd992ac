package verdict

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Brokers that stop one after the other under load leave logs of different lengths, and the tails of ordinary failovers. The
// controller then elects only a replica that has all committed records, so nothing has to be kept.

// isStoppedInOrder reports whether a partition was left like that.
func isStoppedInOrder(p *model.Partition) bool {
	if !p.Ruling.IsShutDown || p.AbsentReplicas().Any() || len(p.Errors) > 0 {
		return false
	}
	electable := func(c model.Candidate) bool { return c.Leader.In(p.Ruling.MayLead) }
	losesCommitted := func(c model.Candidate) bool {
		return electable(c) && slices.ContainsFunc(c.Losses, func(l model.Loss) bool { return l.Counts() && l.Committed != commitment.Unknown })
	}
	losesNothing := func(c model.Candidate) bool { return electable(c) && !Loses(c) }
	return !slices.ContainsFunc(p.Candidates, losesCommitted) && slices.ContainsFunc(p.Candidates, losesNothing)
}

// isTailOfOrderlyStop reports whether a fork is only the uncommitted end of a leader that has shut down before the others.
func isTailOfOrderlyStop(p *model.Partition, d *model.Divergence) bool {
	return d.Kind == diff.EpochFork && isStoppedInOrder(p)
}

// OrderlyStop counts the partitions without a leader whose brokers were stopped in order.
type OrderlyStop struct {
	// IsAll is set if the verdict has found nothing else.
	IsAll bool
	// LacksUncleanSetting is set if a server.properties that was not given may allow unclean elections.
	LacksUncleanSetting bool

	partitions, others int
	// hasUnevenLogs is set if an election of the wrong replica would lose records.
	hasUnevenLogs bool
}

func (o *OrderlyStop) add(p *model.Partition) {
	switch {
	case isStoppedInOrder(p):
		o.partitions++
		o.LacksUncleanSetting = o.LacksUncleanSetting || p.Ruling.LacksUncleanSetting
	case !p.Ruling.Removed && len(p.Live()) > 0 && len(p.Changes) > 0:
		o.others++
	}
}

// settleOrderlyStop takes back the alarms of an orderly stop, if nothing else was found. The order of the starts remains.
func (c *Case) settleOrderlyStop() {
	isOnlyLeaderless := slices.Equal(c.Classes(), []Class{NoLeader}) || c.Class() == OK
	isWhole := c.OrderlyStop.partitions > 0 && c.OrderlyStop.others == 0
	isQuiet := isOnlyLeaderless && c.status == 0 && c.Closing == nil
	if !isQuiet || !isWhole || len(c.Remains.Topics(model.RemovedWithTopic)) > 0 {
		return
	}
	if _, _, hasTwoStages := c.Restart.StartOrder(); !hasTwoStages {
		if c.Restart.OneByOne = c.Restart.safeSequence(); c.Restart.OneByOne == nil {
			return
		}
	}
	c.OrderlyStop.IsAll = true
	c.OrderlyStop.hasUnevenLogs = c.counts[NoLeader] > 0
	c.counts[NoLeader] = 0
	c.Offline.isFault = false
	c.Outlook.Forced = nil
	c.Restart.Unkept = nil
}

// safeSequence returns an order of the stopped brokers in which each partition gets a harmless leader, or nil. The reverse order of
// the stops is one. It prefers one that also withstands unclean elections.
func (r *Restart) safeSequence() (order []model.BrokerRef) {
	open := r.contested
	for waiting := r.Stopped; len(waiting) > 0; {
		isHarmless := func(onlyElectable bool) func(model.BrokerRef) bool {
			return func(b model.BrokerRef) bool {
				return !slices.ContainsFunc(open, func(c contest) bool { return b.In(c.harmful) && (!onlyElectable || b.In(c.mayLead)) })
			}
		}
		next, found := lists.Find(waiting, isHarmless(false))
		if !found {
			next, found = lists.Find(waiting, isHarmless(true))
		}
		waiting = lists.Without(waiting, func(b model.BrokerRef) bool { return b == next })
		waits := isOneOf(waiting)
		if !found || !r.HasQuorumWithout(waits) {
			return nil
		}
		order = append(order, next)
		open = lists.Without(open, func(c contest) bool {
			return len(lists.Without(c.mayLead, waits)) > 0 && !slices.ContainsFunc(c.awaited, waits)
		})
	}
	return order
}
