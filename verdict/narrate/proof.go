package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// Causes explains each cause of a loss.
var Causes = map[string]string{
	model.CauseUnclean:       "a broker that lacked these records was elected uncleanly",
	model.CauseNotReplicated: "the next leader was elected before it had fetched these records",
	model.CauseLeaderBehind:  "the leader's log is shorter than a follower's, and no election is known in between",
	model.CauseMissingRange:  "these offsets are missing from the leader's log",
	model.CauseRecordLoss:    "the latest value of a key is missing from a compacted topic",
	model.CauseDamage:        "the leader's log is damaged at these offsets",
	model.CauseCrash:         "all in-sync replicas crashed before these records were flushed everywhere",
	model.CauseLostDisks:     "the replicas that had these records lost their disks or directories",
	model.CauseUnknown:       "not known",
}

// LossProof says when the lost records were written, which brokers still have them, whether they were committed,
// why they are lost, and which groups had read them.
func LossProof(l *model.Loss) (out Lines) {
	out = append(written(*l), copyLines(l)...)
	for i, e := range sortedEvidence(l.Evidence) {
		out.At(GradeLevel(e.Says).When(i == 0), onFirst(i, "committed"), proofLabel(l, e, i == 0)+cited(e))
	}
	if len(l.Evidence) == 0 {
		out.Add("committed", "unknown: "+unproved(epochsOf([]model.Loss{*l})))
	}
	out.Add("acknowledged", acknowledgement(l))
	out.Add("cause", causeOf(l))
	out.Add(uncountedLabel, l.Uncounted)
	return append(out, joinedReaders([]model.Loss{*l})...)
}

// Predicted returns losses that only an election would cause. They have no cause to tell yet.
func Predicted(losses []model.Loss) []model.Loss {
	losses = slices.Clone(losses)
	for l := range lists.Pointers(losses) {
		l.Cause = ""
		l.Election = nil
	}
	return losses
}

// written says in which leader epochs and when the records of some losses were written, if that is known.
func written(losses ...model.Loss) (out Lines) {
	period := model.Period{FromMs: losses[0].FirstMs, ToMs: losses[0].LastMs}
	for _, l := range losses[1:] { // one unknown time, which is -1, makes the period unknown
		period.FromMs = min(period.FromMs, l.FirstMs)
		period.ToMs = max(period.ToMs, l.LastMs)
	}
	if epochs := epochsOf(losses); len(epochs) > 0 || period.FromMs >= 0 {
		out.Add("written in", WrittenIn(losses...)+words.Prefixed(", ", Span(period)))
	}
	return out
}

// WrittenIn names the leader epochs of some losses, and says so if no batch or checkpoint shows them.
func WrittenIn(losses ...model.Loss) string {
	var certain []int32
	for l := range lists.Pointers(losses) {
		if epochs, areCertain := l.WrittenIn(); areCertain {
			certain = append(certain, epochs...)
		}
	}
	certain = lists.Distinct(certain)
	possible := lists.Without(epochsOf(losses), func(e int32) bool { return slices.Contains(certain, e) })
	switch {
	case len(possible) == 0:
		return words.Epochs(certain)
	case len(certain) > 0:
		return words.Epochs(certain) + ", and perhaps " + someEpoch(possible)
	case len(possible) == 1:
		return "probably " + someEpoch(possible)
	}
	return someEpoch(possible)
}

// someEpoch names ascending epochs as alternatives.
func someEpoch(epochs []int32) string {
	const shown = 4
	last := fmt.Sprint(lists.Last(epochs))
	switch n := len(epochs); {
	case n == 1:
		return "epoch " + last
	case n > shown:
		return fmt.Sprintf("some of the epochs %d to %s", epochs[0], last)
	default:
		return "epoch " + words.Join(epochs[:n-1], ", ") + " or " + last
	}
}

// epochsOf returns all epochs in which some losses can have been written.
func epochsOf(losses []model.Loss) (epochs []int32) {
	for l := range lists.Pointers(losses) {
		possible, _ := l.WrittenIn()
		epochs = append(epochs, possible...)
	}
	return lists.Distinct(epochs)
}

const noCopy = "no copy among these inputs"

// copyLines names the directories and files that have the records of a loss.
func copyLines(l *model.Loss) (out Lines) {
	for i, c := range l.Copies {
		holder := words.If(c.Broker.IsRemoteTier(), "the remote tier: segment ", ReplicaName(c.Broker.Name, c.State)+": ")
		out.Add(onFirst(i, "still on"), words.When(c.File != c.Broker.Name, holder)+c.File)
	}
	if len(l.Copies) == 0 {
		out.At(LevelWarning.When(len(l.AskFor) > 0), "still on", noCopy+otherDisks(l.AskFor))
	}
	return out
}

