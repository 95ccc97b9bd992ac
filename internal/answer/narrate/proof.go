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
	incident.CauseUnclean:       "unclean election: a broker became leader that did not have these records",
	incident.CauseNotReplicated: "not replicated: the next leader was elected before it had fetched these records",
	incident.CauseLeaderBehind:  "the leader's log ends before another replica's, in the same epoch",
	incident.CauseMissingRange:  "the leader's log has a hole there",
	incident.CauseRecordLoss:    "compacted topic: the latest value of a key is gone",
	incident.CauseDamage:        "the bytes are damaged in the leader's log",
	incident.CauseCrash:         "all in-sync replicas crashed, and at least one had not flushed these records",
	incident.CauseUnknown:       "not known",
}

// LossProof says when the lost records were written, who holds them, whether they were committed,
// why they are lost, and who had read them. brief keeps two proofs and only names the groups.
func LossProof(l *incident.Loss, brief bool) (out Lines) {
	if len(l.Epochs) > 0 || l.FirstMs >= 0 {
		out.Add("written in", words.Epochs(l.Epochs)+words.Prefixed(", ", words.Period(l.FirstMs, l.LastMs)))
	}
	for i, c := range l.Copies {
		holder := words.If(c.Broker.IsRemoteTier(), "the remote tier: segment ", "broker "+c.Broker.Name+" ("+string(c.State)+"): ")
		out.Add(onFirst(i, "still held by"), holder+c.File)
	}
	switch {
	case len(l.Copies) == 0 && len(l.AskFor) > 0:
		out.At(LevelWarning, "still held by", "no copy among these inputs; "+BrokerIDs(l.AskFor)+", not among them, may hold these records: copy that disk before it is started")
	case len(l.Copies) == 0:
		out.Add("still held by", "no copy among these inputs")
	}
	for i, e := range sortedEvidence(l.Evidence) {
		if brief && i == 2 && len(l.Evidence) > 3 {
			out.Add("", fmt.Sprintf("and %s: kafsck loss shows all", words.Count(len(l.Evidence)-i, "more proof", "more proofs")))
			break
		}
		out.At(GradeLevel(e.Says).When(i == 0), onFirst(i, "committed"), proofLabel(l, e)+e.Claim+"; see "+e.Source)
	}
	if len(l.Evidence) == 0 {
		out.Add("committed", unproved(l))
	}
	switch l.Acknowledged {
	case commitment.AckedAll:
		out.Add("acknowledged", "yes, to an acks=all producer")
	case commitment.AckedLeader:
		out.Add("acknowledged", "to an acks=1 producer, by the leader alone")
	case commitment.AckedNo:
		out.Add("acknowledged", "no")
	}
	out.Add("cause", causeOf(l))
	return append(out, readers(l, brief)...)
}

// proofLabel is what a proof says, with its offsets if it covers only a part of the loss.
func proofLabel(l *incident.Loss, e commitment.Evidence) string {
	switch {
	case e.Says == commitment.Unknown:
		return ""
	case e.From < e.To && (e.From != *l.From || e.To != *l.To):
		return string(e.Says) + ", for " + words.Offsets(e.From, e.To) + ": "
	}
	return string(e.Says) + ": "
}

func sortedEvidence(list []commitment.Evidence) []commitment.Evidence {
	order := map[commitment.Grade]int{commitment.Yes: 0, commitment.No: 1, commitment.Unknown: 2}
	out := slices.Clone(list)
	slices.SortStableFunc(out, func(a, b commitment.Evidence) int { return cmp.Compare(order[a.Says], order[b.Says]) })
	return out
}

func unproved(l *incident.Loss) string {
	if len(l.Epochs) == 1 {
		return fmt.Sprintf("not known: written by the leader of epoch %d; nothing proves that it was replicated", l.Epochs[0])
	}
	return "not known: nothing proves that they were replicated"
}

// causeOf says why the leader's log lacks the records, and names the election.
func causeOf(l *incident.Loss) string {
	e := l.Election
	if e == nil {
		return Causes[l.Cause]
	}
	when := ""
	if t := words.Time(e.TimeMs); t != "" && !e.FromSnapshot {
		when = t + ", "
	}
	if l.Cause == incident.CauseUnclean {
		return fmt.Sprintf("unclean election of broker %d for epoch %d, %s%s", e.Leader, e.Epoch, when, e.Numbering.Position(e.Offset))
	}
	return fmt.Sprintf("not replicated: broker %d had not fetched them when it was elected for epoch %d, %s%s", e.Leader, e.Epoch, when, e.Numbering.Position(e.Offset))
}

// shownReaders is how many groups the text names for a loss; JSON has all.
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
			return "it has no saved position any more, so auto.offset.reset decides where it continues"
		}
		const reset = ", so it skips to the end or starts over, as auto.offset.reset decides"
		if g.Position <= g.LogEnd {
			return fmt.Sprintf("its position %d is below the start of the log", g.Position) + reset
		}
		return fmt.Sprintf("its position %d is beyond the log's end at %d%s; if the log grows past %[1]d first, it misses the new records below that without any error", g.Position, g.LogEnd, reset)
	case incident.MeetsTruncation:
		s := fmt.Sprintf("it notices that the log was cut below its position %d", g.Position)
		if g.GapFrom >= 0 {
			s += fmt.Sprintf(" and goes back to %d", g.GapFrom)
		}
		return s + " (clients since 2.3); with auto.offset.reset=none it fails with LogTruncationException"
	case incident.MeetsGap:
		return fmt.Sprintf("it continues at position %d without any error, and never reads the new records at %s", g.Position, words.Offsets(g.GapFrom, cmp.Or(g.GapTo, g.Position)))
	case incident.MeetsAgain:
		return fmt.Sprintf("its position is now %d, so it will read the new records that replace the lost ones", g.Position)
	case incident.MeetsNothing:
		return fmt.Sprintf("it has since continued in the leader's log, and is at position %d", g.Position) + words.Prefixed("; ", g.Why)
	}
	return "the effect is not known: " + g.Why
}
