package narrate

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/replica"
)

func keptProse(kept []incident.KeptRange) string {
	var parts []string
	for i, k := range kept {
		if i == 3 {
			parts = append(parts, fmt.Sprintf("%d more ranges", len(kept)-i))
			break
		}
		parts = append(parts, keptNames[k.Kind]+" at "+words.Offsets(k.From, k.To))
	}
	return words.List(parts)
}

// keptNames says what a follower has where it stays different from its leader.
var keptNames = map[diff.Kind]string{
	diff.EpochFork: "other records", diff.ContentFork: "other records", diff.SameEpochConflict: "other records in the same epoch",
	diff.Damaged: "damaged bytes on one side", diff.MissingRange: "a hole on one side",
}

// Truncations returns a cell that says where the followers truncate, grouped by outcome.
func Truncations(c *incident.Candidacy) string {
	var outcomes []string
	who := map[string][]string{}
	for k := range c.Followers {
		outcome := truncationCell(&c.Followers[k])
		if who[outcome] == nil {
			outcomes = append(outcomes, outcome)
		}
		who[outcome] = append(who[outcome], c.Followers[k].Copy.Broker.Name)
	}
	var cells []string
	for _, outcome := range outcomes {
		cells = append(cells, strings.Join(who[outcome], ", ")+": "+outcome)
	}
	return strings.Join(cells, "; ")
}

func truncationCell(f *incident.FollowerFate) string {
	switch {
	case f.Offline != "":
		return "offline"
	case f.Stuck:
		return "stuck"
	case f.Rebuild:
		return "all"
	case f.To < f.State.LogEnd:
		return fmt.Sprintf("to %d", f.To)
	}
	return "nothing"
}

// CandidateStatus lists what applies to a candidate, most important first.
func CandidateStatus(c *incident.Candidacy) (status []string) {
	if c.Leads || c.Eligible {
		status = append(status, words.If(c.Leads, "leads", "eligible"))
	}
	if c.RepairFirst {
		status = append(status, "repair first")
	}
	return status
}

// Candidate says what is lost and what each follower does if c leads. command returns the command
// line of another verb on the same inputs.
func Candidate(x *incident.Partition, c *incident.Candidacy, command func(verb string, extra ...string) string) (out Lines) {
	switch {
	case c.RepairFirst:
		out.At(LevelDamage, "cannot yet", c.CannotLead+"; the log directory goes offline. The rest assumes a regenerated leader-epoch-checkpoint")
	case c.CannotLead != "":
		out.At(LevelDamage, "cannot", c.CannotLead+"; the log directory goes offline")
		return out
	}
	if c.CutByStart.From < c.CutByStart.To {
		out.At(LevelWarning, "its start", fmt.Sprintf("cuts %s off its own log; see %s", words.Offsets(c.CutByStart.From, c.CutByStart.To), command("predict", "start")))
	}
	totals := verdict.Total(x.Topic, c.Losses)
	for _, grade := range []commitment.Grade{commitment.Yes, commitment.Unknown, commitment.No} {
		if s := RangesOf(c.Losses, grade); s.Losses > 0 {
			losses := slices.DeleteFunc(slices.Clone(c.Losses), func(l incident.Loss) bool { return l.Committed != grade })
			out.At(GradeLevel(grade), gradeLabels[grade], totals.OfGrade(grade).Phrase(gradeWords[grade])+": "+s.Where()+", "+HeldBy(losses)+gradeTails[grade])
		}
	}
	for _, s := range c.CutShort {
		out.At(LevelLoss, "cut short", fmt.Sprintf("broker %s's log ends at %d, below its high watermark %d%s: %s were committed there, and this leader does not have them", s.Broker.Name, s.LogEnd, s.HighWatermark,
			words.Prefixed(", ", s.File), words.Offsets(s.LogEnd, s.HighWatermark)))
	}
	for i := range c.Losses {
		out.Add("saved", onlyInDeletedFiles(&c.Losses[i]))
	}
	if c.LostAll() == 0 && c.Lost[commitment.No] == 0 && len(c.CutShort) == 0 {
		if x.Leadership != nil && verdict.LossUnknown(x.Leadership) {
			out.At(LevelWarning, "lost", "not known: every record that only an absent replica holds")
		} else {
			out.At(LevelOK, "lost", "nothing that any copy here holds")
		}
	}
	if c.CopiedLater > 0 {
		counted := "all of these are counted as lost"
		if c.Leads {
			counted = "they are not counted as lost"
		}
		out.Add("copy times", "its disk was copied before others: "+words.Count(c.CopiedLater, "offset", "offsets")+" above its end may have reached it since, if it ran; "+counted)
	}
	for k := range c.Followers {
		f := &c.Followers[k]
		harmful := f.BelowHighWatermark || f.Stuck || len(f.Kept) > 0 || f.Offline != ""
		out.At(LevelWarning.When(harmful), "broker "+f.Copy.Broker.Name, followerProse(f))
	}
	if c.BrokenCount > 0 {
		b := &c.Broken[0]
		out.At(LevelWarning, "transactions", fmt.Sprintf("%s open in its log although %s marker is on broker %s: read_committed consumers stop at offset %d (producer id %d) until it is aborted by hand; see kafsck txns",
			words.Count(c.BrokenCount, "stays", "stay"), "the "+markerWords[b.State], b.HeldBy.Name, b.First, b.ProducerID))
	}
	if len(c.Groups) > 0 {
		out.Add("groups", groupsProse(c))
	}
	return out
}

