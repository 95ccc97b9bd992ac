package election

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// Leaders collects, for each partition, what would happen with each replica as leader.
type Leaders struct {
	Paths *page.Paths
	Scope *page.Scope
	// All shows every partition in full. Full shows in full only those in which the choice of leader matters.
	All, Full bool
	// Part is set if only some partitions were selected, so that the steps do not consider the others.
	Part bool
	// Out is the directory that Files are written to, "" none.
	Out string
	// Starts are the predicted starts that the steps are checked against; nil: not checked.
	Starts *model.Starts

	parts    []ledPartition
	quiet    int // partitions in which the choice of leader does not matter
	led      int // those of quiet that have a leader
	verdicts map[verdict.LeaderClass]int
	lost     map[verdict.LeaderClass]verdict.Totals // under the recommended leaders
	// reported is what kafsck loss reports. anyway is the part of it that no replica has.
	reported, anyway verdict.Totals
	undetermined     verdict.Case // partitions that a hot copy or a bundle leaves undecided
	topics           map[string]*leaderTopic
	differ           int // partitions in which regenerated epochs make a difference
	repair           int // partitions whose best leader needs them to start
	forked           int // partitions in which a follower stays different
	// repairable counts the partitions without a safe leader in which a repair restores all lost records.
	repairable int
	asked      bool
	versions   []broker.Version
	repaired   bool
	hints      []*model.ReleaseHint
	eras       int // partitions in which an older release would cut elsewhere
	outdated   int // partitions in which ZooKeeper is older than the logs
	elections  runbook.Elections
	// extend covers the partitions whose replicas are to be extended before any start.
	extend verdict.Case
	// holes describes the partitions in which a failover would lose committed records.
	holes  []string
	missed int // partitions with a replica that has missed a tombstone or a marker
}

// ledPartition is the text and the sort keys of one partition.
type ledPartition struct {
	name, plain string // as shown, and raw
	rank        int    // 0 is the worst
	yes, maybe  int64  // lost under the recommended leader
	cells       []string
	block       string
}

// verdictRank orders the verdicts, worst first.
var verdictRank = []verdict.LeaderClass{verdict.LeaderNone, verdict.LeaderUnsafe, verdict.LeaderOpen, verdict.LeaderUnproven, verdict.LeaderSafe}

// Add adds one partition. Only its text and its counts are kept.
func (t *Leaders) Add(x *model.Partition) {
	if t.verdicts == nil {
		t.verdicts, t.lost, t.topics = map[verdict.LeaderClass]int{}, map[verdict.LeaderClass]verdict.Totals{}, map[string]*leaderTopic{}
	}
	if len(x.Undetermined) > 0 {
		t.undetermined.Add(x)
	}
	var lines page.Lines
	for _, e := range x.Errors {
		lines.Row(2, "not read", e.Error())
	}
	part := ledPartition{name: page.PartitionLabel(t.Paths, x), plain: x.Name, rank: -1}
	l := x.Leadership
	switch {
	case l == nil && x.Ruling.Removed:
		lines.Row(2, "deleted", narrate.TopicDeleted)
		part.rank = len(verdictRank)
	case l != nil:
		choice := verdict.ChooseLeader(x)
		t.sum(x, choice, &part)
		if len(lines) > 0 || t.All || !unremarkable(l, choice) {
			lines.Add(t.block(x)...)
			part.cells = leaderRowOf(x, choice)
			t.addToTopic(x, choice)
		}
	}
	if len(lines) == 0 {
		if t.quiet++; l != nil && l.Best > 0 && l.Recommended().Leads {
			t.led++
		}
		return
	}
	part.block = part.name + "\n" + strings.Join(lines, "\n")
	t.parts = append(t.parts, part)
}

