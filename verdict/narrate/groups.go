package narrate

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

// GroupResult is what was found out about consumer groups.
type GroupResult struct {
	Groups *topics.Groups
	Views  topics.GroupViews
	// Gaps lists the partitions that may have lost offset commits of these groups.
	Gaps   []topics.CommitGap
	AsOf   string // as typed; "" means the end of the logs
	Unread bool   // some input could not be read
	// Named is set if the groups were asked for by name. It is normal for the offsets of others to expire.
	Named bool
	// DeletedMs is when __consumer_offsets was deleted, or 0.
	DeletedMs int64
	Coverage  verdict.Coverage
}

// GroupHeadline is one result: a status word and the sentence after it, not escaped.
type GroupHeadline struct{ Word, Text string }

// Headlines says what is wrong with the groups, the worst first, or else that nothing is.
func (t *GroupResult) Headlines() []GroupHeadline {
	list := slices.Concat(t.problems(), t.deleted(), t.expired(), t.jumps(), t.pipelines(), t.doubts())
	if len(list) == 0 || !t.anyRead() {
		return append(t.deleted(), t.allClear())
	}
	if len(t.Views) > 0 && t.AsOf+t.remarks() != "" {
		list[0].Text += " (checked: " + t.subject() + t.remarks() + ")"
	}
	return list
}

func (t *GroupResult) deleted() []GroupHeadline {
	if t.DeletedMs == 0 {
		return nil
	}
	return []GroupHeadline{{"DELETED", "__consumer_offsets was deleted at " + words.Time(t.DeletedMs) +
		", so all earlier positions are gone. auto.offset.reset decides where those groups start"}}
}

// anyRead reports whether some partition of __consumer_offsets was read.
func (t *GroupResult) anyRead() bool {
	return slices.ContainsFunc(t.Groups.Partitions, func(p *topics.InternalPartition) bool { return p.From != nil })
}

// Where returns the groups that have a committed offset for which the function "is" returns true, and the number
// of such offsets.
func (t *GroupResult) Where(is func(*topics.Meeting) bool) (groups []string, positions int) {
	for _, v := range t.Views {
		if n := v.Count(is); n > 0 {
			groups, positions = append(groups, v.Group), positions+n
		}
	}
	return groups, positions
}

func (t *GroupResult) finds(kind topics.MeetingKind) int {
	return t.count(func(m *topics.Meeting) bool { return m.Kind == kind })
}

func (t *GroupResult) problems() (out []GroupHeadline) {
	if groups, _ := t.Where((*topics.Meeting).Harmful); len(groups) > 0 {
		var parts []string
		for _, x := range []struct {
			kind      topics.MeetingKind
			one, many string
		}{
			{topics.BeyondEnd, "committed offset is beyond the log end", "committed offsets are beyond the log end"},
			{topics.Replaced, "committed offset follows records that were replaced", "committed offsets follow records that were replaced"},
			{topics.LostEpoch, "committed offset is in a leader epoch that the log no longer has", "committed offsets are in a leader epoch that the log no longer has"},
			{topics.CommitLost, "committed offset was lost", "committed offsets were lost"},
		} {
			if n := t.finds(x.kind); n > 0 {
				parts = append(parts, words.Count(n, x.one, x.many))
			}
		}
		out = append(out, GroupHeadline{"STRANDED", fmt.Sprintf("%s of %s cannot resume where %s stopped: %s", words.Comma(len(groups)),
			words.Count(len(t.Views), "group", "groups"), words.Plural(len(groups), "it", "they"), words.List(parts))})
	}
	add := func(word, what string, is func(*topics.Meeting) bool) {
		if groups, n := t.Where(is); n > 0 {
			out = append(out, GroupHeadline{word, fmt.Sprintf("%s %s in %s", words.Some(groups, 3), what, words.Partitions(n))})
		}
	}
	skips := func(s topics.Skip) func(*topics.Meeting) bool {
		return func(m *topics.Meeting) bool { return m.Skip == s }
	}
	add("SKIPS", "will skip records", skips(topics.WillSkip))
	add("SKIPS", "fell behind retention, which removed unread records", func(m *topics.Meeting) bool { return m.Overtaken })
	add("SKIPPED", "skipped records", skips(topics.HasSkipped))
	add("SKIPS", "will skip records or fail, because of a damaged index,", func(m *topics.Meeting) bool { return m.Stop.Cause == topics.StopIndex })
	add("BLOCKED", "cannot read to the end of the log", func(m *topics.Meeting) bool { return m.Stop.Cause != "" && m.Stop.Cause != topics.StopIndex })
	add("READ LOST", "read lost records", (*topics.Meeting).ReadLost)
	add("SKIPPED?", "may have skipped records", skips(topics.MayHaveSkipped))
	if groups, n := t.Where(func(m *topics.Meeting) bool { return m.BeyondShortest }); n > 0 {
		out = append(out, GroupHeadline{"AT RISK", fmt.Sprintf("%s may skip records in %s if the brokers start now, because Kafka may elect a shorter replica. Extend the replicas first",
			words.Some(groups, 3), words.Partitions(n))})
	}
	add("REPEATS", "will read records twice", func(m *topics.Meeting) bool { return m.AgainTo > 0 })
	return out
}

