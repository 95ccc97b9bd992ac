package explain

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// ServerLogs is the answer from server logs alone.
type ServerLogs struct {
	Incidents check.LoggedIncidents
	Starts    []check.FailedStart
	// Full shows every row, and ByPartition gives each truncated partition one.
	Full, ByPartition bool
}

// Limits of the text without --full.
const (
	shownCauses = 4
	shownRows   = 10
)

const moreRows = "… and %s more (--full shows all)"

// Text says what was truncated, which partitions Kafka has given up, and how the last starts ended. What holds for several nodes is said once.
func (x *ServerLogs) Text() (b narrate.Blocks) {
	below := lists.Filter(x.Incidents.Truncations, func(t *check.LoggedTruncation) bool { return t.Offsets > 0 })
	if len(below) > 0 {
		x.truncations(&b, below)
	}
	x.cuts(&b)
	x.otherElections(&b, below)
	x.afterRestart(&b)
	showsLoss := len(b) > 0
	FailedPartitions(&b, x.limit(shownRows), x.Starts...)
	x.starts(&b, showsLoss)
	return b
}

func (x *ServerLogs) limit(rows int) int {
	if x.Full {
		return narrate.NoLimit
	}
	return rows
}

func partitionOf(t *check.LoggedTruncation) string { return fmt.Sprintf("%s-%d", t.Topic, t.Partition) }

func partitionsOf(list []*check.LoggedTruncation) (names []string) {
	for _, t := range list {
		names = append(names, partitionOf(t))
	}
	return slices.Compact(names)
}

func brokersOf(list ...*check.LoggedTruncation) string {
	var ids []int32
	for _, t := range list {
		ids = lists.AppendNew(ids, t.Brokers...)
	}
	return words.If(len(ids) == 0, "a broker", words.Named("broker", words.Each(lists.Distinct(ids)), 5))
}

func leaderOf(e *check.LoggedElection) string {
	return words.If(e.Leader < 0, "a broker", fmt.Sprint("broker ", e.Leader))
}

func (x *ServerLogs) truncations(b *narrate.Blocks, list []*check.LoggedTruncation) {
	first := lists.MinBy(list, func(t *check.LoggedTruncation) int64 { return t.FirstMs })
	last := lists.MaxBy(list, func(t *check.LoggedTruncation) int64 { return t.LastMs })
	names := partitionsOf(list)
	what := words.If(len(names) == 1, names[0]+" below its", words.Partitions(len(names))+" below their")
	b.Headline("LOST?", "%s truncated %s high watermark%s", brokersOf(list...), what, words.Prefixed(", at ", words.Period(first.FirstMs, last.LastMs)))
	var causes narrate.Blocks
	for _, e := range slices.Backward(x.Incidents.Elections) {
		if slices.ContainsFunc(list, func(t *check.LoggedTruncation) bool { return t.Election == e }) {
			causes.Row(2, "after", "the unclean election of %s in %s%s (%s)", leaderOf(e), words.Partitions(e.Partitions), words.Prefixed(", logged at ", words.Period(e.FirstMs, e.LastMs)), e.Source)
		}
	}
	b.List(causes, x.limit(shownCauses), moreRows)
	if others := lists.Filter(list, func(t *check.LoggedTruncation) bool { return t.Election == nil }); len(others) > 0 {
		b.Row(2, "cause", "not known%s: an unclean election that these logs do not show, or a power cut (%s)",
			words.When(len(causes) > 0, " for "+words.Some(partitionsOf(others), 3)), others[0].Source)
	}
	if x.Full || x.ByPartition || len(list) <= 3 {
		b.Table(2, partitionTable(list))
		return
	}
	b.Table(2, topicTable(list))
	b.Text(2, "Details: add --full, or --topic NAME")
}

func partitionTable(list []*check.LoggedTruncation) narrate.Table {
	table := narrate.Table{Header: []string{"PARTITION", ">FROM", ">OFFSETS, AT LEAST", "WHEN", "ON"}}
	for _, t := range list {
		table.Add(partitionOf(t), fmt.Sprint(t.From), words.Comma(t.Offsets), words.TimeOr(t.FirstMs, "-"), cmp.Or(words.Join(t.Brokers, ", "), "-"))
	}
	return table
}