// sum adds a partition to the totals and to the election plan.
func (t *Leaders) sum(x *model.Partition, choice verdict.LeaderChoice, part *ledPartition) {
	l := x.Leadership
	t.repaired, t.asked = l.Repaired, true
	t.versions = lists.AppendNew(t.versions, l.Version)
	hint := l.Hint
	if hint != nil && !slices.ContainsFunc(t.hints, func(h *model.ReleaseHint) bool {
		return h.Why == hint.Why && slices.Equal(h.Brokers, hint.Brokers)
	}) {
		t.hints = append(t.hints, hint)
	}
	if l.Extend {
		t.extend.Add(x)
	}
	if choice.Holes {
		t.holes = append(t.holes, part.name+": "+visible.Escape(narrate.Holes(x)))
	}
	if choice.Missed {
		t.missed++
	}
	v := choice.Class
	lost := t.lost[v]
	lost.Add(choice.Lost)
	t.lost[v] = lost
	t.reported.Add(verdict.Total(x.Topic, x.LostSoFar()))
	t.anyway.Add(verdict.Total(x.Topic, verdict.LostAnyway(x)))
	t.verdicts[v]++
	part.rank = slices.Index(verdictRank, v)
	best := l.Recommended()
	if choice.EpochsMatter {
		t.differ++
	}
	if l.EraMatters {
		t.eras++
	}
	if l.ZooKeeperOlder {
		t.outdated++
	}
	if best != nil {
		part.yes, part.maybe = choice.Lost.Committed.Records, choice.Lost.Unproven.Records
		if choice.Forked {
			t.forked++
		}
		if v == verdict.LeaderUnsafe && len(best.CutShort) == 0 && best.BrokenCount == 0 && model.Mended(best.Losses) {
			t.repairable++
		}
		if best.RepairFirst {
			t.repair++
		}
	}
	t.addElection(x, !unremarkable(l, choice))
}

// unremarkable reports whether the choice of leader does not matter: the current leader, or else every replica,
// loses nothing, and no follower truncates or stays different.
func unremarkable(l *model.Leadership, choice verdict.LeaderChoice) bool {
	best := l.Recommended()
	if best == nil || !l.Safe() || choice.EpochsMatter || l.EraMatters || choice.Holes || choice.Missed {
		return false
	}
	if best.Leads {
		return harmless(best)
	}
	for i := range l.Candidates {
		if !harmless(&l.Candidates[i]) {
			return false
		}
	}
	return true
}

func harmless(c *model.Candidacy) bool {
	if c.CannotLead != "" || !c.Harmless() {
		return false
	}
	return !slices.ContainsFunc(c.Followers, func(f model.FollowerFate) bool {
		return f.ThrownAway > 0 || len(f.Kept) > 0 || f.Stuck || f.Rebuild || f.Offline != ""
	})
}

// Print writes the headlines, a table of the partitions, the steps, and the details of each partition, worst
// first.
func (t *Leaders) Print(w io.Writer) error {
	out := page.MixedHeadline(t.Paths)
	out = slices.Concat(out, t.verdict(), page.SaveKnownLines(&t.Scope.Known))
	slices.SortStableFunc(t.parts, func(a, b ledPartition) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.yes, a.yes), cmp.Compare(b.maybe, a.maybe))
	})
	detailed := page.Paragraphs(append(page.UnreadHeadline(t.Scope, "prediction"), out...), t.table())
	for _, p := range t.parts {
		detailed = append(detailed, "", p.block)
	}
	detailed = page.Paragraphs(detailed, t.foot(), t.next())
	// Without any step to take, the details of several partitions are not worth two screens.
	needless := len(t.parts) > 1 && !t.HasSteps() && !page.ShowsDetail(t.Paths) && page.LineCount(detailed) > 2*page.ScreenLines
	if !t.All && !t.Full && (needless || page.ShouldFold(t.Paths, len(t.parts), detailed)) {
		detailed = t.summary(out)
	}
	return page.Write(w, detailed)
}

