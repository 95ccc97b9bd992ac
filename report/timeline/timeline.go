package timeline

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"kafsck/incident/history"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// Timeline prints all timestamped events in order.
type Timeline struct {
	Events  []history.TimelineEvent
	Notes   []string
	Options history.TimelineOptions
	Limit   int // maximum number of rows; 0 means no limit
}

// clockOf names the clock that an event's time comes from: "controller 3", "client", "file on 2".
func clockOf(e *history.TimelineEvent) string {
	switch {
	case e.Clock == history.NoClock:
		return "no time"
	case e.ClockOf < 0:
		return string(e.Clock)
	case e.Clock == history.FileClock:
		return fmt.Sprintf("file, broker %d", e.ClockOf)
	}
	return fmt.Sprintf("%s %d", e.Clock, e.ClockOf)
}

// lines returns the table and the caveats about its clocks.
func (t *Timeline) lines() []string {
	events := onlyBatches(lists.Without(t.Events, func(e history.TimelineEvent) bool { return e.Joined }))
	var times []int64
	for i := range events {
		times = append(times, events[i].TimeMs)
	}
	title, cell := page.ClockColumn(times)
	tab := page.Table{Header: []string{title, "CLOCK", "PARTITION", ">METADATA", "WHAT HAPPENED"}, Wrap: true}
	ranks := ranksOf(events)
	rows := shownRows(len(events), t.Limit, func(i int) importance { return ranks[i] })
	hidden := hiddenElections(events, rows)
	for _, i := range rows {
		e := &events[i]
		at := ""
		if e.MetadataOffset >= 0 {
			at = e.Cluster.Numbering().Number(e.MetadataOffset)
		}
		says := visible.Clip(visible.Escape(e.Says), maxEventText)
		if e.Backwards {
			says += " (its time is earlier than the previous row's; shown in log order)"
		}
		if all := hidden[i]; all > 0 {
			says += "; one of " + words.Partitions(all) + " in this election"
		}
		tab.Add(cell(e.TimeMs), clockOf(e), e.Partition, at, says)
	}
	if n := len(events) - len(rows); n > 0 {
		tab.Note("… " + words.Quantity(n, "more row") + ", all with --limit 0, --csv or --json")
	}
	out := page.Lines{""}
	if len(rows) == 0 {
		out.Add("Nothing has a timestamp.")
	} else {
		out.Add(tab.Lines("")...)
	}
	out.Add("")
	remark := func(prose string) { out.Wrap("", prose) }
	remark("The CLOCK column says whose clock gave the time, and clocks may differ. A client time is set by the producer, and copying may have changed a file time. Metadata rows are always in log order.")
	if ids := t.Options.Skewed(); len(ids) > 0 {
		var parts words.Phrases
		for _, id := range ids {
			parts.Addf("%s for broker %d", t.Options.Skew[id], id)
		}
		remark("Clock skew subtracted: " + words.List(parts) + "; --json and --csv also have the original times.")
	}
	for _, n := range t.Notes {
		remark("Note: " + visible.Escape(n) + ".")
	}
	return out
}

// occasionOf is the same for the rows that one event has in several partitions.
func occasionOf(e *history.TimelineEvent) string {
	return fmt.Sprint(e.Kind, e.Brokers, e.TimeMs/1000)
}

// hiddenElections counts all partitions of each unclean election of which some rows are left out. The key is its first shown row.
func hiddenElections(events []history.TimelineEvent, shown []int) map[int]int {
	all := map[string]int{}
	for e := range lists.Pointers(events) {
		if e.Kind == history.TimeUnclean {
			all[occasionOf(e)]++
		}
	}
	var rows lists.Groups[string, int]
	for _, i := range shown {
		rows.Add(occasionOf(&events[i]), i)
	}
	counts := map[int]int{}
	for occasion, list := range rows.All {
		if all[occasion] > len(list) {
			counts[list[0]] = all[occasion]
		}
	}
	return counts
}

// ranksOf weighs the rows. An election has a row for each of its partitions, and a few of those stand for the others.
func ranksOf(events []history.TimelineEvent) (ranks []importance) {
	seen := map[string]int{}
	for e := range lists.Pointers(events) {
		rank := routine
		switch e.Kind {
		case history.TimeUnclean, history.BrokerFenced, history.MetadataGap:
			rank = essential
		case history.TimeTrace, history.TimeSetAside, history.TimeDeletion, history.TopicDeleted:
			rank = important
		case history.TimeLeadership, history.BrokerRegistered:
			rank = notable
		case history.FeatureSet, history.TopicCreated:
			rank = setup
		}
		alike := occasionOf(e)
		seen[alike]++
		if e.Partition != "" && seen[alike] > page.FewPartitions {
			rank = routine
		}
		ranks = append(ranks, rank)
	}
	return ranks
}

// onlyBatches merges the rows for the first and last batch of an epoch if they are the same batch.
func onlyBatches(all []history.TimelineEvent) (out []history.TimelineEvent) {
	for _, e := range all {
		if n := len(out); n > 0 && e.Kind == history.TimeLastWrite && out[n-1].Kind == history.TimeFirstWrite && sameBatch(&e, &out[n-1]) {
			out[n-1].Says = e.SaysIfOnly
			continue
		}
		out = append(out, e)
	}
	return out
}

func sameBatch(a, b *history.TimelineEvent) bool {
	return a.Partition == b.Partition && a.TopicID == b.TopicID && a.From == b.From && a.To == b.To && a.Epoch == b.Epoch && a.TimeMs == b.TimeMs && slices.Equal(a.Brokers, b.Brokers)
}

// maxEventText limits the text of a row. Server log lines can be long; --csv and --json have them in full.
const maxEventText = 160

// CSV writes the rows for a spreadsheet, with a line of names first.
func (t *Timeline) CSV(w io.Writer) error {
	rows := [][]string{{"time", "timeMs", "rawTimeMs", "clock", "clockOf", "kind", "partition", "topicId", "brokers", "metadataOffset", "from", "to", "leaderEpoch", "outOfOrder", "what", "source"}}
	for _, e := range t.Events {
		number := func(n int64) string {
			return words.NumberOr(n, "")
		}
		when := ""
		if e.TimeMs >= 0 {
			when = time.UnixMilli(e.TimeMs).UTC().Format("2006-01-02T15:04:05.000Z")
		}
		var brokers words.Phrases
		for _, b := range e.Brokers {
			brokers.Add(visible.Escape(b.Name))
		}
		rows = append(rows, []string{when, number(e.TimeMs), number(e.RawMs), string(e.Clock), number(int64(e.ClockOf)), e.Kind, visible.Escape(e.Partition), e.TopicID, strings.Join(brokers, " "),
			number(e.MetadataOffset), number(e.From), number(e.To), number(int64(e.Epoch)), fmt.Sprint(e.Backwards), visible.Escape(e.Says), visible.Escape(e.Source)})
	}
	for _, row := range rows {
		for i := range row {
			row[i] = visible.Cell(row[i])
		}
	}
	return csv.NewWriter(w).WriteAll(rows)
}
