package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/base/words"
)

// Causes explains each cause of a loss.
var Causes = map[string]string{
	incident.CauseUnclean:       "a broker that lacked these records was elected uncleanly",
	incident.CauseNotReplicated: "the next leader was elected before it had fetched these records",
	incident.CauseLeaderBehind:  "the leader's log is shorter than a follower's, without any election in between",
	incident.CauseMissingRange:  "these offsets are missing from the middle of the leader's log",
	incident.CauseRecordLoss:    "the latest value of a key is missing from a compacted topic",
	incident.CauseDamage:        "the leader's log is damaged at these offsets",
	incident.CauseCrash:         "all in-sync replicas crashed before these records were flushed everywhere",
	incident.CauseUnknown:       "not known",
}

// LossProof says when the lost records were written, which brokers still have them, whether they were committed,
// why they are lost, and which groups had read them. With brief, it shows fewer proofs and only the names of the
// groups.
func LossProof(l *incident.Loss, brief bool) (out Lines) {
	if len(l.Epochs) > 0 || l.FirstMs >= 0 {
		out.Add("written in", words.Epochs(l.Epochs)+words.Prefixed(", ", Span(incident.Period{FromMs: l.FirstMs, ToMs: l.LastMs})))
	}
	for i, c := range l.Copies {
		holder := words.If(c.Broker.IsRemoteTier(), "the remote tier: segment ", ReplicaName(c.Broker.Name, c.State)+": ")
		out.Add(onFirst(i, "still on"), holder+c.File)
	}
	switch {
	case len(l.Copies) == 0 && len(l.AskFor) > 0:
		out.At(LevelWarning, "still on", "no copy among these inputs. The disk of "+brokerIDs(l.AskFor)+" may have these records")
	case len(l.Copies) == 0:
		out.Add("still on", "no copy among these inputs")
	}
	evidence := sortedEvidence(l.Evidence)
	for i, e := range evidence {
		if brief && i == 1 && e.Says == commitment.Yes && l.Committed == commitment.Yes && coversAll(l, evidence[0]) {
			break // one proof for all the records is enough
		}
		if brief && i == 2 && len(l.Evidence) > 3 {
			out.Add("", "kafsck loss shows "+words.Count(len(l.Evidence)-i, "more proof", "more proofs"))
			break
		}
		out.At(GradeLevel(e.Says).When(i == 0), onFirst(i, "committed"), proofLabel(l, e, i == 0)+e.Claim+"; see "+e.Source)
	}
	if len(l.Evidence) == 0 {
		out.Add("committed", unproved(l))
	}
	switch l.Acknowledged {
	case commitment.AckedAll:
		out.Add("acknowledged", "yes, to an acks=all producer")
	case commitment.AckedLeader:
		out.Add("acknowledged", "yes, but only to an acks=1 producer")
	case commitment.AckedUnstated:
		out.Add("acknowledged", `yes, but the file does not give the producer's acks; if that was all, add "acks":"all" to its lines`)
	case commitment.AckedNo:
		out.Add("acknowledged", "no")
	}
	out.Add("cause", causeOf(l))
	return append(out, readers(l, brief)...)
}

// proofLabel returns the label of a proof, which says whether the records were committed. It adds the
// offsets if the proof covers only part of the loss. Evidence that decides nothing is labelled only if it
// is the first in the list.
func proofLabel(l *incident.Loss, e commitment.Evidence, first bool) string {
	switch {
	case e.Says == commitment.Unknown:
		return words.If(first, "unknown: ", "")
	case !coversAll(l, e):
		return string(e.Says) + ", for " + words.Offsets(e.From, e.To) + ": "
	}
	return string(e.Says) + ": "
}

// coversAll reports whether a proof applies to every offset of a loss.
func coversAll(l *incident.Loss, e commitment.Evidence) bool {
	return e.From >= e.To || e.From == *l.From && e.To == *l.To
}