// verdict is the answer in at most a few lines, worst first.
func (t *Leaders) verdict() (out page.Lines) {
	say := out.Wrapf
	partitions := words.Partitions[int]
	scope := t.Scope
	if t.verdicts[verdict.LeaderSafe] == len(t.parts) {
		out = page.ElectionWarning(scope)
	}
	if t.outdated > 0 {
		say("OUTDATED ", "in %s, %s", partitions(t.outdated), narrate.ZooKeeperOlder)
	}
	if t.eras > 0 {
		t.release(say)
	}
	if n := t.extend.AtRisk.Partitions; n > 0 {
		say("EXTEND FIRST ", "in %s, %s. At risk: %s.", partitions(n), narrate.ShortestMayLead, t.extend.AtRisk.Phrase())
	}
	if t.reported.Partitions > 0 {
		say("LOST SO FAR ", "%s", t.lostNowPhrase())
	}
	for _, class := range verdictRank {
		// The safe ones come last. Where there is a choice, it says what the best leaders lose.
		if n := t.verdicts[class]; n > 0 && class != verdict.LeaderSafe && (class != verdict.LeaderUnsafe || t.choice() == nil) {
			say(fmt.Sprintf("%-6s ", class.Word()), "in %s, %s", partitions(n), narrate.LeaderOutcome(class, t.lost[class]))
		}
	}
	if n := len(t.holes); n > 0 {
		say("FAILOVER ", "in %s, an in-sync follower lacks committed records. %s%s", partitions(n), words.When(n > 1, "For example "), t.holes[0])
	}
	if t.missed > 0 {
		say("MISSED ", "in %s, %s", partitions(t.missed), narrate.MissedReplica)
	}
	if t.repairable > 0 {
		say("REPAIRABLE ", "in %s, the best leader's log is only damaged. kafsck repair plan restores its records from other replicas", partitions(t.repairable))
	}
	doubt := page.TornHeadline(&t.undetermined)
	out.Add(doubt...)
	if n := t.verdicts[verdict.LeaderSafe]; n > 0 {
		say(fmt.Sprintf("%-6s ", words.If(t.outdated > 0 || len(doubt) > 0, scope.Quick.Word("OK?"), page.OkWord(scope))), "in %s, %s", partitions(n), narrate.LeaderOutcome(verdict.LeaderSafe, verdict.Totals{}))
		out.Add(page.LaterElectionLines(scope)...)
	}
	out.Add(page.HotCopyLines(scope, "The copies end at different times, so in-sync replicas are treated as equal to their leader.")...)
	if !t.asked {
		say("NOTHING ", "to predict: no replica could be checked")
	}
	if t.repair > 0 {
		say("REPAIR FIRST ", "in %s, %s", partitions(t.repair), narrate.RepairFirst)
	}
	if t.forked > 0 {
		say("DIVERGED ", "in %s, %s", partitions(t.forked), narrate.Forked)
	}
	if t.differ > 0 {
		say("EPOCHS ", "in %s, %s", partitions(t.differ), narrate.EpochsMatter)
	}
	if t.eras == 0 {
		t.release(say)
	}
	return out
}

// release warns if the directories may be of another Kafka release than the assumed one.
func (t *Leaders) release(say func(word, format string, args ...any)) {
	for _, h := range t.hints {
		if len(h.Brokers) == 0 {
			continue
		}
		also := ""
		if t.eras > 0 {
			also = " In " + words.Partitions(t.eras) + " the Kafka release decides where followers truncate, so the prediction may be wrong."
		}
		say("RELEASE? ", "%s%s", page.ReleaseProse(h), also)
	}
}

// lostNowPhrase relates the prediction to the total of kafsck loss.
func (t *Leaders) lostNowPhrase() string {
	s := t.reported.Phrase() + " in " + words.Partitions(t.reported.Partitions) + "."
	switch w := t.Scope.Wait(); {
	case t.anyway.Partitions > 0 && len(w.Disks) > 0:
		s += " The records that these inputs lack may still be on " + page.Brokers(w.Disks) + "."
	case t.anyway.Lost() == t.reported.Lost():
		s += " No replica holds them, so no election brings them back."
	case t.anyway.Partitions > 0:
		s += " No election brings back those that no replica has: " + t.anyway.Phrase() + "."
	}
	return s
}

// table is one row for each partition with something to say, worst first.
func (t *Leaders) table() []string {
	tab := page.Table{Header: []string{"PARTITION", "LEADS NOW", "BEST", ">LOST NOW", ">LOST AT BEST", ">MAYBE", "ELECTION"}}
	for _, p := range t.parts {
		if len(p.cells) > 0 {
			tab.Add(append([]string{page.ShortName(p.name)}, p.cells...)...)
		}
	}
	if len(tab.Rows) < 2 {
		return nil
	}
	return tab.Lines("")
}