func topicTable(list []*check.LoggedTruncation) narrate.Table {
	byTopic := map[string][]*check.LoggedTruncation{}
	offsets := map[string]int64{}
	for _, t := range list {
		lists.AppendAt(byTopic, t.Topic, t)
		offsets[t.Topic] = verdict.Sum(offsets[t.Topic], t.Offsets)
	}
	topics := lists.SortedKeys(byTopic)
	lists.SortStableBy(topics, func(topic string) int64 { return -offsets[topic] })
	table := narrate.Table{Header: []string{"TOPIC", ">PARTITIONS", ">OFFSETS, AT LEAST"}, Limit: shownRows, More: moreRows}
	for _, topic := range topics {
		table.Add(topic, words.Comma(len(partitionsOf(byTopic[topic]))), words.Comma(offsets[topic]))
	}
	return table
}

// cuts reports the logs that a recovery has truncated.
func (x *ServerLogs) cuts(b *narrate.Blocks) {
	if len(x.Incidents.Cuts) == 0 {
		return
	}
	b.Headline("UNDETERMINED", "the recovery after an unclean stop has cut %s at damaged bytes. That is done, and needs no repair. "+
		"The question is whether records followed, which the disks may show.", words.Count(len(x.Incidents.Cuts), "log", "logs"))
	var rows narrate.Blocks
	for _, c := range x.Incidents.Cuts {
		rows.Row(2, "cut", "%s", DescribeCut(c))
	}
	b.List(rows, x.limit(shownRows), moreRows)
}

// DescribeCut says where and when a recovery has cut a log.
func DescribeCut(c check.LoggedCut) string {
	return fmt.Sprintf("%s at offset %d%s%s (%s)", c.Partition, c.Offset, words.When(c.Broker >= 0, fmt.Sprint(" on broker ", c.Broker)),
		words.Prefixed(", at ", words.TimeOr(c.TimeMs, "")), c.Source)
}

// otherElections reports the truncations above the high watermark, and the elections that no truncation below it follows.
func (x *ServerLogs) otherElections(b *narrate.Blocks, below []*check.LoggedTruncation) {
	var unclean, again narrate.Blocks
	for _, e := range slices.Backward(x.Incidents.Elections) {
		above := lists.Filter(x.Incidents.Truncations, func(t *check.LoggedTruncation) bool { return t.Election == e && t.Offsets == 0 })
		isCause := slices.ContainsFunc(below, func(t *check.LoggedTruncation) bool { return t.Election == e })
		where := words.Partitions(e.Partitions) + words.Prefixed(", logged at ", words.Period(e.FirstMs, e.LastMs))
		switch {
		case len(above) > 0:
			unclean.Headline("LOST?", "%s truncated %s after the unclean election of %s in %s; the logs do not show whether those records were committed (%s)",
				brokersOf(above...), words.Some(partitionsOf(above), 3), leaderOf(e), where, above[0].Source)
		case isCause || !e.ByController:
		case e.IsSameLeader:
			again.Headline("UNDETERMINED", "the last leader was elected again after an unclean stop: %s in %s. If its machine stayed up, and its disks did not fail, that lost nothing. Check with `uptime`.", leaderOf(e), where)
		default:
			unclean.Headline("LOST?", "%s was elected uncleanly in %s; these logs show no truncation after that (%s)", leaderOf(e), where, e.Source)
		}
	}
	b.List(unclean, x.limit(shownCauses), "… and %s earlier elections (--full shows all)")
	b.List(again, x.limit(1), "… and %s earlier ones (--full shows all)")
}

// afterRestart reports the truncations of releases that log no high watermark.
func (x *ServerLogs) afterRestart(b *narrate.Blocks) {
	list := lists.Filter(x.Incidents.Truncations, func(t *check.LoggedTruncation) bool { return t.AfterRestart > 0 && t.Election == nil })
	if len(list) == 0 {
		return
	}
	var offsets int64
	for _, t := range list {
		offsets = verdict.Sum(offsets, t.AfterRestart)
	}
	first := lists.MinBy(list, func(t *check.LoggedTruncation) int64 { return t.FirstMs })
	last := lists.MaxBy(list, func(t *check.LoggedTruncation) int64 { return t.LastMs })
	b.Headline("UNDETERMINED", "%s truncated %s by %s after a restart%s (%s)", brokersOf(list...), words.Some(partitionsOf(list), 3), words.Quantity(offsets, "offset"),
		words.Prefixed(", at ", words.Period(first.FirstMs, last.LastMs)), first.Source)
	b.Text(2, "Before Kafka 0.11 that is normal, but committed records are lost if such a broker leads before it has fetched them again. The disks show that.")
}

