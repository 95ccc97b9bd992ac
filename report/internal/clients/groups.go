package clients

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"

	"kafsck/incident"
	"kafsck/internal/kafkacmd"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/internaltopic"
	"kafsck/replica"
	"kafsck/report/internal/page"
)

// Groups prints consumer groups and how their positions fit the logs.
type Groups struct {
	Paths  *page.Paths
	Scope  *page.Scope
	Groups *incident.Groups
	Views  incident.GroupViews
	// Clusters counts the clusters among the inputs; with several each group names its own.
	Clusters int
	// Homeless explains each requested group whose commits are not among the inputs.
	Homeless []string
	AsOf     string // as typed; "" the end
	Members  bool
	All      bool
	Chosen   bool // --group was given
}

// At most so many groups, and positions of one group, are shown without --all.
const (
	shownGroups    = 12
	shownPositions = 12
)

// Print writes the verdict, the groups (those in trouble first) and where it all comes from.
func (t *Groups) Print(w io.Writer) error {
	var out []string
	say := func(lines ...string) { out = append(out, lines...) }
	say(page.MixedHeadline(t.Paths)...)
	first, prose := t.verdict()
	say(page.Wrap(fmt.Sprintf("%-8s", first), prose)...)
	for _, h := range t.Homeless {
		say(page.Wrap("  ", visible.Escape(h)+".")...)
	}
	headlines := len(out)
	order := t.byRank()
	if !t.All && !t.Chosen {
		// Groups without a position have nothing that could go wrong.
		order = slices.DeleteFunc(order, func(v *incident.GroupView) bool {
			_, pending := v.Len()
			return v.Live()+pending == 0 && dead(v)
		})
	}
	shown := order
	if !t.All && len(shown) > shownGroups {
		shown = shown[:max(shownGroups, min(t.harmed(), 2*shownGroups))]
	}
	allAbsent := t.allAbsent()
	for _, v := range shown {
		say("")
		say(t.block(v, allAbsent)...)
	}
	if n := len(order) - len(shown); n > 0 {
		say("", fmt.Sprintf("… and %s; all with --all, one with --group NAME.", words.Count(n, "more group", "more groups")))
	}
	if n := len(t.Views) - len(order); n > 0 {
		say("", words.Count(n, "group without members and without a position is left out; with --all", "groups without members and without a position are left out; with --all"))
	}
	bottom := slices.Concat([]string{""}, t.sources(), []string{page.CheckedLine(t.Scope)})
	next := t.next(order)
	out = slices.Concat(out, bottom, next)
	// Only its length folds this text, and not when the user asked for the details.
	if len(order) > 0 && !t.All && !t.Chosen && !t.Members && page.ShouldFold(t.Paths, 0, out) {
		details := page.WithCommand("", "Details of one group (--full shows all):", t.Paths.Again("groups", "--group", order[0].Group))
		out = slices.Concat(out[:headlines], groupSummary(order), bottom, details, next)
	}
	return page.Write(w, out)
}

// groupSummary is a row for each group, with the topics in which it cannot resume.
func groupSummary(order []*incident.GroupView) []string {
	tab := page.Table{Header: []string{"GROUP", ">POSITIONS", ">STRANDED", "STRANDED IN"}, Wrap: true}
	for _, v := range slices.SortedStableFunc(slices.Values(order), func(a, b *incident.GroupView) int { return cmp.Compare(b.Harmed(), a.Harmed()) }) {
		var topics page.Tallies
		for p := range v.Positions() {
			if !p.Deleted && p.Meeting.Harmful() {
				topics.Add(p.Topic)
			}
		}
		tab.Add(visible.Escape(v.Group), words.Comma(v.Live()), words.Comma(v.Harmed()), topics.String())
	}
	return append([]string{""}, tab.Top("  ", "group", "groups")...)
}

// byRank are all groups, those in trouble first.
func (t *Groups) byRank() []*incident.GroupView {
	return slices.SortedStableFunc(slices.Values(t.Views), func(a, b *incident.GroupView) int { return rank(a) - rank(b) })
}

