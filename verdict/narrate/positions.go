package narrate

import (
	"fmt"
	"strings"

	"kafsck/incident/topics"
	"kafsck/internal/words"
)

// PositionNotes says in a few words how a group's position fits its log. allAbsent means that the inputs have the log
// of none of the positions, which the headline already says.
func PositionNotes(p *topics.GroupPosition, allAbsent bool) []string {
	m := &p.Meeting
	var notes []string
	switch m.Kind {
	case topics.MeetingUnknown:
		if !allAbsent || !m.Absent { // otherwise the verdict already says that the logs are missing
			notes = append(notes, words.If(m.Absent, "its log is not among the inputs", "not checked"))
		}
	case topics.BeyondEnd:
		notes = append(notes, words.Comma(p.Offset-m.LogEnd)+" beyond the log end")
	case topics.BelowStart:
		notes = append(notes, words.Comma(m.LogStart-p.Offset)+" below the log start")
	case topics.Replaced:
		notes = append(notes, "earlier records were replaced")
	case topics.LostEpoch:
		notes = append(notes, "in a lost epoch")
	case topics.CommitLost:
		notes = append(notes, words.If(m.Why == "", "this commit was lost", "the coordinator does not find it"))
	case topics.OtherTopic:
		notes = append(notes, "of a topic that was deleted")
	}
	notes = append(notes, positionEffects(p)...)
	switch {
	case p.Deleted:
		notes = []string{"deleted"}
	case p.Expired:
		notes = append(notes, "expired "+words.Time(p.ExpireMs))
	}
	return notes
}

// positionEffects returns the notes on which records the group skips, repeats or cannot read.
func positionEffects(p *topics.GroupPosition) (notes []string) {
	m := &p.Meeting
	if m.ReadLost() {
		notes = append(notes, "read lost "+words.Offsets(m.LostFrom, m.LostTo))
	}
	if m.Skip != topics.NoSkip && m.Kind != topics.CommitLost {
		notes = append(notes, skipVerbs[m.Skip]+" "+words.Offsets(m.SkipFrom, m.SkipTo))
	}
	if m.OutputLost {
		notes = append(notes, fmt.Sprintf("its output from offset %d on is lost", m.OutputLostFrom))
	}
	if m.AgainTo > 0 {
		notes = append(notes, "reads "+words.Offsets(p.Offset, m.AgainTo)+" again")
	}
	switch m.Stop.Cause {
	case topics.StopDamage:
		notes = append(notes, "stops at damaged "+words.Offsets(m.Stop.From, m.Stop.To))
	case topics.StopIndex:
		notes = append(notes, "fails, or skips "+words.Offsets(m.Stop.From, m.Stop.To))
	case topics.StopTransaction:
		notes = append(notes, fmt.Sprintf("waits at the hanging transaction at %d", m.Stop.From))
	case topics.StopMinISR:
		notes = append(notes, fmt.Sprintf("waits at the high watermark %d", m.Stop.From))
	case topics.StopCoordinator:
		notes = append(notes, "its coordinator may not load")
	case topics.StopPendingCommit:
		notes = append(notes, "a later commit hangs")
	}
	if m.AtOpenTransaction {
		notes = append(notes, "at an open transaction")
	}
	if m.BeyondShortest {
		notes = append(notes, fmt.Sprintf("the shortest replica ends at %d", m.ShortestEnd))
	}
	if m.OnlyMarkers && len(notes) == 0 {
		notes = append(notes, "nothing is unread: only transaction markers are left")
	}
	return notes
}

var skipVerbs = map[topics.Skip]string{
	topics.WillSkip: "will skip", topics.ClientDecides: "may skip", topics.HasSkipped: "skipped", topics.MayHaveSkipped: "may have skipped",
}