// IfLeads heads the details of a candidate.
func IfLeads(l *incident.Leadership, c *incident.Candidacy) string {
	name := c.Copy.Broker.Name
	switch {
	case c.Leads && l.Known:
		return fmt.Sprintf("if broker %s remains leader, in epoch %d", name, c.Epoch)
	case c.Leads:
		return fmt.Sprintf("if broker %s remains leader", name)
	case l.Epoch < 0:
		return fmt.Sprintf("if broker %s leads (these logs have no leader epochs)", name)
	case !l.Known:
		return fmt.Sprintf("if broker %s leads, in an epoch after %d", name, l.Epoch)
	}
	return fmt.Sprintf("if broker %s leads, in epoch %d", name, c.Epoch)
}

// onlyInDeletedFiles warns of lost records that survive only in .deleted files.
func onlyInDeletedFiles(l *incident.Loss) string {
	if !l.Counts() || len(l.Copies) == 0 {
		return ""
	}
	var files []string
	for _, c := range l.Copies {
		if c.State != replica.Deleted {
			return ""
		}
		files = append(files, c.File+" of broker "+c.Broker.Name)
	}
	return "only in " + words.Few(files, 4) + ", which a start deletes: copy it first. To restore it, stop the broker and rename it to .log, unless another segment has its offsets"
}

var (
	markerWords = map[replica.TransactionState]string{replica.TransactionCommitted: "COMMIT", replica.TransactionAborted: "ABORT"}
	gradeLabels = map[commitment.Grade]string{commitment.Yes: "lost", commitment.Unknown: "maybe lost", commitment.No: "not lost"}
	gradeWords  = map[commitment.Grade]string{commitment.Yes: "committed ", commitment.Unknown: "", commitment.No: ""}
	gradeTails  = map[commitment.Grade]string{commitment.Unknown: "; nothing proves that they were committed", commitment.No: "; never committed, acks=1 producers may have been told ok"}
)

// followerProse says what a follower does under the new leader.
func followerProse(f *incident.FollowerFate) string {
	if f.Offline != "" {
		return "does not start: " + f.Offline
	}
	var s string
	switch {
	case f.Stuck:
		s = fmt.Sprintf("is stuck: its offset %d or its newest epoch is not in the leader's log, and it retries forever (OFFSET_OUT_OF_RANGE)", f.To)
	case f.Rebuild:
		s = words.If(f.State.LogEnd < f.To, fmt.Sprintf("ends at %d,", f.State.LogEnd), "diverges")
		s += fmt.Sprintf(" below the leader's log start %d: it discards its whole log", f.To)
		s += discardedProse(f) + fmt.Sprintf(" and restarts at %d", f.To)
		if f.Base >= 0 {
			s += fmt.Sprintf("; that lies inside the leader's batch that begins at %d, so that its first segment begins there, below its log start", f.Base)
		}
	case f.To < f.State.LogEnd:
		s = fmt.Sprintf("truncates from %d to %d", f.State.LogEnd, f.To)
		if f.BelowHighWatermark {
			s += fmt.Sprintf(", below its high watermark %d", f.State.HighWatermark)
		}
		s += decidedBy(f) + discardedProse(f)
		if f.Base >= 0 {
			s += fmt.Sprintf("; offset %d lies inside its batch that begins at %d, which is dropped whole", f.To, f.Base)
		}
	default:
		s = "truncates nothing"
	}
	if len(f.Kept) > 0 {
		s += "; it keeps " + keptProse(f.Kept) + ", unlike its leader, and nothing ever corrects that"
	}
	if f.Stuck {
		return s
	}
	if f.FetchBytes > 0 {
		return s + "; fetches " + words.Count(f.FetchBytes, "byte", "bytes")
	}
	return s + "; has nothing to fetch"
}

// decidedBy names what decided about the cut where it is not the leader epoch.
func decidedBy(f *incident.FollowerFate) string {
	switch f.How {
	case broker.CutByHighWatermark:
		return " (it has no leader epochs to compare: its high watermark decides)"
	case broker.CutByLeaderEnd:
		return " (out of range: the leader's log end decides)"
	}
	return ""
}

func discardedProse(f *incident.FollowerFate) string {
	if f.ThrownAway == 0 && f.ThrownAwayBytes == 0 {
		return ""
	}
	s := ": " + words.Count(f.ThrownAway, "record", "records") + " (" + words.Count(f.ThrownAwayBytes, "byte", "bytes") + ") thrown away"
	switch {
	case f.Again == 0:
	case f.Again == f.ThrownAway:
		s += ", all of which the leader has as well"
	default:
		s += ", " + words.Comma(f.Again) + " of them are in the leader's log as well"
	}
	return s
}

func groupsProse(c *incident.Candidacy) string {
	var beyond, inside, maybe []string
	for i := range c.Groups {
		g := &c.Groups[i]
		word := fmt.Sprintf("%s at %d", g.Group, g.Position)
		switch {
		case g.Beyond:
			beyond = append(beyond, word)
		case g.Guess:
			maybe = append(maybe, word)
		default:
			inside = append(inside, word)
		}
	}
	var out []string
	if len(beyond) > 0 {
		out = append(out, fmt.Sprintf("beyond the new end %d: %s: out of range, auto.offset.reset decides where they resume", c.State.LogEnd, words.Few(beyond, 4)))
	}
	if len(inside) > 0 {
		out = append(out, "have read records that this leader does not have: "+words.Few(inside, 4))
	}
	if len(maybe) > 0 {
		out = append(out, "may have read records that this leader does not have (in which epoch is not known): "+words.Few(maybe, 4))
	}
	return strings.Join(out, "; ")
}
