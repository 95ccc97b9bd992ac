package tui

import (
	"context"
	"fmt"
	"strings"
	"time"

	"kafsck/incident"
	"kafsck/internal/words"
)

// metadataScreen lists the partitions that the cluster metadata know, with how often who
// led: also those without a directory among the inputs, as where only a controller was
// copied.
type metadataScreen struct {
	*table
	w    *session
	all  *clusterHistories // nil until read
	none string            // why there is nothing
}

// clusterHistories is delivered: the histories of all clusters, and their partitions in one
// list.
type clusterHistories struct {
	histories []*incident.History
	list      []partitionHistory
}

type partitionHistory struct {
	h *incident.History
	x *incident.PartitionHistory
}

// newMetadata lists the partitions in the cluster metadata.
func newMetadata(w *session, _ screenRoute) screen {
	return &metadataScreen{w: w, table: newTable(metadataRows(nil), 1)}
}

func (s *metadataScreen) title() string   { return "metadata" }
func (s *metadataScreen) command() string { return s.w.command("history", "--limit", "0") }

func (s *metadataScreen) start() task {
	s.all, s.none = nil, ""
	inc := s.w.source.Incident
	return func(ctx context.Context) any {
		all := &clusterHistories{}
		for _, h := range inc.With(func(*incident.Options) {}).Histories(incident.HistoryOptions{}) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if h.Log == nil && len(h.Errors) == 0 {
				continue
			}
			all.histories = append(all.histories, h)
			for _, x := range h.Partitions {
				all.list = append(all.list, partitionHistory{h, x})
			}
		}
		return all
	}
}

func (s *metadataScreen) deliver(v any, _ control) task {
	all, ok := v.(*clusterHistories)
	if !ok {
		return nil
	}
	s.all = all
	if len(all.histories) == 0 {
		s.none = "No copy of the cluster metadata is among these inputs."
	}
	return s.setRows(metadataRows(all.list))
}

func (s *metadataScreen) handle(in intent, ctl control) task {
	if in != open {
		return s.table.handle(in, ctl)
	}
	r := s.row()
	if r < 0 || s.all == nil { // while it is read again, the table still has the old rows
		return nil
	}
	t := s.all.list[r]
	// With its logs at hand the history also says what an unclean election threw away.
	for i := range s.w.refs {
		if ref := &s.w.refs[i]; ref.Name == t.x.Name && ref.TopicID == t.x.Topic.ID.String() && ref.Cluster == t.h.Cluster {
			ctl.push(newHistoryOf(s.w, i, nil))
			return nil
		}
	}
	ctl.push(newHistoryOf(s.w, -1, &t))
	return nil
}

func (s *metadataScreen) view(w, h int, st *theme) string {
	switch {
	case s.none != "":
		return strings.Join(wrap(s.none, w), "\n")
	case s.all == nil:
		return st.dim.Render("Reading the cluster metadata …")
	}
	l, text := s.verdict()
	head := st.headline(l, text, w, h/3)
	for _, t := range s.all.histories {
		head = append(head, st.unreadPaths(t.Errors, w)...)
	}
	if len(head) >= h {
		return strings.Join(head[:h], "\n")
	}
	return strings.Join(head, "\n") + "\n" + s.viewTable(w, h-len(head), st)
}

// verdict counts what needs a look, and says how far the metadata reach.
func (s *metadataScreen) verdict() (level, string) {
	var unclean, others, leaderless int64
	for _, t := range s.all.list {
		for k := range t.x.Unclean {
			unclean++
			if !t.x.Unclean[k].SameLeader {
				others++
			}
		}
		if t.x.Last().Leader < 0 && t.x.Topic.RemovedAt < 0 {
			leaderless++
		}
	}
	l, text := levelOK, "No unclean election."
	if unclean > 0 {
		l, text = levelNote, words.Count(unclean, "unclean election", "unclean elections")+"; each put back the broker that had led last."
	}
	if others > 0 {
		l, text = levelWarning, fmt.Sprintf("%s, %s of another broker than led last.", words.Count(unclean, "unclean election", "unclean elections"), words.Comma(others))
	}
	if leaderless > 0 {
		text += fmt.Sprintf(" At the end %s no leader.", words.Count(leaderless, "partition has", "partitions have"))
	}
	for _, h := range s.all.histories {
		if h.Log == nil {
			continue
		}
		since := "since the cluster began"
		if !h.Reach.Whole() {
			since = "since " + clock(h.Reach.FromMs)
		}
		text += fmt.Sprintf(" Known %s until %s, metadata offsets %s.", since, clock(h.Reach.ToMs), words.Span(h.Reach.From, h.Reach.To))
	}
	return l, text
}

func metadataRows(list []partitionHistory) *rows {
	churn := func(i int) *incident.Churn { return &list[i].x.Churn }
	count := blankIfZero(words.Comma)
	duration := blankIfZero(func(ms int64) string { return humanDuration(time.Duration(ms) * time.Millisecond) })
	return &rows{count: len(list), json: func(i int) any { return churnJSON(list[i].x) }, columns: []column{
		textColumn("partition", 60, func(i int) string { return list[i].x.Name }),
		numberColumn("leader", leaderID, func(i int) int32 { return list[i].x.Last().Leader }).
			unless(func(i int) bool { return list[i].x.Topic.RemovedAt >= 0 }, "deleted"),
		numberColumn("epoch", itoa, func(i int) int32 { return list[i].x.Last().LeaderEpoch }),
		isrColumn(func(i int) []int32 { return list[i].x.Last().ISR }),
		numberColumn("unclean", count, func(i int) int { return churn(i).Unclean }),
		numberColumn("led by another", count, func(i int) int { return churn(i).LeaderChanges }),
		numberColumn("shrinks", count, func(i int) int { return churn(i).Shrinks }),
		numberColumn("expands", count, func(i int) int { return churn(i).Expands }),
		numberColumn("leaderless", duration, func(i int) int64 { return churn(i).LeaderlessMs }),
		numberColumn("under min ISR", duration, func(i int) int64 { return *churn(i).UnderMinISRMs }).
			unless(func(i int) bool { return churn(i).UnderMinISRMs == nil }, "?"),
		textColumn("topic id", 22, func(i int) string { return list[i].x.Topic.ID.String() }),
	}, severity: func(i int) (l level) {
		for _, u := range list[i].x.Unclean {
			l = max(l, levelNote, levelWarning.when(!u.SameLeader))
		}
		return l
	}}
}

func churnJSON(x *incident.PartitionHistory) any {
	last := x.Last()
	return map[string]any{"partition": x.Name, "topicId": x.Topic.ID.String(), "leader": last.Leader, "leaderEpoch": last.LeaderEpoch, "isr": last.ISR, "elr": last.ELR, "deleted": x.Topic.RemovedAt >= 0,
		"unclean": x.Churn.Unclean, "leaderChanges": x.Churn.LeaderChanges, "shrinks": x.Churn.Shrinks, "expands": x.Churn.Expands, "leaderlessMs": x.Churn.LeaderlessMs, "underMinIsrMs": x.Churn.UnderMinISRMs}
}

func (s *metadataScreen) hints() []keyHint { return []keyHint{{"enter", "history"}} }