// ExplainPosition explains the notes on a group's committed offset, in sentences that are not escaped.
func ExplainPosition(v *topics.GroupView, p *topics.GroupPosition) (out []string) {
	m := &p.Meeting
	switch {
	case p.Deleted:
		return nil
	case m.Stop.Cause == topics.StopCoordinator:
		out = append(out, "The group's partition of __consumer_offsets cannot be read at "+words.Offsets(m.Stop.From, m.Stop.To)+". If the coordinator fails there, none of its groups can join or commit. Repair that partition first.")
	case m.Stop.Cause == topics.StopPendingCommit:
		out = append(out, "A later commit is in a transaction that hangs in __consumer_offsets, so a consumer waits for its position. kafsck txns shows how to end the transaction.")
	case m.AtOpenTransaction:
		out = append(out, "A read_committed consumer gets nothing more until the transaction ends. kafsck txns shows what is known of it.")
	}
	out = append(out, explainMovements(p.Movements)...)
	if m.Absent {
		return out
	}
	if m.Kind == topics.MeetingUnknown {
		return append(out, "Not checked: "+m.Why+".")
	}
	if s := strings.TrimSpace(positionCause(p) + " " + skipOutcome(p)); s != "" {
		out = append(out, s)
	}
	switch stop := m.Stop; {
	case stop.Cause == topics.StopTransaction:
		out = append(out, "A read_committed consumer gets nothing more until the transaction is ended.")
	case stop.Cause == topics.StopIndex:
		out = append(out, "A replica that leads, or may be elected, looks this position up through a damaged .index entry. A consumer then fails, or goes on in the next segment without an error. Repair the index before the group runs.")
	case stop.Cause == topics.StopMinISR:
		out = append(out, "The partition has fewer in-sync replicas than min.insync.replicas. Since Kafka 3.7, consumers then get no new record until another replica has caught up.")
	case stop.IntactOn.Name != "":
		out = append(out, fmt.Sprintf("A consumer fails at the damaged batch. Broker %s has the batch intact, so repair the log and do not reset the group.", stop.IntactOn.Name))
	case stop.MoreReplicas:
		out = append(out, "A consumer fails at the damaged batch. A replica that is not among the inputs may have it intact: add the other brokers' disks before you reset the group.")
	case stop.Cause == topics.StopDamage:
		out = append(out, "A consumer fails at the damaged batch, and no input has an intact copy of it. When the group reaches the batch, reset its offset past it.")
	}
	if m.NoCommitSinceFork && v.State != nil && len(v.State.Members) > 0 {
		out = append(out, "The group has not committed since the log lost records. A consumer that kept running may have read further, and may still commit an offset beyond the truncation.")
	}
	return out
}

// positionCause says why a position does not fit the log.
func positionCause(p *topics.GroupPosition) string {
	m := &p.Meeting
	log := fmt.Sprintf("broker %s's log", m.Broker.Name)
	switch m.Basis {
	case "guess":
		log += " (guessed to be the leader)"
	case "extended":
		log += " (the longest after the crash)"
	case "longest":
		log += " (the longest one; the next leader is not known yet)"
	}
	switch {
	case m.Kind == topics.CommitLost && m.Why != "":
		return words.Capital(m.Why) + ". So auto.offset.reset decides where the group starts, unless you commit the position again."
	case m.Kind == topics.CommitLost:
		return "The group's committed offset is gone, so auto.offset.reset decides where it starts. With latest, it skips all unread records."
	case m.Kind == topics.LostEpoch:
		return "The group last read records of a leader epoch that " + log + " no longer has. No client notices that."
	case m.Kind == topics.BeyondEnd && m.From >= m.LogEnd:
		// In the log's own epoch, a truncation looks the same as a disk that was copied too early.
		return "The committed offset is beyond the end of " + log + ". Either the log was truncated, or the disk was copied too early, or somebody reset the offset."
	case m.Harmful():
		return "The group had read records that " + log + " no longer has" + words.If(m.ByTime, ", judging by the time of its commit.", ".")
	case m.Overtaken:
		return "The group never read " + words.Count(m.LogStart-p.Offset, "record that is", "records that are") + " now below the log start. Its consumers fail if auto.offset.reset is none, and skip even more if it is latest."
	case m.AgainTo > 0:
		return "Later commits of the group were lost."
	}
	return ""
}

// skipOutcome explains why a group skips records.
func skipOutcome(p *topics.GroupPosition) string {
	switch m := &p.Meeting; {
	case m.Skip == topics.NoSkip || m.Kind == topics.CommitLost || m.Kind == topics.LostEpoch:
		return ""
	case m.ByIndex:
		return "The group stood at a damaged .index entry, and its next commit is in a later segment. A repair does not bring it back, so reset it afterwards."
	case m.Skip == topics.ClientDecides:
		return "A Java client since 2.3 notices the truncation and goes back, or fails with LogTruncationException if auto.offset.reset is none. Other clients can skip the new records at these offsets."
	case m.IsUpToClient:
		return "New records took the offsets of lost ones. A Java client since 2.3 has gone back to read them, but librdkafka can fail to, and the commits do not show which happened."
	case m.Skip == topics.MayHaveSkipped:
		return "New records took the offsets of lost ones, and the commits do not show that the group went back to read them."
	case p.Share:
		return "New records take the offsets of lost ones. A share group never goes back by itself, so it does not get them."
	case m.Kind == topics.BeyondEnd && !p.Checked():
		return "The group's commit has no leader epoch. If the group resumes now, auto.offset.reset decides where. If the log first grows past the committed offset, the group skips the new records."
	}
	return "The consumer does not notice, and continues without the records that the log has at these offsets."
}
