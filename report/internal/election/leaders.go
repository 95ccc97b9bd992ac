package election

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// Leaders gathers what would happen with each replica as leader, partition by partition.
type Leaders struct {
	Paths *page.Paths
	Scope *page.Scope
	// All also shows partitions whose leader is as good as any and whose followers lose
	// nothing, and all of them in full; Full those with something to say.
	All, Full bool
	// Part: not all partitions were asked about, so that the order is that of a part.
	Part bool
	// Out is the directory that Files are written to, "" none.
	Out string
	// Starts are the predicted starts that the steps are checked against; nil: not checked.
	Starts *incident.Starts

	parts    []ledPartition
	quiet    int // partitions of which nothing is to be said
	led      int // those of quiet that have a leader
	verdicts map[verdict.LeaderClass]int
	lost     map[verdict.LeaderClass]verdict.Totals // under the recommended leaders
	// reported is what kafsck loss reports, anyway the part of it that no replica holds.
	reported, anyway verdict.Totals
	undetermined     verdict.Case // partitions that a hot copy or a bundle leaves undecided
	topics           map[string]*leaderTopic
	differ           int // partitions in which regenerated epochs make a difference
	repair           int // partitions whose best leader needs them to start
	forked           int // partitions in which a follower stays different
	// mendable are partitions without a safe leader of which a repair brings back all that is lost;
	// unforked those of forked in which it makes the replicas equal.
	mendable, unforked int
	asked              bool
	versions           []broker.Version
	repaired           bool
	hints              []*incident.ReleaseHint
	eras               int // partitions in which an older release would cut elsewhere
	plans              incident.Plans
	prefer             []page.PreferredElection
	unknown            unknownElections
	beforeSteps        verdict.Wait
	// extend covers the partitions whose replicas are to be extended before any start.
	extend verdict.Case
	// holes describes the partitions in which a failover would lose committed records.
	holes []string
	// elected has the leader that the steps elect for each partition, where that drops records.
	elected map[*incident.Cluster]*givenUp
	save    []incident.BrokerRef // who alone holds what the elections give up
}

// ledPartition is what is kept of a partition.
type ledPartition struct {
	name, plain string // as shown, and raw
	rank        int    // 0 is the worst
	yes, maybe  int64  // lost under the recommended leader
	cells       []string
	block       string
}

// verdictRank orders the verdicts, worst first.
var verdictRank = []verdict.LeaderClass{verdict.LeaderNone, verdict.LeaderUnsafe, verdict.LeaderOpen, verdict.LeaderUnproven, verdict.LeaderSafe}

