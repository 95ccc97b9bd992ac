package narrate

import (
	"fmt"
	"strings"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/verdict"
)

func keptProse(kept []model.KeptRange) string {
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

// keptNames describes each way in which a follower can stay different from its leader.
var keptNames = map[diff.Kind]string{
	diff.EpochFork: "different records", diff.ContentFork: "different records", diff.SameEpochConflict: "different records of the same epoch",
	diff.Damaged: "a difference caused by damage", diff.MissingRange: "a difference caused by missing records",
}

// Truncations returns a table cell that says where the followers truncate, grouped by outcome.
func Truncations(c *model.Candidacy) string {
	var outcomes lists.Groups[string, string]
	for _, f := range c.Followers {
		outcomes.Add(truncationCell(&f), f.Copy.Broker.Name)
	}
	var cells []string
	for outcome, who := range outcomes.All {
		cells = append(cells, strings.Join(who, ", ")+": "+outcome)
	}
	return strings.Join(cells, "; ")
}

func truncationCell(f *model.FollowerFate) string {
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
func CandidateStatus(c *model.Candidacy) (status []string) {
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
func Candidate(x *model.Partition, c *model.Candidacy, command func(verb string, extra ...string) string) (out Lines) {
	switch {
	case c.RepairFirst:
		out.At(LevelDamage, "cannot lead", c.CannotLead+". Its log directory would go offline. The rows below assume that leader-epoch-checkpoint has been regenerated")
	case c.CannotLead != "":
		out.At(LevelDamage, "cannot lead", c.CannotLead+words.If(c.Unassigned, "", ". Its log directory would go offline"))
		return out
	}
	if c.CutByStart.From < c.CutByStart.To {
		out.At(LevelWarning, "its start", fmt.Sprintf("truncates %s of its own log; see %s", words.Offsets(c.CutByStart.From, c.CutByStart.To), command("predict", "start")))
	}
	totals := verdict.Total(x.Topic, c.Losses)
	for _, grade := range []commitment.Grade{commitment.Yes, commitment.Unknown, commitment.No} {
		if s := RangesOf(c.Losses, grade); s.Losses > 0 {
			losses := lists.Without(c.Losses, func(l model.Loss) bool { return l.Committed != grade })
			out.At(GradeLevel(grade), gradeLabels[grade], totals.OfGrade(grade).Phrase(gradeWords[grade])+": "+s.Where()+", "+HeldBy(losses)+gradeTails[grade])
		}
	}
	for _, s := range c.CutShort {
		out.At(LevelLoss, "log too short", fmt.Sprintf("broker %s's log ends at %d, below its high watermark %d%s. This leader lacks the committed %s", s.Broker.Name, s.LogEnd, s.HighWatermark,
			words.Prefixed(", ", s.File), words.Offsets(s.LogEnd, s.HighWatermark)))
	}
	for i := range c.Losses {
		out.Add("save first", onlyInDeletedFiles(&c.Losses[i]))
	}
	if c.LostAll() == 0 && c.Lost[commitment.No] == 0 && len(c.CutShort) == 0 {
		if x.Leadership != nil && verdict.LossUnknown(x.Leadership) {
			out.At(LevelWarning, "lost", "unknown: a replica that is not among the inputs may have more records")
		} else {
			out.At(LevelOK, "lost", "nothing that is in these inputs")
		}
	}
	if c.CopiedLater > 0 {
		counted := "They are counted as lost here"
		if c.Leads {
			counted = "They are not counted as lost"
		}
		out.Add("copy times", "this disk was copied before the others, so the broker may since have fetched the "+words.Count(c.CopiedLater, "offset", "offsets")+" that its copy lacks. "+counted)
	}
	for k := range c.Followers {
		f := &c.Followers[k]
		harmful := f.BelowHighWatermark || f.Stuck || len(f.Kept) > 0 || f.Offline != ""
		out.At(LevelWarning.When(harmful), "broker "+f.Copy.Broker.Name, followerProse(f))
	}
	if c.BrokenCount > 0 {
		b := &c.Broken[0]
		out.At(LevelWarning, "transactions", fmt.Sprintf("%s open in its log, although %s marker is on broker %s. Consumers with read_committed stop at offset %d until you abort the transaction of producer %d; see kafsck txns",
			words.Count(c.BrokenCount, "transaction stays", "transactions stay"), "the "+markerWords[b.State], b.HeldBy.Name, b.First, b.ProducerID))
	}
	if len(c.Groups) > 0 {
		out.Add("groups", groupsProse(c))
	}
	return out
}

// IfLeads returns the heading for the details of a candidate.
func IfLeads(l *model.Leadership, c *model.Candidacy) string {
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
func onlyInDeletedFiles(l *model.Loss) string {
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
	return "the lost records are only in " + words.Few(files, 4) + ", which a start deletes. kafsck export --lost saves them"
}

var (
	markerWords = map[transactions.State]string{transactions.Committed: "COMMIT", transactions.Aborted: "ABORT"}
	gradeLabels = map[commitment.Grade]string{commitment.Yes: "lost", commitment.Unknown: "maybe lost", commitment.No: "not lost"}
	gradeWords  = map[commitment.Grade]string{commitment.Yes: "committed ", commitment.Unknown: "", commitment.No: ""}
	gradeTails  = map[commitment.Grade]string{commitment.Unknown: "; nothing proves that they were committed", commitment.No: "; they were never committed, but acks=1 producers may have had an acknowledgement"}
)

// followerProse says what a follower does under the new leader.
func followerProse(f *model.FollowerFate) string {
	if f.Offline != "" {
		return "does not start: " + f.Offline
	}
	var s string
	switch {
	case f.Stuck:
		s = fmt.Sprintf("is stuck: the leader's log lacks its offset %d or its newest epoch, so it retries forever (OFFSET_OUT_OF_RANGE)", f.To)
	case f.Rebuild:
		s = words.If(f.State.LogEnd < f.To, fmt.Sprintf("ends at %d,", f.State.LogEnd), "diverges")
		s += fmt.Sprintf(" below the leader's log start offset %d, so it discards its entire log", f.To)
		s += discardedProse(f) + fmt.Sprintf(" and restarts at %d", f.To)
		if f.Base >= 0 {
			s += fmt.Sprintf(". That offset is inside a batch, so its first segment begins at %d", f.Base)
		}
	case f.To < f.State.LogEnd:
		s = fmt.Sprintf("truncates from %d to %d", f.State.LogEnd, f.To)
		if f.BelowHighWatermark {
			s += fmt.Sprintf(", below its high watermark %d", f.State.HighWatermark)
		}
		s += decidedBy(f) + discardedProse(f)
		if f.Base >= 0 {
			s += fmt.Sprintf(". Offset %d is inside a batch, so that batch is dropped too, from offset %d", f.To, f.Base)
		}
	default:
		s = "truncates nothing"
	}
	if len(f.Kept) > 0 {
		s += ". It keeps " + keptProse(f.Kept) + ", and Kafka never corrects that"
	}
	if f.Stuck {
		return s
	}
	if f.FetchBytes > 0 {
		return s + "; fetches " + words.ExactBytes(f.FetchBytes)
	}
	return s + "; has nothing to fetch"
}

// decidedBy says what determines the truncation offset, if it is not the leader epoch.
func decidedBy(f *model.FollowerFate) string {
	switch f.How {
	case broker.CutByHighWatermark:
		return " (by its high watermark, because it has no leader epochs)"
	case broker.CutByLeaderEnd:
		return " (to the leader's log end offset)"
	}
	return ""
}

func discardedProse(f *model.FollowerFate) string {
	if f.ThrownAway == 0 && f.ThrownAwayBytes == 0 {
		return ""
	}
	estimated := f.Copy.Readable() && f.Copy.Log.Lacks(f.To, f.State.LogEnd, bundle.Batches) != nil
	s := ", dropping " + words.When(estimated, "about ") + words.Records(f.ThrownAway) + " (" + words.ExactBytes(f.ThrownAwayBytes) + ")"
	switch {
	case f.Again == 0:
	case f.Again == f.ThrownAway:
		s += ", all of which the leader has as well"
	default:
		s += ", " + words.Comma(f.Again) + " of which the leader has as well"
	}
	return s
}

func groupsProse(c *model.Candidacy) string {
	var beyond, inside, maybe []string
	for _, g := range c.Groups {
		word := fmt.Sprintf("%s (at offset %d)", g.Group, g.Position)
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
		out = append(out, fmt.Sprintf("%[2]s would be beyond the new log end offset %[1]d, so auto.offset.reset decides where to resume", c.State.LogEnd, words.Few(beyond, 4)))
	}
	if len(inside) > 0 {
		out = append(out, words.Few(inside, 4)+" had read records that this leader lacks")
	}
	if len(maybe) > 0 {
		out = append(out, words.Few(maybe, 4)+" may have read records that this leader lacks")
	}
	return strings.Join(out, "; ")
}