// starts says how the last starts ended, the failures first. Nodes with the same cause share its explanation.
func (x *ServerLogs) starts(b *narrate.Blocks, showsLoss bool) {
	type cause struct {
		hasFailed      bool
		says, do, text string
	}
	var groups lists.Groups[cause, check.FailedStart]
	starts := lists.Without(x.Starts, check.FailedStart.IsOnlyAboutPartitions)
	lists.SortStableBy(starts, func(s check.FailedStart) int { return map[bool]int{true: 1}[s.Failure == nil] })
	for _, s := range starts {
		showsNoStart := !s.Begun && !s.Up && s.Source() == ""
		if showsLoss && s.Loss != nil && showsNoStart {
			continue
		}
		if showsLoss && s.Failure == nil && s.Quote != "" {
			if s.Loss != nil && s.Message.Says == s.Loss.Last.Message.Says {
				continue
			}
			if s.Up && !x.Full && slices.Contains(s.Message.Codes, finding.UncleanElectionEstimate) { // an effect of the loss
				s = check.FailedStart{Run: s.Run, Broker: s.Broker}
			}
		}
		if s.Quote == "" {
			groups.Add(cause{hasFailed: s.Failure != nil, text: s.Summary()}, s)
		} else {
			groups.Add(cause{hasFailed: s.Failure != nil, says: s.Message.Says, do: s.Message.Do}, s)
		}
	}
	for c, list := range groups.All {
		first := list[0]
		word := words.If(c.hasFailed, "FAILED", "UNDETERMINED")
		if first.Source() == "" {
			b.Headline(word, "%s", writersOf(list...)+first.Summary())
			continue
		}
		b.Headline(word, "%s", writersOf(first)+first.Summary())
		b.Row(2, "where", "%s", first.Source())
		var others narrate.Blocks
		for _, s := range list[1:] {
			others.Row(2, "likewise", "%s (%s)", writersOf(s)+s.Summary(), s.Source())
		}
		b.List(others, x.limit(shownCauses), moreRows)
		if first.Quote != "" {
			Advice(b, first.Message)
		}
	}
}

// writersOf names the brokers before a statement about them, unless some log does not say whose it is.
func writersOf(starts ...check.FailedStart) string {
	var names []string
	for _, s := range starts {
		if s.Broker != "" {
			names = append(names, s.Broker)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return words.Named("broker", names, 5) + words.When(len(names) < len(starts), ", and logs without a broker id") + ": "
}

// Truncation is the line of JSON for a truncation that server logs show.
type Truncation struct {
	Type           string  `json:"type"`
	Partition      string  `json:"partition"`
	Brokers        []int32 `json:"brokers"`
	From           int64   `json:"from"`
	Offsets        int64   `json:"offsetsBelowHighWatermark"`
	TimeMs         *int64  `json:"timeMs"`
	ElectedLeader  *int32  `json:"electedLeader"`
	ElectionTimeMs *int64  `json:"electionTimeMs"`
	Source         string  `json:"source"`
}

// TruncationOf returns the line for a truncation.
func TruncationOf(t *check.LoggedTruncation) Truncation {
	line := Truncation{Type: "logged-truncation", Partition: partitionOf(t), Brokers: append([]int32{}, t.Brokers...), From: t.From, Offsets: t.Offsets, TimeMs: known(t.FirstMs), Source: t.Source}
	if e := t.Election; e != nil {
		line.ElectedLeader = known(e.Leader)
		line.ElectionTimeMs = known(e.FirstMs)
	}
	return line
}

func known[N int32 | int64](n N) *N {
	if n < 0 {
		return nil
	}
	return &n
}
