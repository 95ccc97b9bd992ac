package analysis

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/history"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/tui/batches"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// changeList is the history of one partition, and how each change relates to an unclean election.
type changeList struct {
	partitionHistory
	descriptions []string
	// unclean maps the index of a change to the index of its unclean election. enables maps it to the elections that
	// the change made possible by removing their winner from the ISR.
	unclean map[int]int
	enables map[int][]int
}

func listChanges(t partitionHistory) *changeList {
	h, x := t.h, t.x
	f := &changeList{partitionHistory: t, unclean: map[int]int{}, enables: map[int][]int{}}
	for i := range x.Changes {
		f.descriptions = append(f.descriptions, h.Happened(x, i))
	}
	for k := range x.Unclean {
		u := &x.Unclean[k]
		f.unclean[u.Index] = k
		if u.SameLeader {
			continue
		}
		// Find the change that removed the elected broker from the ISR.
		elected := x.Changes[u.Index].Leader
		for i := u.Index - 1; i > 0; i-- {
			if !slices.Contains(x.Changes[i].ISR, elected) && slices.Contains(x.Changes[i-1].ISR, elected) {
				f.enables[i] = append(f.enables[i], k)
				break
			}
		}
	}
	return f
}

func (f *changeList) content() ui.Content {
	one, last := *f.h, f.x.Last()
	one.Partitions = []*history.PartitionHistory{f.x}
	level, elections := narrate.HistoryHeadline(&one)
	c := ui.Content{Unread: f.h.Errors, Rows: historyRows(f), Details: f.details, Open: f.openRecord}
	c.Headlines.At(level, "", fmt.Sprintf("At the end %s leads, in epoch %d with ISR %s. %s", leaderName(last.Leader), last.LeaderEpoch, idsText(last.ISR), elections))
	return c
}

// openRecord shows the metadata record of a change, in the first copy of the log that has it.
func (f *changeList) openRecord(row int, ctl ui.Control) {
	c := &f.x.Changes[row]
	if c.FromSnapshot {
		ctl.Notify("this state comes from a snapshot, so there is no record to show")
		return
	}
	for _, m := range f.h.Copies {
		for _, d := range f.h.Cluster.LogDirs() {
			if d.Metadata == nil || d.Metadata.Dir != m.Dir || c.Offset >= m.Log.EndOffset {
				continue
			}
			if l := batches.LiveLog(d.Metadata); l != nil && l.Segments[0].BaseOffset <= c.Offset {
				ctl.Open(batches.RecordsAt(l, c.Offset))
				return
			}
		}
	}
	ctl.Warn("no segment of the metadata log among these inputs holds offset %d", c.Offset)
}

func (f *changeList) details(i int) (d narrate.Lines) {
	c := &f.x.Changes[i]
	l := f.severity(i)
	d.At(l, "change", f.descriptions[i])
	for _, k := range f.enables[i] {
		u := &f.x.Unclean[k]
		e := &f.x.Changes[u.Index]
		d.At(narrate.LevelWarning, "led to loss", fmt.Sprintf("Broker %d left the ISR here and missed the later records. The unclean election for epoch %d (%s) made it the leader anyway.", e.Leader, e.LeaderEpoch, f.x.Numbering.Position(e.Offset)))
	}
	if k, ok := f.unclean[i]; ok {
		u := &f.x.Unclean[k]
		d = append(d, narrate.UncleanElection(f.x, u)...)
	}
	when := ui.Clock(c.TimeMs) + " by the controller's clock"
	if c.FromSnapshot {
		when = "at or before " + when + " (from a snapshot)"
	}
	d.Add("when", when+"; "+f.x.Numbering.Position(c.Offset)+words.If(c.RaftEpoch < 0, "", fmt.Sprintf(", raft epoch %d", c.RaftEpoch)))
	d.Add("state", fmt.Sprintf("leader %s, epoch %d, partition epoch %d; ISR %s, ELR %s, last known ELR %s, replicas %s", leaderName(c.Leader), c.LeaderEpoch, c.PartitionEpoch, idsText(c.ISR), idsText(c.ELR), idsText(c.LastKnownELR), idsText(c.Replicas)))
	if setting := f.h.TopicConfig(f.x.Topic.Name, c.Offset).OnBroker(c.Leader).Get(clusterstate.MinISR); setting.Dynamic() {
		d.Add("", fmt.Sprintf("min.insync.replicas %d (%s)", setting.Int(), setting.From()))
	}
	if c.Recovering {
		d.Add("", "The leader is still recovering from an unclean election.")
	}
	if c.Uncertain {
		d.At(narrate.LevelWarning, "", "An earlier part of the metadata log is missing or damaged, so these values may be wrong.")
	}
	return d
}

// idsText joins broker ids.
func idsText(list []int32) string { return "[" + words.Join(list, ", ") + "]" }

func leaderName(id int32) string { return words.If(id < 0, "nobody", "broker "+ui.Itoa(id)) }

func (f *changeList) severity(row int) narrate.Level {
	if k, ok := f.unclean[row]; ok {
		return narrate.ElectionLevel(&f.x.Unclean[k])
	}
	if len(f.enables[row]) > 0 {
		return narrate.LevelWarning
	}
	return narrate.LevelNone
}

// happened says what a change did, and how it relates to a loss.
func (f *changeList) happened(row int) string {
	text := f.descriptions[row] + words.If(len(f.enables[row]) > 0, "; this made the loss possible", "")
	if k, ok := f.unclean[row]; ok {
		text += fmt.Sprintf("; unclean, lost: %s", f.x.Unclean[k].Lost)
	}
	return text
}

// isrColumn sorts by the size of the ISR.
func isrColumn(get func(row int) []int32) ui.Column {
	return ui.TextColumn("ISR", 20, func(i int) string { return idsText(get(i)) }).Valued(func(i int) any { return int64(len(get(i))) })
}

// clockColumn shows a time, but compares as milliseconds.
func clockColumn(name string, get func(row int) int64) ui.Column {
	return ui.TextColumn(name, 24, func(i int) string { return ui.Clock(get(i)) }).Valued(func(i int) any { return ui.OrNil(get(i)) }).OfTimes()
}

// historyRows lists the changes of a partition.
func historyRows(f *changeList) *ui.Rows {
	list := f.x.Changes
	return &ui.Rows{Count: len(list), Severity: f.severity, Columns: []ui.Column{
		ui.IntColumn("metadata", func(i int) int64 { return list[i].Offset }),
		clockColumn("time", func(i int) int64 { return list[i].TimeMs }),
		ui.IntColumn("epoch", func(i int) int32 { return list[i].LeaderEpoch }),
		ui.NumberColumn("leader", ui.IDOrNone, func(i int) int32 { return list[i].Leader }),
		isrColumn(func(i int) []int32 { return list[i].ISR }),
		ui.TextColumn("what happened", 120, f.happened).Growing(),
		ui.TextColumn("ELR", 16, func(i int) string { return idsText(list[i].ELR) }),
		ui.TextColumn("replicas", 20, func(i int) string { return idsText(list[i].Replicas) }),
		ui.IntColumn("partition epoch", func(i int) int32 { return list[i].PartitionEpoch }),
	}, JSON: func(i int) any {
		return ui.Extended(jsonline.LeadershipOf(f.x, i), map[string]any{"time": ui.Clock(list[i].TimeMs)})
	}}
}