// expired reports the positions of named groups that Kafka no longer has, unless their topic is gone too.
func (t *GroupResult) expired() []GroupHeadline {
	if !t.Named {
		return nil
	}
	const shown = 3
	var groups, places []string
	for _, v := range t.Views {
		for p := range v.Positions() {
			if !p.Deleted || (v.Live() > 0 && !closing.HasTopic([]*model.Cluster{v.Cluster}, p.Topic)) {
				continue
			}
			groups = append(groups, v.Group)
			place := fmt.Sprintf("%s-%d", p.Topic, p.Partition)
			if len(places) <= shown {
				place += t.lastOffset(&p)
			}
			places = append(places, place)
		}
	}
	if len(groups) == 0 {
		return nil
	}
	return []GroupHeadline{{"EXPIRED", "the offsets of " + words.Some(lists.WithoutRepeats(groups), shown) + " have expired or were deleted in " + words.Some(places, shown) +
		". auto.offset.reset decides where a consumer starts"}}
}

// lastOffset says what a deleted position was, if compaction has left that commit.
func (t *GroupResult) lastOffset(p *topics.GroupPosition) string {
	for _, c := range slices.Backward(t.Groups.Commits(p.Topic, p.Partition)) {
		isEarlier := c.Cluster == p.Cluster && c.Group == p.Group && c.RecordOffset < p.RecordOffset
		wasInForce := c.Rules && !c.Deleted && !c.Pending
		if isEarlier && wasInForce {
			return fmt.Sprintf(" (last at %d)", c.Offset)
		}
	}
	return ""
}

// doubts says which of the groups' offset commits are missing, and what cannot be known without
// them.
func (t *GroupResult) doubts() (out []GroupHeadline) {
	if names := t.gapNames(true); names != "" {
		repeats := t.count(func(m *topics.Meeting) bool { return m.AgainTo > 0 })
		out = append(out, GroupHeadline{"LOST", "commits were lost from " + names + ". Other replicas have them, and show that " +
			words.If(repeats > 0, "the groups under REPEATS go back to older offsets", "no checked group reads a record twice because of that")})
	}
	if names := t.gapNames(false); names != "" {
		hasCrashed := slices.ContainsFunc(t.Gaps, func(g topics.CommitGap) bool { return !g.Held && g.Cause == topics.GapCrash })
		out = append(out, GroupHeadline{"UNDETERMINED", "commits may be gone from " + names + ", so groups may read records twice, or start at auto.offset.reset if they lost all" +
			words.When(hasCrashed, ". If the machines stayed up, and their disks did not fail, the crash lost none. Check with `uptime`")})
	}
	if groups, n := t.Where(func(m *topics.Meeting) bool { return m.HistoryGone }); n > 0 {
		out = append(out, GroupHeadline{"UNDETERMINED", fmt.Sprintf("%s may have read lost records in %s, but compaction has removed the commits that would show it",
			words.Some(groups, 3), words.Partitions(n))})
	}
	return out
}