func dead(v *incident.GroupView) bool { return v.State == nil || v.State.State == "Dead" }

// rank orders groups: stranded, with lost reads, with positions, without.
func rank(v *incident.GroupView) int {
	switch {
	case v.Harmed() > 0:
		return 0
	case v.ReadLost() > 0:
		return 1
	case v.Live() > 0:
		return 2
	}
	return 3
}

func (t *Groups) harmed() int {
	n := 0
	for _, v := range t.Views {
		if v.Harmed() > 0 {
			n++
		}
	}
	return n
}

// tally counts positions by what they find.
func (t *Groups) tally() (all int, by map[incident.MeetingKind]int) {
	by = map[incident.MeetingKind]int{}
	for _, v := range t.Views {
		all += v.Live()
		for _, kind := range []incident.MeetingKind{incident.InLog, incident.BeyondEnd, incident.BelowStart, incident.Replaced, incident.OtherTopic, incident.MeetingUnknown} {
			if n := v.Finds(kind); n > 0 {
				by[kind] += n
			}
		}
	}
	return all, by
}

// verdict is the first word and the sentence behind it.
func (t *Groups) verdict() (first, prose string) {
	all, by := t.tally()
	what := words.Count(len(t.Views), "group", "groups") + ", " + words.Count(all, "position", "positions")
	if t.AsOf != "" {
		what += " as of " + visible.Escape(t.AsOf)
	}
	unknown := by[incident.MeetingUnknown]
	rest := ""
	if n := by[incident.BelowStart]; n > 0 {
		rest += fmt.Sprintf("; %s below the log start", words.Count(n, "lies", "lie"))
	}
	if n := by[incident.OtherTopic]; n > 0 {
		rest += fmt.Sprintf("; %s to a topic of this name that was deleted", words.Count(n, "belongs", "belong"))
	}
	switch {
	case len(t.read()) == 0:
		if len(t.Groups.Partitions) == 0 {
			return "NOTHING ", "no partition of __consumer_offsets is among these inputs, so nothing is known of any group: " +
				"copy the directories __consumer_offsets-* of all brokers (each group lives in one of them)"
		}
		return "NOTHING ", "no partition of __consumer_offsets could be read: nothing is known of any group"
	case len(t.Views) == 0:
		return "NOTHING ", "no group matches in the partitions of __consumer_offsets that were read"
	case by[incident.BeyondEnd]+by[incident.Replaced] > 0:
		if unknown > 0 {
			rest += fmt.Sprintf("; %s could not be checked", words.Comma(unknown))
		}
		rest += words.Prefixed("; ", t.lostReads())
		var parts []string
		if n := by[incident.BeyondEnd]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s beyond the log end", words.Count(n, "position lies", "positions lie")))
		}
		if n := by[incident.Replaced]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s above records that were replaced since", words.Count(n, "position lies", "positions lie")))
		}
		return "STRANDED ", fmt.Sprintf("%s of %s cannot resume where %s stopped: %s%s (%s)", words.Comma(t.harmed()), words.Count(len(t.Views), "group", "groups"),
			words.Plural(t.harmed(), "it", "they"), words.List(parts), rest, what)
	case t.lostReads() != "":
		return "READ LOST ", t.lostReads() + words.If(unknown > 0, "; "+words.Comma(unknown)+" could not be checked", "") + rest + " (" + what + ")"
	case unknown == all && all > 0 && t.absent() == all:
		return "POSITIONS ", what + "; the logs that they point into are not among the inputs, so they could not be checked"
	case unknown == all && all > 0:
		return "POSITIONS ", what + "; they could not be checked"
	case unknown > 0:
		return "OK? ", fmt.Sprintf("%s: none beyond its log or on replaced records, but %s could not be checked%s", what, words.Comma(unknown), rest)
	}
	if t.Scope.Errors > 0 {
		return "OK? ", what + ": none lies beyond its log end or on records that were replaced, but not everything could be read" + rest
	}
	ahead := 0
	for _, v := range t.Views {
		ahead += v.Ahead()
	}
	if ahead > 0 {
		return "OK ", what + ": none is stranded; " + words.Count(ahead, "is", "are") + " ahead of the copied logs, as expected in a copy of running brokers" + rest
	}
	return "OK ", what + ": none lies beyond its log end or on records that were replaced" + rest
}

