package timeline

import (
	"cmp"
	"slices"

	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// uncleanElection is the election of one broker in several partitions, which began at an offset of the metadata.
type uncleanElection struct {
	verdict.Event
	offset int64
	// isSameLeader is set if the partitions went back to their last leader.
	isSameLeader bool
}

// uncleanElections returns the unclean elections of a cluster.
func uncleanElections(h *history.History) (list []uncleanElection) {
	for _, isSameLeader := range []bool{false, true} {
		var events verdict.Events
		offsets := map[model.Election]int64{}
		for _, p := range h.Partitions {
			for _, u := range lists.Filter(p.Unclean, func(u history.UncleanElection) bool { return u.SameLeader == isSameLeader }) {
				c := &p.Changes[u.Index]
				election := model.Election{Leader: c.Leader, TimeMs: c.TimeMs}
				events.Add(h.Cluster, p.Topic.Name, p.Name, model.CauseUnclean, &election)
				if first, seen := offsets[election]; !seen || c.Offset < first {
					offsets[election] = c.Offset
				}
			}
		}
		for _, e := range events.List() {
			list = append(list, uncleanElection{e, offsets[model.Election{Leader: e.Leader, TimeMs: e.FromMs}], isSameLeader})
		}
	}
	return list
}

// clusterChanges returns the changes to topics, settings, brokers and controllers, with adjacent gaps joined.
func clusterChanges(h *history.History) (list []history.MetadataEvent) {
	for _, e := range h.Events {
		// A snapshot restates the state and is no event. Directory changes are noise: every broker start reports one.
		if e.FromSnapshot || e.Kind == history.BrokerDirsChanged {
			continue
		}
		last := len(list) - 1
		followsGap := last >= 0 && list[last].Kind == history.MetadataGap && list[last].To == e.Offset
		if followsGap && e.Kind == history.MetadataGap {
			list[last].To = e.To
		} else {
			list = append(list, e)
		}
	}
	return list
}

type eventRow struct {
	offset, timeMs int64
	position, text string
}

// events lists the changes to the cluster and its unclean elections. Only without a limit does it show every record.
func (t *History) events(h *history.History) []string {
	if t.Limit > 0 {
		return t.story(h)
	}
	var list []eventRow
	for _, e := range clusterChanges(h) {
		list = append(list, eventRow{offset: e.Offset, position: e.Numbering.Number(e.Offset), timeMs: e.TimeMs, text: e.Says()})
	}
	for _, e := range uncleanElections(h) {
		text := narrate.BrokerIDs([]int32{e.Leader}) + " elected UNCLEANLY in " + words.Partitions(e.Partitions)
		list = append(list, eventRow{offset: e.offset, position: h.State.Source.Numbering.Number(e.offset), timeMs: e.FromMs, text: text})
	}
	if len(list) == 0 {
		return nil
	}
	slices.SortStableFunc(list, func(a, b eventRow) int { return cmp.Compare(a.offset, b.offset) })
	var times []int64
	for _, e := range list {
		times = append(times, e.timeMs)
	}
	title, cell := page.ClockColumn(times)
	tab := page.Table{Header: []string{title, offsetHeader(h), "EVENT"}, Wrap: true}
	for _, e := range list {
		tab.Add(cell(e.timeMs), e.position, e.text)
	}
	return append([]string{""}, tab.Lines("")...)
}
