package analysis

import (
	"context"
	"strings"
	"time"

	"kafsck/incident"
	"kafsck/internal/answer/jsonline"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// metadataScreen lists the partitions that the cluster metadata know, with how often who
// led: also those without a directory among the inputs, as where only a controller was
// copied.
type metadataScreen struct {
	*ui.Table
	w    *state.Session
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

// NewMetadata lists the partitions in the cluster metadata.
func NewMetadata(w *state.Session, _ state.ScreenRoute) ui.Screen {
	return &metadataScreen{w: w, Table: ui.NewTable(metadataRows(nil), 1)}
}

func (s *metadataScreen) Title() string   { return "metadata" }
func (s *metadataScreen) Command() string { return s.w.Command("history", "--limit", "0") }

func (s *metadataScreen) Start() ui.Task {
	s.all, s.none = nil, ""
	inc := s.w.Source.Incident
	return func(ctx context.Context) any {
		all := &clusterHistories{}
		for _, h := range inc.With(func(*incident.Options) {}).Histories(incident.HistoryOptions{}) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if h.State == nil && len(h.Errors) == 0 {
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

func (s *metadataScreen) Deliver(v any, _ ui.Control) ui.Task {
	all, ok := v.(*clusterHistories)
	if !ok {
		return nil
	}
	s.all = all
	if len(all.histories) == 0 {
		s.none = "No copy of the cluster metadata is among these inputs."
	}
	return s.SetRows(metadataRows(all.list))
}

func (s *metadataScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in != ui.Open {
		return s.Table.Handle(in, ctl)
	}
	r := s.Row()
	if r < 0 || s.all == nil { // while it is read again, the table still has the old rows
		return nil
	}
	t := s.all.list[r]
	// With its logs at hand the history also says what an unclean election threw away.
	for i := range s.w.Refs {
		if ref := &s.w.Refs[i]; ref.Name == t.x.Name && (ref.TopicID == t.x.TopicID() || (ref.TopicID == "" || t.x.TopicID() == "") && t.x.Topic.RemovedAt < 0) && ref.Cluster == t.h.Cluster {
			ctl.Push(newHistoryOf(s.w, i, nil))
			return nil
		}
	}
	ctl.Push(newHistoryOf(s.w, -1, &t))
	return nil
}

func (s *metadataScreen) View(w, h int, st *ui.Theme) string {
	switch {
	case s.none != "":
		return strings.Join(ui.Wrap(s.none, w), "\n")
	case s.all == nil:
		return st.Dim.Render("Reading the cluster metadata …")
	}
	l, text := narrate.HistoryHeadline(s.all.histories...)
	for _, t := range s.all.histories {
		if t.State != nil {
			text += " The inputs have " + t.State.Source.Positions(t.Reach.From, t.Reach.To) + "."
		}
	}
	head := st.Headline(l, text, w, h/3)
	for _, t := range s.all.histories {
		head = append(head, st.UnreadPaths(t.Errors, w)...)
	}
	if len(head) >= h {
		return strings.Join(head[:h], "\n")
	}
	return strings.Join(head, "\n") + "\n" + s.ViewTable(w, h-len(head), st)
}

func metadataRows(list []partitionHistory) *ui.Rows {
	churn := func(i int) *incident.Churn { return &list[i].x.Churn }
	count := ui.BlankIfZero(words.Comma)
	duration := ui.BlankIfZero(func(ms int64) string { return ui.HumanDuration(time.Duration(ms) * time.Millisecond) })
	return &ui.Rows{Count: len(list), JSON: func(i int) any { return churnJSON(list[i].x) }, Columns: []ui.Column{
		ui.TextColumn("partition", 60, func(i int) string { return list[i].x.Name }),
		ui.NumberColumn("leader", leaderID, func(i int) int32 { return list[i].x.Last().Leader }).
			Unless(func(i int) bool { return list[i].x.Topic.RemovedAt >= 0 }, "deleted"),
		ui.NumberColumn("epoch", ui.Itoa, func(i int) int32 { return list[i].x.Last().LeaderEpoch }),
		isrColumn(func(i int) []int32 { return list[i].x.Last().ISR }),
		ui.NumberColumn("unclean", count, func(i int) int { return churn(i).Unclean }),
		ui.NumberColumn("leader changes", count, func(i int) int { return churn(i).LeaderChanges }),
		ui.NumberColumn("shrinks", count, func(i int) int { return churn(i).Shrinks }),
		ui.NumberColumn("expands", count, func(i int) int { return churn(i).Expands }),
		ui.NumberColumn("leaderless", duration, func(i int) int64 { return churn(i).LeaderlessMs }),
		ui.NumberColumn("under min ISR", duration, func(i int) int64 { return *churn(i).UnderMinISRMs }).
			Unless(func(i int) bool { return churn(i).UnderMinISRMs == nil }, "?"),
		ui.TextColumn("topic id", 22, func(i int) string { return list[i].x.TopicID() }),
	}, Severity: func(i int) (l narrate.Level) {
		for _, u := range list[i].x.Unclean {
			l = max(l, narrate.LevelNote, narrate.LevelWarning.When(!u.SameLeader))
		}
		return l
	}}
}

func churnJSON(x *incident.PartitionHistory) any {
	last := x.Last()
	return ui.Extended(jsonline.ChurnOf(x), map[string]any{
		"leader": last.Leader, "leaderEpoch": last.LeaderEpoch, "isr": last.ISR, "elr": last.ELR, "deleted": x.Topic.RemovedAt >= 0,
		"unclean": x.Churn.Unclean, "shrinks": x.Churn.Shrinks, "expands": x.Churn.Expands,
	})
}

func (s *metadataScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "history"}} }
