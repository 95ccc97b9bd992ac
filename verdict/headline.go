package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// headings counts each partition under one class. For Damaged and Warning it counts findings.
type headings struct {
	counts     [classes]int
	leaderless [classes]int // the part of counts that is for partitions without a leader
	// planned counts the node-level findings that a plan repairs.
	planned   [classes]int
	extending bool
	// forced counts the partitions under NoLeader that need an unclean election.
	forced int
}

// Heading returns the class under which a partition is counted. Findings and failed reads are counted separately.
func (q Question) Heading(p *model.Partition, v Partition) Class {
	switch parts := Parts(p); {
	case len(parts) > 0:
		return parts[0].Class
	case v.Leader == LosesAnyway:
		return LosesAnyway
	case (!q.LossOnly || MayHaveLost(p)) && !AwaitsExtension(p) && len(Differences(p)) > 0:
		return Differs
	case len(p.Undetermined) > 0 || p.OpenCrash() != nil:
		return Undetermined
	}
	return v.Leader
}

// Listed reports whether the verdict shows a finding of a partition.
func (q Question) Listed(p *model.Partition, f *finding.Finding) bool {
	return !q.LossOnly && !AwaitsExtension(p) && !Repeats(p, f) && !RepeatsKnown(p, f)
}

func (h *headings) add(q Question, p *model.Partition, v Partition) {
	k := q.Heading(p, v)
	if k == Lost {
		k = MaybeLost // they share a headline
	}
	h.counts[k]++
	if k == NoLeader && NeedsUncleanElection(p) {
		h.forced++
	}
	if q.KeysDifferBesideLoss(p) {
		h.counts[Differs]++
	}
	if k == Undetermined && lacksOnlyOldest(p) {
		k = v.Leader // a leader would not end that doubt
	}
	h.leaderless[k] += OutageOf(p).Partitions
	h.extending = h.extending || AwaitsExtension(p)
	for i := range p.Findings {
		if f := &p.Findings[i]; q.Listed(p, f) {
			h.counts[q.FindingClass(f)]++
		}
	}
}

// lacksOnlyOldest reports whether nothing but missing oldest segments leaves a partition undetermined.
func lacksOnlyOldest(p *model.Partition) bool {
	hasOtherDoubt := slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return !u.IsOldest })
	return len(p.Undetermined) > 0 && !hasOtherDoubt && p.OpenCrash() == nil
}

func (h *headings) addNodeFindings(q Question, list []finding.Finding) {
	for i := range list {
		if f := &list[i]; check.Planned(f) {
			h.planned[q.FindingClass(f)]++
		} else {
			h.counts[q.FindingClass(f)]++
		}
	}
}

// ListsPlanned reports whether the verdict shows the findings that a plan repairs. After a crash it does not, since
// a plan is needed anyway.
func (c *Case) ListsPlanned() bool { return !c.headings.extending }

func (c *Case) headed(k Class) int {
	if c.ListsPlanned() {
		return c.headings.counts[min(k, MaybeLost)] + c.headings.planned[k]
	}
	return c.headings.counts[min(k, MaybeLost)]
}

// Headlines returns the classes that get a headline, worst first. It is never empty.
func (c *Case) Headlines() []Class {
	list := slices.DeleteFunc(c.Classes(), func(k Class) bool { return k < Repairable && k != NotRead && c.headed(k) == 0 && !c.Empty })
	if i := slices.Index(list, AtRisk); i > 0 && c.Extension.Needed {
		list[0], list[i] = list[i], list[0] // what can still be saved matters most
	}
	if len(list) == 0 {
		return []Class{c.Class()}
	}
	return list
}

// Word returns the status word of a headline.
func (c *Case) Word(k Class) string {
	switch {
	case k != OK:
		return k.Word()
	case c.NotCompared() || c.Omitted.Prestart:
		return NotComparedWord
	case c.Known.AtRisk.Partitions > 0:
		return AtRisk.Word()
	}
	return c.Quick.Word(k.Word())
}

// HeadlineWord is Word, but says what one broker's disk does show. Only its comparison with the others is missing.
func (c *Case) HeadlineWord(k Class) string {
	isOneDisk := c.LacksReplicas() && c.History == nil && c.Asked.Survey == nil
	judgesDamage := !c.LossOnly && !c.Omitted.Prestart
	isClear := k == OK && c.Class() == OK
	if isClear && isOneDisk && judgesDamage {
		return c.Quick.Word("NO DAMAGE")
	}
	return c.Word(k)
}

// Headline returns the sentence that follows the status word, such as "LOST", in the headline of a class.
func (c *Case) Headline(k Class) string {
	n := c.headed(k)
	if n == 0 && k < Repairable {
		n = c.counts[k]
	}
	have := words.Count(n, "partition has", "partitions have")
	switch k {
	case Lost, MaybeLost:
		return c.records(k) + words.If(k == Lost && c.counts[MaybeLost] > 0 && c.Gone.Unproven.Records == 0, "; in "+words.Comma(c.counts[MaybeLost])+" of them the loss is not proved", "") + c.leftOut()
	case AtRisk:
		return c.records(k) + ": not gone yet, but " + words.If(len(c.Advice.ExtendFirst) > 0, "a start can truncate them", "the leader's next start deletes them") + c.leftOut()
	case Repairable:
		return c.records(k) + ": the leader lacks them, but a repair can restore them from other replicas"
	case LosesAnyway:
		return have + " no leader, and electing any of these replicas loses records"
	case Damaged:
		return words.Count(n, "finding", "findings") + c.TruncatedClause()
	case Warning:
		return words.Count(n, "warning", "warnings") + words.If(c.Class() == Warning, "; "+c.allClear(), "")
	case Differs:
		return have + " replicas that differ"
	case NotRead:
		return words.Count(c.Unread, "path", "paths") + " could not be read, so this answer is incomplete"
	case Undetermined:
		return cmp.Or(c.doubt, c.undetermined(n))
	case NoLeader:
		all := 0
		for _, count := range c.headings.leaderless {
			all += count
		}
		have = words.Count(max(n, all), "partition has", "partitions have")
		if forced := c.headings.forced; forced > 0 {
			return have + " no leader, and " + words.If(forced < max(n, all), words.Comma(forced)+" of them ", "") + words.Plural(forced, "gets", "get") + " none without an unclean election"
		}
		return have + " no leader; " + words.When(n < all, "in "+words.Comma(n)+" of them, ") + "electing the wrong replica would lose records"
	}
	return c.allClear()
}

