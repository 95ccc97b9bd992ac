package clients

import (
	"cmp"
	"io"
	"slices"
	"strconv"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

// Groups prints consumer groups and how their positions fit the logs.
type Groups struct {
	// Notes say why groups get nothing.
	Notes  []logdir.Note
	Paths  *page.Paths
	Scope  *page.Scope
	Groups *topics.Groups
	Views  topics.GroupViews
	// Clusters counts the clusters among the inputs. If there are several, each group is shown with its cluster.
	Clusters int
	// Homeless has a sentence for each requested group whose commits are not among the inputs.
	Homeless []string
	// Gaps lists the partitions that may have lost commits of these groups.
	Gaps []topics.CommitGap
	// Out is the directory to which Files were written, or "" if there is none.
	Out     string
	AsOf    string // as the user typed it; "" means the end
	Members bool
	All     bool
	Chosen  bool // --group was given
	// OnlyHomes is set if only the partitions of __consumer_offsets that have these groups were read.
	OnlyHomes bool
	// DeletedMs is when __consumer_offsets was deleted, or 0.
	DeletedMs int64
}

// These limit the groups, and the positions of one group, that are shown without --all.
const (
	shownGroups    = 12
	shownPositions = 12
)

// Print writes the verdict, the groups (the affected ones first) and the sources of the data.
func (t *Groups) Print(w io.Writer) error {
	var out page.Lines
	say := out.Add
	say(page.MixedHeadline(t.Paths)...)
	say(t.headlines()...)
	for _, h := range t.Homeless {
		out.Wrap("  ", h+".")
	}
	for _, n := range t.Notes {
		out.Wrap("note    ", n.Text)
	}
	say(t.busiest()...)
	headlines := len(out)
	order := slices.SortedStableFunc(slices.Values(t.Views), func(a, b *topics.GroupView) int { return rank(a) - rank(b) })
	if !t.All && !t.Chosen {
		// Groups without a position have nothing that could go wrong.
		order = slices.DeleteFunc(order, func(v *topics.GroupView) bool {
			_, pending := v.Len()
			return v.Live()+pending == 0 && dead(v)
		})
	}
	shown := order
	if !t.All && len(shown) > shownGroups {
		groups, _ := t.result().Where((*topics.Meeting).Affected)
		shown = shown[:max(shownGroups, min(len(groups), 2*shownGroups))]
	}
	allAbsent := t.result().AllAbsent()
	for _, v := range shown {
		say("")
		say(t.block(v, allAbsent)...)
	}
	if n := len(order) - len(shown); n > 0 {
		say("", "… and "+words.Quantity(n, "more group")+". --full shows all, and --group NAME shows one.")
	}
	if n := len(t.Views) - len(order); n > 0 {
		say("", words.Count(n, "group without offsets is not shown; --full shows it", "groups without offsets are not shown; --full shows them"))
	}
	bottom := slices.Concat([]string{""}, t.sources(), []string{page.CheckedLine(t.Scope)})
	next := t.next()
	out = slices.Concat(out, bottom, next)
	// Shorten the output to a summary only if it is too long and the user did not ask for details.
	if len(order) > 0 && !t.All && !t.Chosen && !t.Members && page.ShouldFold(t.Paths, 0, out) {
		details := page.WithCommand("Details of one group (--full shows all):", t.Paths.Again("groups", "--group", order[0].Group))
		out = slices.Concat(out[:headlines], groupSummary(order), bottom, details, next)
	}
	return page.Write(w, out)
}

// busiest names the groups with the most commits.
func (t *Groups) busiest() []string {
	commits := page.Tallies{}
	for _, v := range t.Views {
		if n := v.Commits(); n > 0 {
			commits[v.Group] += int(n)
		}
	}
	if len(commits) < 2 {
		return nil
	}
	return page.Wrap("Most commits: ", commits.Of("commit", "commits"))
}

// groupSummary returns a row for each group, with the topics in which it is affected.
func groupSummary(order []*topics.GroupView) []string {
	tab := page.Table{Header: []string{"GROUP", ">PARTITIONS", ">AFFECTED", "AFFECTED IN"}, Wrap: true}
	for _, v := range slices.SortedStableFunc(slices.Values(order), func(a, b *topics.GroupView) int { return cmp.Compare(affected(b), affected(a)) }) {
		var topics page.Tallies
		for p := range v.Positions() {
			if !p.Deleted && p.Meeting.Affected() {
				topics.Add(p.Topic)
			}
		}
		tab.Add(v.Group, words.Comma(v.Live()), words.Comma(affected(v)), topics.String())
	}
	return append([]string{""}, tab.Top("  ", "group", "groups")...)
}

func dead(v *topics.GroupView) bool { return v.State == nil || v.State.State == "Dead" }

// rank orders groups: first stranded ones, then other affected ones, then those with positions, then those without.
func rank(v *topics.GroupView) int {
	switch {
	case v.Harmed() > 0:
		return 0
	case affected(v) > 0:
		return 1
	case v.Live() > 0:
		return 2
	}
	return 3
}

func affected(v *topics.GroupView) int { return v.Count((*topics.Meeting).Affected) }

// block shows one group.
func (t *Groups) block(v *topics.GroupView, allAbsent bool) []string {
	lines := page.Lines(page.Wrap("", t.head(v)+words.When(v.Commits() > 0, "; "+words.Quantity(v.Commits(), "commit"))))
	lines.Add(t.members(v)...)
	if s := narrate.PipelineSentence(v); s != "" {
		lines.Wrap("  ", s)
	}
	positions := t.chosen(v)
	shown := positions
	if !t.All && len(shown) > shownPositions {
		shown = shown[:max(shownPositions, min(v.Harmed(), 2*shownPositions))]
	}
	_, pending := v.Len()
	needsOffsets := t.Chosen || allAbsent || v.Harmed()+pending > 0 || t.AsOf != ""
	if len(shown) < len(positions) && !needsOffsets {
		lines.Add(topicTable(positions)...)
		lines.Add("  --full shows each partition")
	} else {
		lines.Add(positionTable(v, shown, allAbsent)...)
		if n := len(positions) - len(shown); n > 0 {
			lines.Add("  … and " + words.Quantity(n, "more partition") + " (--full shows all)")
		}
	}
	lines.Add(explanations(v, positions)...)
	if ms := v.CompleteSinceMs(); t.Chosen && ms > 0 {
		lines.Wrap("  ", "Compaction has removed commits from before "+words.Time(ms)+", so a jump or a move back before then may not show.")
	}
	if n, _ := v.Len(); n > v.Live() && !t.All {
		n -= v.Live()
		lines.Add("  " + words.Count(n, "deleted offset is not shown", "deleted offsets are not shown") + " (--full shows all)")
	}
	return lines
}

// sources says from which replicas the commits were read, and which commits are missing.
func (t *Groups) sources() []string {
	type source struct{ topic, who, why string }
	var sources lists.Groups[source, int32]
	var unread, read, skipped, undecoded words.Phrases
	groups := t.Groups
	partitions := slices.Concat(groups.Partitions, groups.Shares.Partitions)
	for _, p := range partitions {
		who := ""
		if c := p.From; c != nil {
			who = narrate.ReplicaName(c.Broker.Name, c.State)
		}
		sources.Add(source{p.Topic.String(), who, p.Why}, p.Number)
	}
	for s, numbers := range sources.All {
		if s.who == "" {
			unread.Addf("%s %s: %s", s.topic, partitionNumbers(numbers), s.why)
			continue
		}
		if t.All || t.Chosen {
			read.Addf("%s %s from %s: %s", s.topic, partitionNumbers(numbers), s.who, s.why)
		}
	}
	for _, p := range partitions {
		if c := p.From; c != nil && c.Skipped > 0 {
			skipped.Addf("%s of %s could not be read, the first at %s. The commits there are not known",
				words.Count(c.Skipped, "batch or byte range", "batches or byte ranges"), p.Name(), c.SkippedAt)
		}
	}
	for _, topic := range t.Topics() {
		for _, u := range topic.Undecoded {
			undecoded.Addf("%s, such as offset %d of %s: %s", words.Records(u.Count), u.First.Offset, PartitionName(topic.Topic.String(), u.First.Partition), u.Reason)
		}
	}
	paths := t.Paths
	lines := slices.Concat(page.FirstSentences(paths, "Read: ", read), page.FirstSentences(paths, "Not read: ", unread),
		page.FirstSentences(paths, "Skipped: ", skipped), page.FirstSentences(paths, "Not decoded: ", undecoded))
	if n := groups.Thinned; n > 0 && !t.Chosen {
		lines = append(lines, page.Wrap("Left out: ", words.Comma(n)+" intermediate commits, each followed by another within "+words.Duration(float64(max(groups.ThinnedMs, 1000))/1000)+". The final offsets are not affected")...)
	}
	return append(lines, t.missing()...)
}

// Topics are the internal topics that hold positions.
func (t *Groups) Topics() []*topics.InternalTopic {
	return []*topics.InternalTopic{&t.Groups.InternalTopic, &t.Groups.Shares}
}

// missing names the partitions of the internal topics that exist but are not among the inputs.
func (t *Groups) missing() []string {
	var lines page.Lines
	for _, topic := range t.Topics() {
		if t.OnlyHomes && topic.Topic == internaltopic.ConsumerOffsets {
			continue
		}
		for _, cl := range t.clusters() {
			total, have := topic.Total(cl), topic.Readable(cl)
			var not []int32
			for n := range total {
				if !slices.Contains(have, n) {
					not = append(not, n)
				}
			}
			if len(not) > 0 {
				lines.Wrapf("Missing: ", "%s of the %d partitions of %s %s not among the inputs (%s), so the groups stored there are not shown",
					words.Comma(len(not)), total, topic.Topic, words.Plural(len(not), "is", "are"), partitionNumbers(not))
			}
		}
	}
	return lines
}

func (t *Groups) clusters() (out []*model.Cluster) {
	for _, p := range t.Groups.Partitions {
		out = lists.AppendNew(out, p.Cluster)
	}
	return out
}

// OffsetsPartition names partition n of __consumer_offsets.
func OffsetsPartition(n int32) string {
	return PartitionName(internaltopic.ConsumerOffsets.String(), n)
}

func PartitionName(topic string, n int32) string { return topic + "-" + strconv.Itoa(int(n)) }