// leaderRowOf returns the cells of a partition's row, without its name.
func leaderRowOf(x *model.Partition, choice verdict.LeaderChoice) []string {
	l := x.Leadership
	now := "nobody"
	switch {
	case l.Leader >= 0:
		now = fmt.Sprint(l.Leader)
	case !l.Known && x.Ruling.Leader != nil:
		now = visible.Escape(x.Ruling.Leader.Name) + "?"
	case !l.Known:
		now = "?"
	}
	best := l.Recommended()
	if best == nil {
		return []string{now, "-", "-", "-", "-", "-"}
	}
	if verdict.LossUnknown(l) {
		return []string{now, "?", "?", "?", "?", electNobody}
	}
	who := visible.Escape(best.Copy.Broker.Name)
	if l.Best > 1 {
		who = "any"
		if l.Best < len(l.Candidates) {
			var names words.Phrases
			for _, c := range l.Candidates[:l.Best] {
				names.Add(visible.Escape(c.Copy.Broker.Name))
			}
			who = strings.Join(names, " or ")
		}
	}
	return []string{now, page.ShortName(who), lostNow(x), page.TableCell(choice.Lost.Committed), page.TableCell(choice.Lost.Unproven), electionWord(l)}
}

// lostNow returns what is lost if the operator does nothing: under the current leader, or under the worst one that
// the controller may elect by itself.
func lostNow(x *model.Partition) string {
	l := x.Leadership
	most, many := int64(-1), 0
	for c := range lists.Pointers(l.Candidates) {
		if c.CanLead() && (c.Leads || l.Known && l.Leader < 0 && (c.Eligible || l.Unclean.Enabled || l.Unclean.Unknown)) {
			most = max(most, page.TableCount(verdict.LostUnder(x, c).Committed))
			many++
		}
	}
	switch {
	case most < 0:
		return "-"
	case many > 1 && most > 0:
		return "up to " + words.Comma(most)
	}
	return words.Comma(most)
}

// electNobody stands for the best leader or the election while a missing disk leaves the loss unknown.
const electNobody = "do not elect yet"

var electionWords = map[model.ElectionKind]string{"": "not yet", model.NoElection: "none needed", model.Automatic: "automatic", model.Preferred: "preferred", model.Unclean: "unclean"}

func electionWord(l *model.Leadership) string {
	if l.Extend {
		return "extend first"
	}
	if !l.Known && l.Election() == model.Unclean {
		return "depends on the ISR"
	}
	return electionWords[l.Election()]
}

// foot says what was left out, and for which release the prediction holds.
func (t *Leaders) foot() (out page.Lines) {
	scope := t.Scope
	if t.quiet > 0 && t.outdated == 0 {
		other := words.When(len(t.parts) > 0, "other ")
		if len(t.parts) > 0 || t.led < t.quiet || len(scope.Wait().MayBeDown) > 0 {
			out.Wrapf("", "%s %s%s %s%s (--all shows them).", words.Comma(t.quiet), other, words.Plural(t.quiet, "partition needs", "partitions need"),
				words.If(t.led == t.quiet, "no election", "no particular leader"), words.When(len(scope.Wait().MayBeDown) > 0, ", but only if the brokers are running"))
		}
	}
	if t.asked {
		files := words.When(t.repaired, " and regenerated epoch files (--with-repair epochs)")
		why := ""
		for _, h := range t.hints {
			if len(h.Brokers) == 0 {
				why = " (" + h.Why + "; use --kafka for another release)"
			}
		}
		out.Wrapf("", "Assumes Kafka %s%s%s.", words.Join(t.versions, " and "), why, files)
	}
	out.Add(page.LimitLines(scope)...)
	return append(out, page.CheckedLine(scope))
}

// next returns the choice between the current and the best leaders, if there is one, and the steps.
func (t *Leaders) next() []string {
	out := t.choice()
	if t.Out != "" && !t.elections.Needed() {
		out = append(out, "No election is advised, so nothing was written.")
	}
	return t.Steps().After(out, page.ShowsAll(t.Paths) || t.Out != "")
}