// lostReads names the groups that have resumed after reading lost records; "" if there are none.
func (t *Groups) lostReads() string {
	var names []string
	positions := 0
	for _, v := range t.Views {
		if n := v.ReadLost(); n > 0 {
			names, positions = append(names, visible.Escape(v.Group)), positions+n
		}
	}
	if positions == 0 {
		return ""
	}
	return fmt.Sprintf("%s had read records that were then lost, and resumed at %s", words.Some(names, 3), words.Count(positions, "position", "positions"))
}

// notHere is the note on a position whose log is not among the inputs.
const notHere = "its log is not among the inputs"

// allAbsent reports whether no position's log is among the inputs.
func (t *Groups) allAbsent() bool {
	all, _ := t.tally()
	return all > 0 && t.absent() == all
}

// absent counts positions into partitions of which no copy is among the inputs.
func (t *Groups) absent() int {
	n := 0
	for _, v := range t.Views {
		n += v.Absent()
	}
	return n
}

// block is one group.
func (t *Groups) block(v *incident.GroupView, allAbsent bool) []string {
	lines := page.Wrap("", t.head(v))
	lines = append(lines, t.members(v)...)
	positions := t.chosen(v)
	shown := positions
	if !t.All && len(shown) > shownPositions {
		shown = shown[:max(shownPositions, min(v.Harmed(), 2*shownPositions))]
	}
	lines = append(lines, positionTable(v, shown, allAbsent)...)
	if v.State != nil && v.State.Kind == internaltopic.ShareGroup {
		lines = append(lines, "  a share group keeps its positions in __share_group_state, which is not read here")
	}
	if n := len(positions) - len(shown); n > 0 {
		lines = append(lines, fmt.Sprintf("  … and %s; all with --all", words.Count(n, "more position", "more positions")))
	}
	for _, p := range shown {
		lines = append(lines, resumeProse(p)...)
	}
	if n, _ := v.Len(); n > v.Live() && !t.All {
		n -= v.Live()
		lines = append(lines, fmt.Sprintf("  %s; with --all", words.Count(n, "deleted position is left out", "deleted positions are left out")))
	}
	return lines
}

// sources say where the answer was read, and what is missing from it.
func (t *Groups) sources() []string {
	type source struct{ who, why string }
	numbers := map[source][]int32{}
	var order []source
	var unread, read, skipped, undecoded []string
	for _, p := range t.Groups.Partitions {
		who := ""
		if c := p.From; c != nil {
			who = "broker " + visible.Escape(c.Broker.Name)
			if c.State != replica.Live {
				who += " (" + string(c.State) + ")"
			}
		}
		s := source{who, p.Why}
		if numbers[s] == nil {
			order = append(order, s)
		}
		numbers[s] = append(numbers[s], p.Number)
	}
	for _, s := range order {
		if s.who == "" {
			unread = append(unread, fmt.Sprintf("__consumer_offsets %s: %s", partitionNumbers(numbers[s]), visible.Escape(s.why)))
			continue
		}
		read = append(read, fmt.Sprintf("__consumer_offsets %s read from %s; %s", partitionNumbers(numbers[s]), s.who, visible.Escape(s.why)))
	}
	for _, p := range t.Groups.Partitions {
		if c := p.From; c != nil && c.Skipped > 0 {
			skipped = append(skipped, fmt.Sprintf("%s of %s that cannot be trusted, the first at %s: what was committed there is not known",
				words.Count(c.Skipped, "batch or byte range", "batches or byte ranges"), visible.Escape(p.Name()), visible.Escape(c.SkippedAt)))
		}
	}
	for _, u := range t.Groups.Undecoded {
		undecoded = append(undecoded, fmt.Sprintf("%s, such as offset %d of %s: %s", words.Count(u.Count, "record", "records"), u.First.Offset, OffsetsPartition(u.First.Partition), visible.Escape(u.Reason)))
	}
	lines := slices.Concat(page.FirstSentences(t.Paths, "Positions: ", read), page.FirstSentences(t.Paths, "Not read: ", unread),
		page.FirstSentences(t.Paths, "Skipped: ", skipped), page.FirstSentences(t.Paths, "Not decoded: ", undecoded))
	if n := t.Groups.Thinned; n > 0 {
		lines = append(lines, page.Wrap("Left out: ", fmt.Sprintf("%s commits that were followed by one with the same epoch and no lower offset within %s; positions are not affected", words.Comma(n), words.Duration(float64(max(t.Groups.ThinnedMs, 1000))/1000)))...)
	}
	return append(lines, t.missing()...)
}

