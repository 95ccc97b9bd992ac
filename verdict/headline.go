package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// listedFindings counts the findings that the verdict shows, by their class.
type listedFindings struct {
	counts [classes]int
	// planned counts the node-level findings that a plan repairs.
	planned   [classes]int
	extending bool
}

// Listed reports whether the verdict shows a finding of a partition.
func (q Question) Listed(p *model.Partition, f *finding.Finding) bool {
	return !q.LossOnly && !AwaitsExtension(p) && !Repeats(p, f) && !RepeatsKnown(p, f)
}

func (h *listedFindings) add(q Question, p *model.Partition) {
	h.extending = h.extending || AwaitsExtension(p)
	for i := range p.Findings {
		if f := &p.Findings[i]; q.Listed(p, f) {
			h.counts[q.FindingClass(f)]++
		}
	}
}

func (h *listedFindings) addNodeFindings(q Question, list []finding.Finding) {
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
func (c *Case) ListsPlanned() bool { return !c.listed.extending }

// listedOf returns how many findings of a class the verdict shows.
func (c *Case) listedOf(k Class) int {
	if c.ListsPlanned() {
		return c.listed.counts[k] + c.listed.planned[k]
	}
	return c.listed.counts[k]
}

// hasHeadline reports whether a class that applies has anything to say which no other headline does.
func (c *Case) hasHeadline(k Class) bool {
	switch k {
	case Damaged, Warning:
		return c.listedOf(k) > 0
	case Differs:
		return c.Differing.Partitions > 0
	case LosesAnyway:
		return c.Offline.isFault
	case NoLeader:
		return c.Offline.isFault && c.counts[LosesAnyway] == 0 // they share a headline
	}
	return true
}

// Headlines returns the classes that get a headline, worst first. It is never empty.
func (c *Case) Headlines() []Class {
	list := c.Classes()
	if i := slices.Index(list, Undetermined); i >= 0 && c.counts[NoLeader] == 0 {
		list = slices.Insert(list, i+1, NoLeader) // a crash can leave partitions offline without any choice of a leader
	}
	list = lists.Filter(list, c.hasHeadline)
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
	findings := cmp.Or(c.listedOf(k), c.counts[k])
	switch k {
	case Lost, MaybeLost:
		return c.records(k) + words.If(k == Lost && c.counts[MaybeLost] > 0 && c.Gone.Unproven.Records == 0, "; in "+words.Comma(c.counts[MaybeLost])+" of them the loss is not proved", "") + c.leftOut()
	case AtRisk:
		return c.records(k) + ": not gone yet, but " + words.If(len(c.Advice.ExtendFirst) > 0, "a start can truncate them", "the leader's next start deletes them") + c.leftOut()
	case Repairable:
		return c.records(k) + ": the leader lacks them, but a repair can restore them from other replicas"
	case LosesAnyway, NoLeader:
		return c.Offline.Sentence()
	case Damaged:
		return words.Quantity(findings, "finding") + c.TruncatedClause()
	case Warning:
		return words.Quantity(findings, "warning") + words.If(c.Class() == Warning, "; "+c.allClear(), "")
	case Differs:
		n := cmp.Or(c.Differing.Partitions, c.counts[k])
		return words.Count(n, "partition has", "partitions have") + " replicas that differ" + words.When(c.Missing().Partitions > 0, " in other ways")
	case NotRead:
		return words.Count(c.Unread, "path", "paths") + " could not be read, so this answer is incomplete"
	case Undetermined:
		return cmp.Or(c.doubt, c.undetermined())
	}
	return c.allClear()
}

// records formats the number of records in a class and the number of their partitions.
func (c *Case) records(k Class) string {
	t := c.Totals(k)
	return t.Phrase() + words.When(!t.HasProvedLoss(), ",") + " in " + words.Partitions(t.Partitions)
}

func (c *Case) leftOut() string {
	return words.When(c.LeftOut > 0, "; "+words.Partitions(c.LeftOut)+" could not be counted")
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
