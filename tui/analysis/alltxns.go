package analysis

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// allTxnsScreen lists the partitions that have transactions, those with hanging or open ones first.
type allTxnsScreen struct {
	*ui.List
	w    *state.Session
	list []partitionTxns
}

// partitionTxns counts the transactions of the copy that a partition's screen shows first.
type partitionTxns struct {
	index              int
	copy               *model.Copy // nil unless a transaction hangs there
	open, hanging      int
	stopsAt            int64 // where read_committed consumers stop; -1 if no transaction is open
	aborted, committed int64 // -1 if a quick read has not counted them
}

func (s *allTxnsScreen) Title() string   { return "transactions" }
func (s *allTxnsScreen) Command() string { return s.w.Command("txns") }

func (s *allTxnsScreen) Bindings() []ui.Binding {
	return []ui.Binding{ui.Enter("transactions", "the transactions of this partition")}
}

func (s *allTxnsScreen) Partition() int {
	if s.Row() < 0 {
		return -1
	}
	return s.list[s.Row()].index
}

func (s *allTxnsScreen) Start() ui.Task {
	s.Wait("Checking the transactions")
	source := s.w.Source
	var list []partitionTxns
	read := func(ctx context.Context) (c ui.Content, _ error) {
		progress := ui.Progress(ctx, "checking the transactions", 0, true)
		inc := source.Incident.With(func(o *incident.Options) {
			o.Progress = progress
			o.Transactions = true
			o.Quick = source.Quick
		})
		judge := inc.TransactionJudge(txns.TransactionOptions{})
		index := 0
		isQuick := false
		for p := range inc.Partitions(ctx) {
			all := judge.Judge(ctx, p)
			c.Unread = slices.Concat(c.Unread, p.Errors, all.Errors)
			isQuick = isQuick || state.UnreadBytes(p) > 0
			if all.Any() {
				list = append(list, countTxns(index, p, all))
			}
			index++
		}
		c.Unread = append(c.Unread, judge.Errors()...)
		if isQuick {
			c.Notes.At(narrate.LevelNote, "", "Quick read: of large logs, only the open transactions are counted. Press enter for all of them.")
		}
		return c, ctx.Err()
	}
	return ui.Then(read, func(c ui.Content) ui.Task {
		slices.SortStableFunc(list, func(a, b partitionTxns) int { return cmp.Or(b.hanging-a.hanging, b.open-a.open) })
		s.list = list
		c.Headlines = txnsHeadline(list)
		c.Rows = s.rows(list)
		c.Empty = "No partition with a transaction was found."
		c.Open = func(row int, ctl ui.Control) {
			ctl.Open(state.ScreenRoute{Screen: state.ToTxns, Partition: list[row].index, Copy: list[row].copy})
		}
		return s.Show(c)
	})
}

// countTxns prefers a replica on which a transaction hangs to the leader's.
func countTxns(index int, p *model.Partition, all *txns.Transactions) partitionTxns {
	hangs := func(t txns.OpenTransaction) bool { return t.Hanging }
	shown, found := lists.Find(all.Copies, func(c txns.CopyTransactions) bool { return c.Copy == p.Ruling.LeaderCopy })
	if !found {
		shown = all.Copies[0]
	}
	row := partitionTxns{index: index, stopsAt: -1, aborted: -1, committed: -1}
	for _, c := range all.Copies {
		if c.Copy.State == replica.Live && slices.ContainsFunc(c.Open, hangs) && !slices.ContainsFunc(shown.Open, hangs) {
			shown = c
		}
	}
	row.hanging = len(lists.Filter(shown.Open, hangs))
	row.open = len(shown.Open) - row.hanging
	if row.hanging > 0 {
		row.copy = &model.Copy{Dir: shown.Copy.Dir} // The entire copy would keep its log in memory.
	}
	if len(shown.Open) > 0 {
		row.stopsAt = shown.LastStable
	}
	if shown.Copy.Log.UnreadBytes() == 0 {
		row.aborted = shown.Aborted
		row.committed = shown.Committed
	}
	return row
}

func txnsHeadline(list []partitionTxns) (out narrate.Lines) {
	var open, hanging int
	for _, p := range list {
		open += min(p.open, 1)
		hanging += min(p.hanging, 1)
	}
	if hanging > 0 {
		out.At(narrate.LevelWarning, "", fmt.Sprintf("HANGING: %s a transaction that nothing will end.", words.Count(hanging, "partition has", "partitions have")))
	}
	if open > 0 {
		out.Add("", fmt.Sprintf("OPEN: %s an open transaction, which is normal while a producer is running.", words.Count(open, "partition has", "partitions have")))
	}
	if len(out) == 0 && len(list) > 0 {
		out.Add("", "No open transaction was found.")
	}
	return out
}

func (s *allTxnsScreen) rows(list []partitionTxns) *ui.Rows {
	refs := s.w.Refs
	return &ui.Rows{Count: len(list), Columns: []ui.Column{
		ui.TextColumn("partition", 40, func(i int) string { return refs[list[i].index].Name }),
		ui.NumberColumn("hanging", ui.BlankIfZero(words.Comma), func(i int) int { return list[i].hanging }),
		ui.NumberColumn("open", ui.BlankIfZero(words.Comma), func(i int) int { return list[i].open }),
		ui.OptionalColumn("last stable", ui.Itoa, "", func(i int) int64 { return list[i].stopsAt }),
		ui.OptionalColumn("aborted", words.Comma, "?", func(i int) int64 { return list[i].aborted }),
		ui.OptionalColumn("committed", words.Comma, "?", func(i int) int64 { return list[i].committed }),
	}, Severity: func(i int) narrate.Level {
		return max(narrate.LevelOK, narrate.LevelNote.When(list[i].open > 0), narrate.LevelWarning.When(list[i].hanging > 0))
	}, JSON: func(i int) any {
		p := &list[i]
		return map[string]any{
			"partition": refs[p.index].Name, "hanging": p.hanging, "open": p.open, "lastStableOffset": ui.OrNil(p.stopsAt),
			"aborted": ui.OrNil(p.aborted), "committed": ui.OrNil(p.committed),
		}
	}}
}