// gapNames lists the partitions that lack commits, by cause.
func (t *GroupResult) gapNames(held bool) string {
	var parts []string
	for _, x := range []struct {
		cause topics.GapCause
		text  string
	}{
		{topics.GapElection, "after an unclean election"},
		{topics.GapCrash, "after a crash of all in-sync replicas"},
		{topics.GapLoss, "where records are missing"},
	} {
		var names []string
		for _, g := range t.Gaps {
			if g.Held == held && g.Cause == x.cause {
				names = append(names, fmt.Sprintf("%s-%d", g.Topic, g.Partition))
			}
		}
		if len(names) > 0 {
			parts = append(parts, words.Some(names, 3)+" "+x.text)
		}
	}
	return strings.Join(parts, ", and from ")
}

// subject counts the groups and committed offsets that were checked.
func (t *GroupResult) subject() string {
	return words.Count(len(t.Views), "group", "groups") + ", " + words.Count(t.positions(), "committed offset", "committed offsets") + words.Prefixed(" as of ", t.AsOf)
}

func (t *GroupResult) positions() int {
	return t.count(func(*topics.Meeting) bool { return true })
}

func (t *GroupResult) waiting() int {
	return t.count(func(m *topics.Meeting) bool { return m.AtOpenTransaction })
}

// remarks counts the positions that are unusual without being an error.
func (t *GroupResult) remarks() (s string) {
	if n := t.finds(topics.MeetingUnknown); n > 0 {
		s += "; " + words.Comma(n) + " could not be checked"
	}
	if n := t.waiting(); n > 0 {
		s += "; " + words.Count(n, "is", "are") + " at an open transaction, where a read_committed consumer waits"
	}
	if n := t.finds(topics.BelowStart); n > 0 {
		s += "; " + words.Count(n, "is", "are") + " below the log start"
	}
	if n := t.finds(topics.OtherTopic); n > 0 {
		s += "; " + words.Count(n, "belongs", "belong") + " to a deleted topic of the same name"
	}
	return s + t.wentBack() + t.expiries()
}

// allClear returns the headline for a run that found no problem. That includes a run in which
// nothing could be checked.
func (t *GroupResult) allClear() GroupHeadline {
	fits := ": every group " + words.When(slices.ContainsFunc(t.Views, hasExpiredPosition), "with offsets ") + "can resume where it stopped"
	what, all, unknown := t.subject(), t.positions(), t.finds(topics.MeetingUnknown)
	ahead := t.count(func(m *topics.Meeting) bool { return m.Kind == topics.InLog && m.Lag < 0 })
	switch {
	case len(t.Groups.Partitions) == 0:
		return GroupHeadline{"NOTHING", "no partition of __consumer_offsets is among these inputs, so nothing is known of any group: " +
			"add the __consumer_offsets-* directories of all brokers"}
	case !t.anyRead():
		return GroupHeadline{"NOTHING", "no partition of __consumer_offsets could be read: nothing is known of any group"}
	case len(t.Views) == 0:
		return GroupHeadline{"NOTHING", "no group matches in the partitions of __consumer_offsets that were read"}
	case t.AllAbsent():
		return GroupHeadline{"POSITIONS", what + ". They could not be checked, because their topics are not among the inputs"}
	case unknown == all && all > 0:
		return GroupHeadline{"POSITIONS", what + "; they could not be checked"}
	case t.Unread:
		return GroupHeadline{"OK?", what + fits + ", but not everything could be read" + t.remarks()}
	case unknown > 0:
		return GroupHeadline{"OK?", what + ": the checked offsets fit their logs" + t.remarks()}
	case t.waiting() > 0:
		return GroupHeadline{"OK?", what + fits + t.remarks()}
	case ahead > 0:
		return GroupHeadline{"OK", what + ": no group is stuck; " + words.Count(ahead, "is", "are") + " ahead of the copied logs, as expected in a copy of running brokers" + t.remarks()}
	}
	word, text := t.Coverage.Claim(what + fits)
	return GroupHeadline{word, text + t.remarks()}
}

// AllAbsent reports whether the inputs lack the logs of all partitions in which the groups have
// committed offsets.
func (t *GroupResult) AllAbsent() bool {
	absent := t.count(func(m *topics.Meeting) bool { return m.Absent })
	return absent > 0 && absent == t.positions()
}

func (t *GroupResult) count(is func(*topics.Meeting) bool) int {
	_, positions := t.Where(is)
	return positions
}
