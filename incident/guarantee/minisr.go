package guarantee

import (
	"fmt"
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// GradeUncleanElection proves that the records which the last unclean election dropped were never committed, if they were
// written while the ISR was below min.insync.replicas.
func GradeUncleanElection(p *model.Partition) {
	fault := lastUncleanElection(p)
	if fault < 0 || !slices.ContainsFunc(p.Losses, model.MayBeCommitted) {
		return
	}
	s, end, proved := provedEnd(p, fault)
	if !proved {
		return
	}
	var dropped []*model.Loss
	for l := range lists.Pointers(p.Losses) {
		switch {
		case l.Committed == commitment.No, l.To != nil && *l.To <= end:
		case s.explains(l) && *l.From >= end:
			dropped = append(dropped, l)
		default:
			return
		}
	}
	proof := commitment.Evidence{Kind: commitment.MinISRKind, Says: commitment.No, Source: p.Cluster.State.Source.Cite(p.Changes[s.first].Offset),
		Claim: fmt.Sprintf("the ISR was below min.insync.replicas until the election, so the high watermark stayed at or below %d", end)}
	for _, l := range dropped {
		isDoubt := func(e commitment.Evidence) bool { return e.Kind == commitment.UncleanElectionKind }
		l.Evidence = append(lists.Without(l.Evidence, isDoubt), proof)
		l.Committed = commitment.No
		l.AskFor = nil
		l.MayHaveMore = nil
	}
}

// CommittedNothingAfter reports whether the log that a crash has left has every committed record, because the ISR had been
// below min.insync.replicas since before its end.
func CommittedNothingAfter(p *model.Partition, c *model.Crash) bool {
	if c.End == nil || c.InPlace || slices.ContainsFunc(p.Losses, model.MayBeCommitted) {
		return false
	}
	fault := len(p.Changes)
	if !c.Pending {
		fault = slices.IndexFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == c.LeaderEpoch && x.Leader >= 0 })
	}
	if fault < 0 {
		return false
	}
	_, end, proved := provedEnd(p, fault)
	return proved && end <= *c.End
}

func lastUncleanElection(p *model.Partition) int {
	for i, c := range slices.Backward(p.Changes) {
		if c.Unclean {
			return i
		}
	}
	return -1
}

// provedEnd returns an offset from which on nothing was committed before a fault. A later fault can have moved the evidence,
// or have brought the dropped records back, so only the last one is judged.
func provedEnd(p *model.Partition, fault int) (s stall, end int64, proved bool) {
	s, found := stallBefore(p, fault)
	if !found {
		return s, 0, false
	}
	for i := fault; i < len(p.Changes); i++ {
		c := &p.Changes[i]
		isFault := c.Uncertain || c.FromSnapshot || (c.Unclean && i > fault)
		hasCrashed := p.Processes().Worst(c.Leader, p.Changes[fault].Offset, offsetOf(p, i+1)) > processes.BeganShutdown
		if isFault || hasCrashed {
			return s, 0, false
		}
	}
	if fault < len(p.Changes) && p.PendingCrash() != nil {
		return s, 0, false
	}
	end, proved = s.committedEnd()
	return s, end, proved
}

// explains reports whether the election that ended the stall has dropped the records of a loss, and nothing suggests that
// they were committed.
func (s stall) explains(l *model.Loss) bool {
	elected := &s.Changes[s.fault]
	if l.From == nil || len(l.Epochs) == 0 || l.Committed != commitment.Unknown {
		return false
	}
	if l.Election == nil || l.Election.Epoch != elected.LeaderEpoch {
		return false
	}
	isEarlierFault := func(c kraft.Change) bool { return c.Unclean && c.LeaderEpoch > slices.Min(l.Epochs) }
	suggestsCommit := func(e commitment.Evidence) bool {
		return e.Kind == commitment.GroupCommitKind || e.Kind == commitment.LostDisksKind
	}
	return !slices.ContainsFunc(s.Changes[:s.fault], isEarlierFault) && !slices.ContainsFunc(l.Evidence, suggestsCommit)
}