// records formats the number of records in a class and the number of their partitions. A partition that an earlier
// headline has counted is given as one "of those partitions".
func (c *Case) records(k Class) string {
	t := c.Totals(k)
	text := t.Phrase() + words.When(!t.HasProvedLoss(), ",") + " in "
	var shared int
	switch riskFirst := c.Extension.Needed && c.AtRisk.Partitions > 0; {
	case k >= MaybeLost && riskFirst:
		shared = c.AtRisk.Partitions - c.headed(AtRisk)
	case k == Repairable, k == AtRisk && !riskFirst:
		shared = t.Partitions - c.headed(k)
	}
	if more := t.Partitions - shared; shared > 0 {
		return text + words.Comma(shared) + " of those partitions" + words.If(more > 0, " and "+words.Comma(more)+" more", "")
	}
	return text + words.Count(t.Partitions, "partition", "partitions")
}

func (c *Case) leftOut() string {
	return words.When(c.LeftOut > 0, "; "+words.Partitions(c.LeftOut)+" could not be counted")
}

func (c *Case) undetermined(n int) string {
	if c.Empty {
		return "these inputs contain no partition directory (such as orders-0) and no cluster metadata"
	}
	other := words.If(c.Missing().Partitions > 0, "other ", "")
	text := "whether anything is lost in " + words.Count(n, other+"partition", other+"partitions")
	switch down := c.headings.leaderless[Undetermined]; {
	case down == 0:
	case down == n:
		text += " without a leader"
	default:
		text += "; " + words.Comma(down) + words.Plural(down, " has", " have") + " no leader"
	}
	return text + words.Prefixed("; ", c.Seen.WhyLacksOldest())
}

// allClear returns the sentence of an OK headline, including its caveats.
func (c *Case) allClear() string {
	s, intact := &c.Seen, words.If(c.LossOnly, "no sign of a loss", "nothing is damaged")
	if c.LacksReplicas() && !c.LossOnly && c.Class() == Warning {
		intact = "nothing else is damaged"
	}
	mayLackInputs := c.MayLackInputs() || c.Unseen.Any()
	text := c.NothingLost() + words.When(mayLackInputs, asFarAsShown) + words.If(c.LossOnly, "", ", nothing is damaged")
	switch {
	case c.History != nil && c.History.ZooKeeperOnly:
		return "ZooKeeper's data only: its files are intact, and it starts. No broker was checked"
	case c.History != nil:
		return "cluster metadata only: " + words.Count(c.History.UncleanElections, "unclean election", "unclean elections") + ", " +
			words.Count(c.History.Leaderless, "partition", "partitions") + " without a leader. No records were checked"
	case c.Asked.Survey != nil:
		text = intact + " on " + c.Asked.Broker.Label()
	case c.LacksReplicas() && len(s.Absent) > 0:
		text = "one broker of " + words.Comma(len(s.Absent)+1) + ": " + intact + " on it, but a loss shows only beside the other replicas"
	case c.LacksReplicas():
		text = "one replica of each partition: " + intact + ", but a loss shows only beside other replicas"
	case c.NotCompared():
		text = intact + ", but " + c.WhyNotCompared()
	case c.Omitted.Prestart:
		text = intact + " in these folders, but they do not show what a start has truncated"
	case c.Known.AtRisk.Partitions > 0:
		return "records that --known lists can still be saved"
	case c.LeftOut > 0:
		text += "; " + words.Partitions(c.LeftOut) + " could not be compared in full"
	case c.LossOnly || c.Known.Any() || s.By[Compared] == 0:
		text += c.exceptions()
	case c.OrderlyStop.hasUnevenLogs:
		text += ", and every broker has shut down cleanly"
	case len(c.Stalls) > 0: // the lag is not normal
	case s.Lagging && s.UnknownIdentity > 0: // nothing shows which copy is the leader's
		text += "; one copy is shorter, which is normal only for a follower. Name the leader's copy with --leader"
	default:
		text += ", and the replicas agree" + cmp.Or(c.exceptions(), words.When(s.Lagging, ", apart from normal follower lag"))
	}
	return c.ofWhatWasRead(text)
}

// NothingLost says that no loss was found. Kafka promises nothing for the records that a former leader has truncated.
func (c *Case) NothingLost() string {
	if c.FailedOver || c.Uncommitted.Ranges > 0 {
		return "no committed record is lost" + words.When(c.Known.Any(), " beyond the known losses") + " (acks=1 records may be)"
	}
	return c.Known.NothingLost()
}

// TruncatedClause continues a headline with the number of Truncated, if there are any.
func (c *Case) TruncatedClause() string {
	return words.When(c.Truncated > 0, ": "+words.Count(c.Truncated, "record was", "records were")+" truncated, so keep the files of kafsck prestart that have them")
}
