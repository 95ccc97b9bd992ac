package loss

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/compare"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// withoutLaterAcks leaves out those of missing that may be newer than the copies, and reports them as undetermined.
// Acknowledgements have no time, so their order decides: only those after the last one whose record a copy has can
// be newer. lastHeld is the Order of that one, or -1. all are the partition's acknowledgements, by offset.
// It also returns the result of laterTruncation.
func (j *Finder) withoutLaterAcks(missing, all []commitment.Ack, lastHeld int) (earlier []commitment.Ack, truncation int) {
	p := j.p
	live := p.ReadableLive()
	if len(live) == 0 {
		return missing, math.MaxInt
	}
	log := cmp.Or(p.Ruling.LeaderCopy, model.Longest(live))
	end := log.Log.LogEndOffset
	leaveOut := func(why string, later func(commitment.Ack) bool) {
		missing = slices.DeleteFunc(missing, func(a commitment.Ack) bool {
			if later(a) {
				compare.AddUndetermined(j.p, log, a.Offset, a.Offset+1, why)
			}
			return later(a)
		})
	}
	truncation, why := j.laterTruncation(log, all, lastHeld)
	leaveOut(why, func(a commitment.Ack) bool { return a.Order >= truncation })
	// The log was truncated if its last record has replaced another, or if it was written after offsets past its end.
	truncated := slices.ContainsFunc(missing, func(a commitment.Ack) bool { return a.Offset == end-1 || (a.Offset >= end && a.Order < lastHeld) })
	if !truncated && !log.Hot() && !mayHaveLostItsEnd(p, log) {
		leaveOut(acknowledgedLater, func(a commitment.Ack) bool { return a.Offset >= end })
	} else if wentOnAfterTruncation(p, log, all, lastHeld) {
		leaveOut(acknowledgedLater, func(a commitment.Ack) bool { return a.Offset >= end && a.Order > lastHeld })
	}
	return missing, truncation
}

// wentOnAfterTruncation reports whether the acknowledgements passed the end of a log, and then came back to its newest
// records. That truncation cannot explain those that follow, and nothing shows a later one.
func wentOnAfterTruncation(p *model.Partition, c *model.Copy, all []commitment.Ack, lastHeld int) bool {
	l := c.Log
	crashedSince := slices.ContainsFunc(p.Crashes, func(x model.Crash) bool { return x.Pending || x.InPlace || x.LeaderEpoch > l.Epochs().Latest() })
	if crashedSince || endIsInDoubt(p, c) {
		return false
	}
	passed := slices.ContainsFunc(all, func(a commitment.Ack) bool { return a.Offset >= l.LogEndOffset && a.Order < lastHeld })
	returned := slices.ContainsFunc(all, func(a commitment.Ack) bool { return a.Offset < l.LogEndOffset && a.Order == lastHeld })
	for a := range reuses(all) {
		if a.Order <= lastHeld && a.Offset < l.LogEndOffset && l.Epochs().At(a.Offset) == l.Epochs().Latest() {
			return passed && returned
		}
	}
	return false
}

const acknowledgedLater = "they were acknowledged after the copy was taken, or the end of the log was lost"

// laterTruncation returns the Order from which on the acknowledgements follow a truncation that the copies have not
// been through, or math.MaxInt. They show a truncation by using offsets a second time.
func (j *Finder) laterTruncation(log *model.Copy, all []commitment.Ack, lastHeld int) (order int, why string) {
	acks := j.inc.Options.Acks
	switch {
	case lastHeld < 0:
	case j.p.PendingCrash() != nil:
		// The start after a crash concerns all partitions, so any of them may show it.
		if restart, found := acks.FirstReuseAfter(lastHeld); found {
			return restart, "these copies were taken before a restart, and the records were acknowledged after that restart"
		}
	case slices.ContainsFunc(j.p.Changes, func(c kraft.Change) bool { return c.Unclean && c.LeaderEpoch <= log.Log.LatestEpoch() }):
		// This log has replaced records itself, which explains the offsets whatever the order of the lines.
	default:
		order = math.MaxInt
		for a, before := range reuses(all) {
			if a.Order > lastHeld && acks.InOneFile(before.Order, a.Order) {
				order = min(order, a.Order)
			}
		}
		return order, "they were acknowledged after the copy was taken, by a leader that used these offsets again. Add a newer copy of the leader to see what it has replaced"
	}
	return math.MaxInt, ""
}

// withoutEarlierTopics leaves out the acknowledgements before firstHeld if they may be of an earlier topic with the
// same name. That topic used the same offsets without any truncation.
func (j *Finder) withoutEarlierTopics(acks []commitment.Ack, firstHeld *commitment.Ack) []commitment.Ack {
	if firstHeld == nil || (j.earlierTopics() == 0 && len(j.p.Namesakes()) == 0) {
		return acks
	}
	return lists.Without(acks, func(a commitment.Ack) bool { return a.Order < firstHeld.Order })
}

// reuses yields each acknowledgement whose offset had another value before, with that earlier acknowledgement.
func reuses(acks []commitment.Ack) iter.Seq2[commitment.Ack, commitment.Ack] {
	return func(yield func(a, before commitment.Ack) bool) {
		for i := 1; i < len(acks); i++ {
			if acks[i].Reuses(acks[i-1]) && !yield(acks[i], acks[i-1]) {
				return
			}
		}
	}
}

// mayHaveLostItsEnd reports whether the inputs show anything that can have shortened a log. Without such a sign, the
// log looks exactly like a copy of one that has grown since.
func mayHaveLostItsEnd(p *model.Partition, c *model.Copy) bool {
	return len(p.Losses) > 0 || len(p.Crashes) > 0 || endIsInDoubt(p, c)
}

// endIsInDoubt reports whether anything can have shortened a log after its last batch was written.
func endIsInDoubt(p *model.Partition, c *model.Copy) bool {
	l := c.Log
	above := func(checkpoint *int64) bool { return checkpoint != nil && *checkpoint > l.LogEndOffset }
	unexplainedElection := l.LatestEpoch() > l.Epochs().Latest() && (len(p.Changes) == 0 || p.Stale)
	mayHaveCrashed := above(l.HighWatermark) || above(l.RecoveryPoint) || c.Disk.Window.LostPower
	mayBeTruncated := unexplainedElection || model.UncleanAfter(p, l.Epochs().Latest())
	return l.Empty() || mayHaveCrashed || mayBeTruncated
}