// missing are partitions of __consumer_offsets that exist and were not read.
func (t *Groups) missing() []string {
	var lines []string
	for _, p := range t.clusters() {
		total := t.Groups.Total(p)
		if total == 0 {
			continue
		}
		have := t.Groups.Readable(p)
		var not []int32
		for n := range total {
			if !slices.Contains(have, n) {
				not = append(not, n)
			}
		}
		if len(not) > 0 {
			lines = append(lines, page.Wrap("Missing: ", fmt.Sprintf("%s of the %d partitions of __consumer_offsets not among the inputs (%s): groups that live there are not shown",
				words.Count(len(not), "is", "are"), total, partitionNumbers(not)))...)
		}
	}
	return lines
}

func (t *Groups) clusters() []*incident.Cluster {
	var out []*incident.Cluster
	for _, p := range t.Groups.Partitions {
		if !slices.Contains(out, p.Cluster) {
			out = append(out, p.Cluster)
		}
	}
	return out
}

// next returns the commands for the worst position. Choosing a leader comes first: another replica may hold
// what the group read, and then no reset is needed.
func (t *Groups) next(order []*incident.GroupView) []string {
	for _, v := range order {
		if v.Harmed() == 0 {
			break // those in trouble come first
		}
		for _, p := range t.chosen(v) {
			m := &p.Meeting
			if !m.Harmful() {
				continue
			}
			reset := visible.Command(kafkacmd.ResetOffset(p.Group, p.Topic, p.Partition, min(m.From, m.LogEnd))...)
			parts := "with the group's consumers stopped, see what a reset would do (then --execute instead of --dry-run):"
			if t.Scope.Brokers < 2 && m.Basis == "ruling" {
				return append(page.Wrap("Next: ", parts), "  "+reset)
			}
			out := []string{"Next: " + t.Paths.Again("predict", "leader", "--partition", PartitionName(p.Topic, p.Partition))}
			out = append(out, page.Wrap("", "Another replica may have what the group had read; reset nothing before it is decided who leads.")...)
			if n := t.leaderless(); n > 0 {
				out = append(out, page.Wrap("", fmt.Sprintf("%s no leader: kafka-consumer-groups.sh cannot work before it has one.", words.Count(n, "partition of __consumer_offsets has", "partitions of __consumer_offsets have")))...)
			}
			return append(append(out, page.Wrap("", "Then, "+parts)...), "  "+reset)
		}
	}
	if t.lostReads() != "" {
		return []string{"Next: " + t.Paths.Again("loss")}
	}
	return nil
}

// leaderless counts partitions of __consumer_offsets without a leader by the metadata.
func (t *Groups) leaderless() int {
	n := 0
	for _, p := range t.Groups.Partitions {
		if p.Story != nil && p.Story.Ruling.Leader == nil && len(p.Story.Changes) > 0 && !p.Story.Ruling.Removed {
			n++
		}
	}
	return n
}

// read are the partitions of __consumer_offsets of which a copy was read.
func (t *Groups) read() []*incident.InternalPartition {
	return slices.DeleteFunc(slices.Clone(t.Groups.Partitions), func(p *incident.InternalPartition) bool { return p.From == nil })
}

// OffsetsPartition names partition n of __consumer_offsets.
func OffsetsPartition(n int32) string {
	return PartitionName(internaltopic.ConsumerOffsets.String(), n)
}

func PartitionName(topic string, n int32) string { return topic + "-" + strconv.Itoa(int(n)) }