// otherDisks continues a sentence with the brokers that are not among the inputs, and may have lost records.
func otherDisks(brokers []int32) string {
	if len(brokers) == 0 {
		return ""
	}
	return ". The disk of " + brokerIDs(brokers) + " may have these records"
}

func cited(e commitment.Evidence) string { return e.Claim + "; see " + e.Source }

// acknowledgement says whether a producer got an acknowledgement for lost records, or returns "" if that is not known.
func acknowledgement(l *model.Loss) string {
	switch l.Acknowledged {
	case commitment.AckedAll:
		return "yes, to an acks=all producer"
	case commitment.AckedLeader:
		return "yes, but only to an acks=1 producer, which will not send them again"
	case commitment.AckedUnstated:
		return `yes, but the file does not give the producer's acks; if that was all, add "acks":"all" to its lines`
	case commitment.AckedNo:
		return "no"
	}
	return ""
}

// proofLabel returns the label of a proof, which says whether the records were committed. It adds the
// offsets if the proof covers only part of the loss. Evidence that decides nothing is labelled only if it
// is the first in the list.
func proofLabel(l *model.Loss, e commitment.Evidence, first bool) string {
	switch {
	case e.Says == commitment.Unknown:
		return words.If(first, "unknown: ", "")
	case !coversAll(l, e):
		return string(e.Says) + ", for " + words.Offsets(e.From, e.To) + ": "
	}
	return string(e.Says) + ": "
}

// coversAll reports whether a proof applies to every offset of a loss.
func coversAll(l *model.Loss, e commitment.Evidence) bool {
	return e.From >= e.To || rangeOf(l) == lostRange{e.From, e.To}
}

func sortedEvidence(list []commitment.Evidence) []commitment.Evidence {
	order := map[commitment.Grade]int{commitment.Yes: 0, commitment.No: 1, commitment.Unknown: 2}
	return slices.SortedStableFunc(slices.Values(list), func(a, b commitment.Evidence) int { return cmp.Compare(order[a.Says], order[b.Says]) })
}

func unproved(epochs []int32) string {
	if len(epochs) == 1 {
		return fmt.Sprintf("nothing proves that the leader of epoch %d replicated them", epochs[0])
	}
	return "nothing proves that they were replicated"
}

// causeOf says why the leader's log lacks the records, and names the election.
func causeOf(l *model.Loss) string {
	if l.IsOfAllDisks() {
		return "every replica lost its disk or its directory, and a new directory begins empty"
	}
	e := l.Election
	if e == nil {
		return Causes[l.Cause]
	}
	when := words.If(e.FromSnapshot, "", words.Time(e.TimeMs)+", ")
	if l.Cause == model.CauseUnclean {
		return fmt.Sprintf("unclean election of broker %d for epoch %d, %s%s", e.Leader, e.Epoch, when, e.Numbering.Position(e.Offset))
	}
	return fmt.Sprintf("broker %d had not fetched these records when it was elected for epoch %d, %s%s", e.Leader, e.Epoch, when, e.Numbering.Position(e.Offset))
}

// shownReaders is how many groups the text names for one loss. JSON lists all of them.
const shownReaders = 5

// GroupEffect says what happens to a group that had read lost records.
func GroupEffect(g *model.GroupLoss) string {
	switch g.Meets {
	case model.MeetsReset:
		if g.Position < 0 {
			return "its committed offset is gone, so auto.offset.reset decides where it continues"
		}
		const reset = ", so it skips to the end or starts over, as auto.offset.reset decides"
		if g.Position <= g.LogEnd {
			return fmt.Sprintf("its offset %d is below the log start offset", g.Position) + reset
		}
		return fmt.Sprintf("its offset %d is beyond the log end offset %d%s. If the log grows past %[1]d first, the group skips the new records without any error", g.Position, g.LogEnd, reset)
	case model.MeetsTruncation:
		s := fmt.Sprintf("a Java client since 2.3 notices the truncation below its offset %d", g.Position)
		if g.GapFrom >= 0 {
			s += fmt.Sprintf(" and goes back to %d", g.GapFrom)
		}
		return s + ". With auto.offset.reset=none it fails with LogTruncationException"
	case model.MeetsGap:
		return fmt.Sprintf("it continues at offset %d without any error, and never reads the new records at %s", g.Position, words.Offsets(g.GapFrom, cmp.Or(g.GapTo, g.Position)))
	case model.MeetsAgain:
		return fmt.Sprintf("it is now at offset %d, so it will read the new records that replace the lost ones", g.Position)
	case model.MeetsNothing:
		return fmt.Sprintf("it has since continued in the leader's log, and is at offset %d", g.Position) + words.Prefixed("; ", g.Why)
	}
	return "the effect is not known: " + g.Why
}