func sortedEvidence(list []commitment.Evidence) []commitment.Evidence {
	order := map[commitment.Grade]int{commitment.Yes: 0, commitment.No: 1, commitment.Unknown: 2}
	return slices.SortedStableFunc(slices.Values(list), func(a, b commitment.Evidence) int { return cmp.Compare(order[a.Says], order[b.Says]) })
}

func unproved(l *incident.Loss) string {
	if len(l.Epochs) == 1 {
		return fmt.Sprintf("unknown: nothing proves that the leader of epoch %d replicated them", l.Epochs[0])
	}
	return "unknown: nothing proves that they were replicated"
}

// causeOf says why the leader's log lacks the records, and names the election.
func causeOf(l *incident.Loss) string {
	e := l.Election
	if e == nil {
		return Causes[l.Cause]
	}
	when := words.If(e.FromSnapshot, "", words.Time(e.TimeMs)+", ")
	if l.Cause == incident.CauseUnclean {
		return fmt.Sprintf("unclean election of broker %d for epoch %d, %s%s", e.Leader, e.Epoch, when, e.Numbering.Position(e.Offset))
	}
	return fmt.Sprintf("broker %d had not fetched these records when it was elected for epoch %d, %s%s", e.Leader, e.Epoch, when, e.Numbering.Position(e.Offset))
}

// shownReaders is how many groups the text names for one loss. JSON lists all of them.
const shownReaders = 5

// readers names the consumer groups that had read lost records and, unless brief, the effect on each.
func readers(l *incident.Loss, brief bool) (out Lines) {
	var names []string
	for i := range l.Groups {
		if names = append(names, l.Groups[i].Group); i < shownReaders {
			out.Add(onFirst(i, "read by"), fmt.Sprintf("group %s, %s: %s", names[i], words.Offsets(*l.From, l.Groups[i].Read), GroupEffect(&l.Groups[i])))
		}
	}
	switch n := len(names); {
	case brief && n > 0:
		text := words.Plural(n, "group ", "groups ") + words.Some(names, shownReaders)
		return Lines{{Label: "read by", Text: text + "; kafsck loss says how " + words.Plural(n, "it is", "they are") + " affected"}}
	case n > shownReaders:
		out.Add("", "and "+words.Count(n-shownReaders, "group", "groups")+" more; --json names them all")
	}
	return out
}

// GroupEffect says what happens to a group that had read lost records.
func GroupEffect(g *incident.GroupLoss) string {
	switch g.Meets {
	case incident.MeetsReset:
		if g.Position < 0 {
			return "its committed offset is gone, so auto.offset.reset decides where it continues"
		}
		const reset = ", so it skips to the end or starts over, as auto.offset.reset decides"
		if g.Position <= g.LogEnd {
			return fmt.Sprintf("its offset %d is below the log start offset", g.Position) + reset
		}
		return fmt.Sprintf("its offset %d is beyond the log end offset %d%s. If the log grows past %[1]d first, the group skips the new records without any error", g.Position, g.LogEnd, reset)
	case incident.MeetsTruncation:
		s := fmt.Sprintf("a client since 2.3 notices the truncation below its offset %d", g.Position)
		if g.GapFrom >= 0 {
			s += fmt.Sprintf(" and goes back to %d", g.GapFrom)
		}
		return s + ". With auto.offset.reset=none it fails with LogTruncationException"
	case incident.MeetsGap:
		return fmt.Sprintf("it continues at offset %d without any error, and never reads the new records at %s", g.Position, words.Offsets(g.GapFrom, cmp.Or(g.GapTo, g.Position)))
	case incident.MeetsAgain:
		return fmt.Sprintf("it is now at offset %d, so it will read the new records that replace the lost ones", g.Position)
	case incident.MeetsNothing:
		return fmt.Sprintf("it has since continued in the leader's log, and is at offset %d", g.Position) + words.Prefixed("; ", g.Why)
	}
	return "the effect is not known: " + g.Why
}
