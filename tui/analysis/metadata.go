package analysis

import (
	"context"
	"slices"

	"kafsck/incident"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// metadataScreen lists the partitions in the cluster metadata, with their changes of leader. It includes those
// without a directory among the inputs, which is all of them if only a controller was copied.
type metadataScreen struct {
	*ui.List
	w *state.Session
}

type partitionHistory struct {
	h *history.History
	x *history.PartitionHistory
}

// NewMetadata lists the partitions in the cluster metadata.
func NewMetadata(w *state.Session, _ state.ScreenRoute) ui.Screen {
	return &metadataScreen{w: w, List: ui.NewList(1)}
}

func (s *metadataScreen) Title() string   { return "metadata" }
func (s *metadataScreen) Command() string { return s.w.Command("history", "--limit", "0") }

func (s *metadataScreen) Bindings() []ui.Binding {
	return []ui.Binding{ui.Enter("history", "the history of this partition"), batches.MetadataKey(s.w)}
}

const noMetadata = "No copy of the cluster metadata is among these inputs."

func (s *metadataScreen) Start() ui.Task {
	inc := s.w.Source.Incident
	quick := s.w.Source.Quick
	s.Wait("Reading the cluster metadata")
	return ui.Then(func(ctx context.Context) (c ui.Content, _ error) {
		histories := inc.With(func(*incident.Options) {}).Histories(history.HistoryOptions{})
		histories = lists.Without(histories, func(h *history.History) bool { return h.State == nil && len(h.Errors) == 0 })
		if len(histories) == 0 {
			return ui.Content{Empty: noMetadata}, nil
		}
		if err := joinLosses(ctx, inc, histories, quick); err != nil {
			return c, err
		}
		level, headline := narrate.HistoryHeadline(histories...)
		var list []partitionHistory
		for _, h := range histories {
			for _, x := range h.Partitions {
				list = append(list, partitionHistory{h, x})
			}
			if c.Unread = append(c.Unread, h.Errors...); h.State != nil {
				headline += " The inputs have " + h.State.Source.Positions(h.Reach.From, h.Reach.To) + "."
			}
		}
		c.Headlines.At(level, "", headline)
		c.Rows, c.Open = metadataRows(list), func(row int, ctl ui.Control) { ctl.Push(s.historyOf(list[row])) }
		return c, nil
	}, s.Show)
}

// joinLosses reads the logs that show what the unclean elections lost, as kafsck history does.
func joinLosses(ctx context.Context, inc *incident.Incident, histories []*history.History, quick bool) error {
	elections := verdict.NewElections(histories)
	logs := inc.With(func(o *incident.Options) { o.Quick = quick })
	refs := logs.Refs()
	for p := range logs.SomePartitions(ctx, func(i int) bool { return elections.Needed[refs[i].Name] }) {
		elections.Add(p)
	}
	return ctx.Err()
}

// historyOf returns the history screen for a row. If the partition's logs are among the inputs, the screen also says
// what an unclean election lost.
func (s *metadataScreen) historyOf(t partitionHistory) ui.Screen {
	if i := slices.IndexFunc(s.w.Refs, func(ref reader.Ref) bool { return t.isOf(ref.Cluster, ref.Name, ref.TopicID) }); i >= 0 {
		return NewHistory(s.w, state.ScreenRoute{Partition: i})
	}
	return &historyScreen{state.NewPartitionList(s.w, -1), &t}
}

// isOf reports whether t is the history of the given partition. Without topic ids, a name refers to the topic that
// still exists.
func (t partitionHistory) isOf(cluster *model.Cluster, name, topicID string) bool {
	if t.h.Cluster != cluster || t.x.Name != name {
		return false
	}
	if topicID == "" || t.x.TopicID() == "" {
		return t.x.Topic.RemovedAt < 0
	}
	return t.x.TopicID() == topicID
}

func metadataRows(list []partitionHistory) *ui.Rows {
	churn := func(i int) *history.Churn { return &list[i].x.Churn }
	count := ui.BlankIfZero(words.Comma)
	duration := ui.BlankIfZero(func(ms int64) string { return words.Duration(float64(ms) / 1000) })
	return &ui.Rows{Count: len(list), JSON: func(i int) any { return churnJSON(list[i].x) }, Columns: []ui.Column{
		ui.TextColumn("partition", 60, func(i int) string { return list[i].x.Name }),
		ui.NumberColumn("leader", ui.IDOrNone, func(i int) int32 { return list[i].x.Last().Leader }).
			Unless(func(i int) bool { return list[i].x.Topic.RemovedAt >= 0 }, "deleted"),
		ui.IntColumn("epoch", func(i int) int32 { return list[i].x.Last().LeaderEpoch }),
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
			l = max(l, narrate.ElectionLevel(&u))
		}
		return l
	}}
}

func churnJSON(x *history.PartitionHistory) any {
	last := x.Last()
	return ui.Extended(jsonline.ChurnOf(x), map[string]any{
		"leader": last.Leader, "leaderEpoch": last.LeaderEpoch, "isr": last.ISR, "elr": last.ELR, "deleted": x.Topic.RemovedAt >= 0,
		"unclean": x.Churn.Unclean, "shrinks": x.Churn.Shrinks, "expands": x.Churn.Expands,
	})
}
