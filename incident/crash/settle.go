package crash

import (
	"math"
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/commitment"
	"kafsck/incident/guarantee"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Settle marks the crashes of p whose loss other evidence shows. The losses must have been found.
func Settle(in *model.Inputs, p *model.Partition) {
	j := judge{in, p.Cluster, p}
	guarantee.GradeUncleanElection(p)
	replaced := lists.Filter(p.Crashes, j.replacedByElection)
	for _, c := range replaced {
		if len(c.Processes) > 1 {
			j.doubtEnds(c)
		}
	}
	p.Crashes = slices.DeleteFunc(p.Crashes, j.replacedByElection)
	for c := range lists.Pointers(p.Crashes) {
		end, known := j.survivingEnd(c)
		c.AcksGiven = in.Options.Acks != nil
		if known {
			c.End = &end
		}
		c.AcksComplete = c.AcksGiven && in.Options.Acks.Complete
		switch {
		case j.startedClean(c):
			c.SettledBy = model.SettledByCleanStart
		case guarantee.FlushedBefore(in, p, c):
			c.SettledBy = model.SettledByFlush
		case guarantee.StayedMounted(in, p, c):
			c.SettledBy = model.SettledByMount
		case !p.Ruling.Judged, j.expired(c):
		case j.acksCover(c.End):
			c.SettledBy = model.SettledByAcks
		case c.Single: // it has no follower that could have truncated
		case known && !c.Pending && j.lossShownBy(commitment.ServerLogKind, c.End):
			c.SettledBy = model.SettledByTruncation
		case guarantee.CommittedNothingAfter(p, c):
			c.SettledBy = model.SettledByMinISR
		}
	}
	for i := range p.Losses {
		j.blame(&p.Losses[i])
	}
	j.markLowerBounds(append(replaced, p.Crashes...))
}

// doubtEnds marks the losses before a crash of several brokers as lower bounds. A broker reports what it truncated after
// its start, and a power cut may have shortened its log before that.
func (j judge) doubtEnds(c model.Crash) {
	for l := range lists.Pointers(j.Losses) {
		isLater := len(l.Epochs) > 0 && slices.Min(l.Epochs) >= c.LeaderEpoch
		if l.Basis == "trace" && !isLater {
			l.ToExact = false
		}
	}
}

// blame names the crash as the cause of a loss that begins at or after the end of the surviving log. Kafka calls the
// election of the last known leader unclean, but that election removed nothing: the crash did.
func (j judge) blame(l *model.Loss) {
	if j.AwaitsStart(l) && l.Election != nil {
		l.Cause, l.Election = model.CauseLeaderBehind, nil // the controller had elected a dead broker
	}
	c := j.CrashBefore(l)
	if c == nil || c.SettledBy == model.SettledByCleanStart {
		return
	}
	e := l.Election
	// The controller has fenced the crashed brokers one by one, and elected the next of them each time.
	amongDead := e != nil && !e.Unclean && e.Epoch < c.LeaderEpoch && e.TimeMs >= c.TimeMs-togetherMs
	endedOutage := e != nil && e.Epoch == c.LeaderEpoch
	isUnexplained := e == nil && l.Cause == model.CauseUnknown
	if amongDead || endedOutage || isUnexplained {
		l.Cause, l.Election = model.CauseCrash, nil
	}
	if l.Cause == model.CauseCrash && l.Basis == "trace" {
		l.ToExact = false // the leader may have had more than any follower
		if c.Pending {
			l.AskFor = j.absentMembers(c)
		}
	}
}

// absentMembers returns the brokers that were in sync until a crash, and whose disks are not among the inputs. A leader
// that shuts down can hand over to a follower which is dead already, so it need not be among the crashed ones.
func (j judge) absentMembers(c *model.Crash) []int32 {
	var ids []int32
	for _, p := range c.Processes {
		ids = append(ids, p.Broker)
	}
	for i := len(j.Changes) - 1; i > 0 && c.Recorded && j.Changes[i].TimeMs >= c.TimeMs-j.cluster.Timing.Fencing().LongestMs; i-- {
		if former := j.Changes[i-1].Leader; slices.Contains(j.Changes[i].Replicas, former) {
			ids = append(ids, former)
		}
	}
	return lists.Without(lists.Distinct(ids), func(id int32) bool { return !j.cluster.IsAbsent(id) })
}

// replacedByElection reports whether a replica that was out of sync took over after the crash, and
// the partition has lost records since, or cannot be judged. That election is then the cause to report.
func (j judge) replacedByElection(c model.Crash) bool {
	if c.Pending || c.Resumed {
		return false
	}
	mayShowCrash := func(l model.Loss) bool {
		return l.Committed != commitment.No && (l.Election == nil || l.Election.Epoch >= c.LeaderEpoch)
	}
	return !j.Ruling.Judged || slices.ContainsFunc(j.Losses, mayShowCrash)
}

// expired reports whether retention may have removed the part of the log in which the crash lay.
// Nothing is then left to compare the evidence with.
func (j judge) expired(c *model.Crash) bool {
	leader := j.Ruling.LeaderCopy
	isTrimmed := !c.Pending && leader != nil && leader.Log.LogStartOffset > 0
	return isTrimmed && (c.End == nil || *c.End <= leader.Log.LogStartOffset)
}

// survivingEnd returns the end of the log that the crash left.
func (j judge) survivingEnd(c *model.Crash) (offset int64, known bool) {
	if c.Pending {
		if j.lacksElectedHistory() {
			return 0, false
		}
		for _, live := range j.ReadableLive() {
			offset, known = max(offset, live.Log.LogEndOffset), true
		}
		for _, l := range j.Losses {
			if l.Cause == model.CauseCrash && l.Basis == "trace" && l.From != nil { // the last batch may be damaged
				offset = min(offset, *l.From)
			}
		}
		return offset, known
	}
	leader := j.Ruling.LeaderCopy
	if leader == nil || c.InPlace {
		return 0, false
	}
	return model.StartOrLogEnd(leader, c.LeaderEpoch), true
}

// lacksElectedHistory reports whether no readable replica has followed the last unclean election. That leader wrote from
// an unknown offset on, so the ends of the other logs do not show where its records lay.
func (j judge) lacksElectedHistory() bool {
	for _, elected := range slices.Backward(j.Changes) {
		if elected.Unclean {
			return !slices.ContainsFunc(j.ReadableLive(), func(c *model.Copy) bool {
				return c.Broker.Is(elected.Leader) || c.Log.LatestEpoch() >= elected.LeaderEpoch
			})
		}
	}
	return false
}

// acksCover reports whether the producers were logging acknowledgements for the partition when it crashed. If so, every
// acknowledged record that no log has is among the losses.
func (j judge) acksCover(end *int64) bool {
	acks := j.inputs.Options.Acks
	if acks == nil || acks.IsUnmatched {
		return false
	}
	if slices.Contains(model.InternalTopics, j.Topic) || j.Topic == model.RemoteLogTopic {
		return false // no producer sees the writes to Kafka's own topics
	}
	if j.Compacted() && !j.lossShownBy(commitment.AcksKind, nil) {
		return false // an acknowledged record that no log has may have been compacted away
	}
	if acks.Complete || end == nil {
		return acks.Complete
	}
	// The last offset may be a transaction marker, which is not acknowledged. A list that begins only there, such as one of the
	// missing records, does not show that anybody was logging.
	last := *end - 2
	return len(acks.Of(j.Name, 0, max(last, 1))) > 0 && len(acks.Of(j.Name, last, math.MaxInt64)) > 0
}

// lossShownBy reports whether a kind of evidence shows a loss that begins at the offset from. If from is nil, any loss
// counts.
func (j judge) lossShownBy(kind commitment.Kind, from *int64) bool {
	return slices.ContainsFunc(j.Losses, func(l model.Loss) bool {
		beginsThere := from == nil || (l.From != nil && *l.From == *from)
		return l.Committed != commitment.No && beginsThere && slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Kind == kind })
	})
}

// startedClean reports whether the server log of the broker that took over shows that it had shut
// down cleanly after all, when no controller was there to record it.
func (j judge) startedClean(c *model.Crash) bool {
	runs := j.cluster.Runs[c.Leader]
	run, found := lists.Find(runs, func(r model.Run) bool { return slices.Contains(c.Processes, r.Process) })
	if !found || !run.Replaced.Recorded() || run.Interrupted {
		return false
	}
	to := run.Replaced.TimeMs + model.ClockMargin.Milliseconds()
	from := max(run.Registered.TimeMs+model.ClockMargin.Milliseconds(), to-model.LongestLoadMs)
	clean := false
	for _, line := range j.inputs.Lines.Others[j.cluster] {
		if line.Broker != c.Leader || line.TimeMs < from || line.TimeMs > to {
			continue
		}
		if line.Kind == serverlog.UncleanStart {
			return false
		}
		clean = clean || line.Kind == serverlog.CleanStart
	}
	return clean
}