// Add takes in one partition. Little of it is kept but text.
func (t *Leaders) Add(x *incident.Partition) {
	if t.verdicts == nil {
		t.verdicts, t.lost, t.topics = map[verdict.LeaderClass]int{}, map[verdict.LeaderClass]verdict.Totals{}, map[string]*leaderTopic{}
	}
	if len(x.Undetermined) > 0 {
		t.undetermined.Add(x)
	}
	t.beforeSteps.Add(verdict.WaitBeforeSteps(x))
	var lines []string
	for _, e := range x.Errors {
		lines = append(lines, page.LabelRow(2, "not read", visible.Escape(e.Path)+": "+visible.Escape(e.Err.Error()))...)
	}
	part := ledPartition{name: page.PartitionLabel(t.Paths, x), plain: x.Name, rank: -1}
	l := x.Leadership
	switch {
	case l == nil && x.Ruling.Removed:
		lines = append(lines, page.LabelRow(2, "deleted", narrate.TopicDeleted)...)
		part.rank = len(verdictRank)
	case l != nil:
		choice := verdict.ChooseLeader(x)
		t.sum(x, choice, &part)
		if len(lines) > 0 || t.All || !unremarkable(l, choice) {
			lines = append(lines, t.block(x)...)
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

// sum counts a partition in the verdict and hands it to the plan.
func (t *Leaders) sum(x *incident.Partition, choice verdict.LeaderChoice, part *ledPartition) {
	l := x.Leadership
	t.repaired, t.asked = l.Repaired, true
	if !slices.Contains(t.versions, l.Version) {
		t.versions = append(t.versions, l.Version)
	}
	if l.Hint != nil && !slices.ContainsFunc(t.hints, func(h *incident.ReleaseHint) bool {
		return h.Why == l.Hint.Why && slices.Equal(h.Brokers, l.Hint.Brokers)
	}) {
		t.hints = append(t.hints, l.Hint)
	}
	if l.Extend {
		t.extend.Add(x)
	}
	if choice.Holes {
		t.holes = append(t.holes, part.name+": "+visible.Escape(narrate.Holes(x)))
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
	if best != nil {
		part.yes, part.maybe = choice.Lost.Committed.Records, choice.Lost.Unproven.Records
		if choice.Forked {
			t.forked++
			if narrate.ForksRepairable(best) {
				t.unforked++
			}
		}
		if v == verdict.LeaderUnsafe && len(best.CutShort) == 0 && best.BrokenCount == 0 && incident.Mended(best.Losses) {
			t.mendable++
		}
		if best.RepairFirst {
			t.repair++
		}
		if !unremarkable(l, choice) && l.Election() != "" && l.Election() != incident.NoElection && !l.Extend {
			t.holders(best)
			t.giveUp(x, best)
		}
	}
	t.plans.Add(x)
	if l.Known && l.Election() == incident.Preferred && !l.LeaderAbsent() {
		t.prefer = append(t.prefer, page.PreferredOf(x))
	}
	if !unremarkable(l, choice) {
		t.unknown.add(x)
	}
}

// holders notes who alone holds what the election gives up.
func (t *Leaders) holders(best *incident.Candidacy) {
	for i := range best.Losses {
		if best.Losses[i].Counts() {
			for _, b := range best.Losses[i].HeldBy {
				if !slices.Contains(t.save, b) {
					t.save = append(t.save, b)
				}
			}
		}
	}
}

// unremarkable: whoever leads now does so without loss, or every replica would, and no
// follower drops, keeps or rebuilds anything.
func unremarkable(l *incident.Leadership, choice verdict.LeaderChoice) bool {
	best := l.Recommended()
	if best == nil || !l.Safe() || choice.EpochsMatter || l.EraMatters || choice.Holes {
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

func harmless(c *incident.Candidacy) bool {
	if c.CannotLead != "" || !c.Harmless() {
		return false
	}
	return !slices.ContainsFunc(c.Followers, func(f incident.FollowerFate) bool {
		return f.ThrownAway > 0 || len(f.Kept) > 0 || f.Stuck || f.Rebuild || f.Offline != ""
	})
}

// Print writes the verdict, a table over all partitions, what to do, and the partitions with
// something to say, worst first.
func (t *Leaders) Print(w io.Writer) error {
	out := page.MixedHeadline(t.Paths)
	out = slices.Concat(out, t.verdict(), page.SaveKnownLines(&t.Scope.Known))
	slices.SortStableFunc(t.parts, func(a, b ledPartition) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.yes, a.yes), cmp.Compare(b.maybe, a.maybe))
	})
	detailed := page.Paragraphs(append(page.UnreadHeadline(t.Scope, "prediction"), out...), t.table(), t.procedure(false).Out)
	for _, p := range t.parts {
		detailed = append(detailed, "", p.block)
	}
	detailed = page.Paragraphs(detailed, append(t.foot(), t.next()...))
	if !t.All && !t.Full && page.ShouldFold(t.Paths, len(t.parts), detailed) {
		detailed = t.summary(out)
	}
	return page.Write(w, detailed)
}

// verdict is the answer in at most a few lines, worst first.
func (t *Leaders) verdict() (out []string) {
	say := func(word, format string, args ...any) {
		out = append(out, page.Wrap(word, fmt.Sprintf(format, args...))...)
	}
	partitions := func(n int) string { return words.Count(n, "partition", "partitions") }
	if t.eras > 0 {
		t.release(say)
	}
	if n := t.extend.AtRisk.Partitions; n > 0 {
		say("EXTEND FIRST ", "in %s %s. At risk: %s.", partitions(n), narrate.ShortestMayLead, t.extend.AtRisk.Phrase())
	}
	for _, class := range verdictRank {
		if n := t.verdicts[class]; n > 0 && class != verdict.LeaderSafe { // that one comes last
			say(fmt.Sprintf("%-6s ", class.Word()), "in %s: %s", partitions(n), narrate.LeaderOutcome(class, t.lost[class]))
		}
	}
	if t.reported.Partitions > 0 {
		say("LOST NOW ", "%s", t.lostNowPhrase())
	}
	if n := len(t.holes); n > 0 {
		say("FAILOVER ", "in %s a follower in the ISR lacks committed records. %s%s", partitions(n), words.If(n > 1, "For example ", ""), t.holes[0])
	}
	if t.mendable > 0 {
		say("REPAIRABLE ", "in %s the best leader's log is only damaged: kafsck repair plan restores the records from other replicas, and nothing is lost", partitions(t.mendable))
	}
	out = append(out, page.TornHeadline(&t.undetermined)...)
	if n := t.verdicts[verdict.LeaderSafe]; n > 0 {
		say(fmt.Sprintf("%-6s ", page.OkWord(t.Scope)), "in %s %s", partitions(n), narrate.LeaderOutcome(verdict.LeaderSafe, verdict.Totals{}))
		out = append(out, page.LaterElectionLines(t.Scope)...)
	}
	out = append(out, page.HotCopyLines(t.Scope, "In-sync replicas count as equal to their leader, wherever their copies end.")...)
	if !t.asked {
		say("NOTHING ", "to predict: no live replica could be judged")
	}
	if t.repair > 0 {
		say("REPAIR FIRST ", "in %s %s", partitions(t.repair), narrate.RepairFirst)
	}
	if t.forked > 0 {
		say("FORKED ", "in %s %s", partitions(t.forked), narrate.Forked)
	}
	if t.differ > 0 {
		say("EPOCHS ", "in %s %s", partitions(t.differ), narrate.EpochsMatter)
	}
	if t.eras == 0 {
		t.release(say)
	}
	return out
}

// release says where the directories are of another release than the one that is assumed.
func (t *Leaders) release(say func(word, format string, args ...any)) {
	for _, h := range t.hints {
		if len(h.Brokers) == 0 {
			continue
		}
		also := ""
		if t.eras > 0 {
			also = fmt.Sprintf(" In %s it decides where followers truncate, so what follows may be wrong.", words.Count(t.eras, "partition", "partitions"))
		}
		say("RELEASE? ", "%s%s", page.ReleaseProse(h), also)
	}
}

// lostNowPhrase relates the prediction to the total of kafsck loss.
func (t *Leaders) lostNowPhrase() string {
	s := t.reported.Phrase() + ", as kafsck loss counts: with the current leaders, before any restart."
	switch w := t.wait(); {
	case t.anyway.Partitions > 0 && len(w.Disks) > 0:
		s += " What no replica here holds may still be on " + page.Brokers(w.Disks) + "."
	case t.anyway.Lost() == t.reported.Lost():
		s += " No replica holds them, so no election brings them back."
	case t.anyway.Partitions > 0:
		s += " No election brings back the part that no replica holds: " + t.anyway.Phrase() + "."
	}
	return s
}

// table is one row for each partition with something to say, worst first.
func (t *Leaders) table() []string {
	tab := page.Table{Header: []string{"PARTITION", "LEADS NOW", "BEST", ">LOST NOW", ">LOST THEN", ">MAYBE", "ELECTION"}}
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

// leaderRowOf is a partition's row but for its name.
func leaderRowOf(x *incident.Partition, choice verdict.LeaderChoice) []string {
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
			var names []string
			for i := range l.Candidates[:l.Best] {
				names = append(names, visible.Escape(l.Candidates[i].Copy.Broker.Name))
			}
			who = strings.Join(names, " or ")
		}
	}
	return []string{now, page.ShortName(who), lostNow(x), words.Comma(page.TableCount(choice.Lost.Committed)), words.Comma(page.TableCount(choice.Lost.Unproven)), electionWord(l)}
}

// lostNow is what is lost if nothing is done: under who leads, or the worst of those that
// the controller may elect by itself.
func lostNow(x *incident.Partition) string {
	l := x.Leadership
	most, many := int64(-1), 0
	for i := range l.Candidates {
		c := &l.Candidates[i]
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
const electNobody = "elect nobody yet"

var electionWords = map[incident.ElectionKind]string{"": "not yet", incident.NoElection: "none needed", incident.Automatic: "by itself", incident.Preferred: "preferred", incident.Unclean: "unclean"}

func electionWord(l *incident.Leadership) string {
	if l.Extend {
		return "extend first"
	}
	if !l.Known && l.Election() == incident.Unclean {
		return "depends on the ISR"
	}
	return electionWords[l.Election()]
}

// foot says what was left out, and for which release the prediction holds.
func (t *Leaders) foot() (out []string) {
	say := func(format string, args ...any) { out = append(out, page.Wrap("", fmt.Sprintf(format, args...))...) }
	if t.quiet > 0 {
		other := ""
		if len(t.parts) > 0 {
			other = "other "
		}
		outcome := "the leader can stay or, where there is none, any replica may lead"
		switch t.led {
		case t.quiet:
			outcome = "the leader can stay"
		case 0:
			outcome = "any replica may lead"
		}
		say("In %s %s %s, and followers drop nothing%s (--all shows them).", words.Comma(t.quiet), other+words.Plural(t.quiet, "partition", "partitions"), outcome,
			words.If(len(t.wait().MayBeDown) > 0, ", but only if the brokers are running", ""))
	}
	if t.asked {
		files := "the epoch files as they are"
		if t.repaired {
			files = "regenerated epochs (--with-repair epochs)"
		}
		var versions []string
		for _, v := range t.versions {
			versions = append(versions, v.String())
		}
		why := ""
		for _, h := range t.hints {
			if len(h.Brokers) == 0 {
				why = " (" + h.Why + "; another one with --kafka)"
			}
		}
		say("Predicted for Kafka %s%s with %s, each replica as it stands after its broker's start.", strings.Join(versions, " and "), why, files)
	}
	out = append(out, page.LimitLines(t.Scope)...)
	return append(out, page.CheckedLine(t.Scope))
}

// next is the next command.
func (t *Leaders) next() []string {
	if t.Paths.Again == nil {
		return nil
	}
	switch w := t.wait(); {
	case w.Any():
		extend := words.If(t.extend.AtRisk.Partitions > 0, page.ExtendCommand(t.Paths, t.Scope), "")
		return page.WaitSteps(w, page.Indented(extend), page.ExportCommand(t.Paths, t.reported))
	case t.extend.AtRisk.Partitions > 0:
		return page.NextSteps(page.ExportCommand(t.Paths, t.reported), page.ExtendCommand(t.Paths, t.Scope))
	case t.reported.Recoverable.Ranges > 0 && t.mendable == 0 && t.HasSteps():
		return []string{"Next: " + t.exportLost()}
	case (t.repair > 0 || t.differ > 0) && !t.repaired:
		return []string{"Next: " + t.Paths.Again("repair", "epochs", "--out", "DIR"), "      " + t.Paths.Again("predict", "leader", "--with-repair", "epochs")}
	case t.mendable+t.unforked > 0:
		return []string{"Next: " + t.Paths.Again("repair", "plan", "--out", "plan.json")}
	case len(t.holes) > 0 && t.reported.Partitions == 0:
		return page.NextSteps(t.Paths.Again("diff"))
	case t.verdicts[verdict.LeaderUnsafe]+t.verdicts[verdict.LeaderUnproven]+t.reported.Partitions > 0:
		if len(t.parts) == 1 && t.quiet == 0 {
			return []string{"Next: " + t.Paths.Again("loss", "--partition", t.parts[0].plain)}
		}
		return []string{"Next: " + t.Paths.Again("loss")}
	}
	return nil
}
