package analysis

import (
	"cmp"
	"context"
	"fmt"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/replica"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// txnsScreen lists the transactions of one copy: open ones first, with why they hang or
// do not, then the finished ones.
type txnsScreen struct {
	state.Subject
	ui.Split
	want      string // directory of the copy that is shown first, "" the leader's
	copy      int    // index of all.Copies
	all       *incident.Transactions
	list      []txn
	complete  bool // the finished ones of this copy are all there
	truncated bool // there are more than are kept
	// failed: reading them ended with an error, which the root shows.
	failed bool
}

// txn is what is kept of a transaction: there may be millions.
type txn struct {
	producer, first, last, marker, firstMs, records int64
	epoch                                           int16
	state                                           replica.TransactionState
	open                                            *incident.OpenTransaction // nil if it has ended
}

// maxTxns bounds the finished transactions in memory. The headline says when it is reached.
const maxTxns = 500_000

// NewTxns lists the transactions of the route's copy, else of the leader's.
func NewTxns(w *state.Session, r state.ScreenRoute) ui.Screen {
	s := &txnsScreen{Subject: state.Subject{Session: w, Index: r.Partition, Options: func(o *incident.Options) { o.Transactions, o.Quick = true, false }}}
	if s.Table = ui.NewTable(txnRows(nil, nil, nil), 1); r.Copy != nil {
		s.want = r.Copy.Dir
	}
	return s
}

func (s *txnsScreen) Title() string   { return "transactions" }
func (s *txnsScreen) Command() string { return s.CommandFor("txns", "--all") }

func (s *txnsScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		{Keys: []string{"a"}, Intent: "next-aborted", Help: "next aborted transaction", Hint: "next aborted"},
		{Keys: []string{"A"}, Intent: "previous-aborted", Help: "previous aborted transaction", Hint: "previous"},
		{Keys: []string{"r"}, Intent: "next-replica", Help: "next replica"},
		{Keys: []string{"e"}, Intent: "marker", Help: "end marker of the transaction, or its last record", Hint: "end marker"},
	}
}

// analysedTxns is a partition with its transactions.
type analysedTxns struct {
	p   *incident.Partition
	all *incident.Transactions
}

func (s *txnsScreen) Start() ui.Task {
	s.all, s.list = nil, nil
	judge, inc := s.Load(), s.Session.Source.Incident
	return func(ctx context.Context) any {
		v := judge(ctx)
		p, ok := v.(*incident.Partition)
		if !ok {
			return v
		}
		j := inc.TransactionJudge(incident.TransactionOptions{})
		all := j.Judge(ctx, p)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		all.Errors = append(all.Errors, j.Errors()...)
		return analysedTxns{p, all}
	}
}

// txnChunk is finished transactions, in the order of their markers.
type txnChunk struct {
	list      []txn
	end       bool
	truncated bool
}

func (s *txnsScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case analysedTxns:
		s.Result, s.all, s.copy = v.p, v.all, 0
		for i := range s.all.Copies {
			c := s.all.Copies[i].Copy
			if c.Dir == s.want || s.want == "" && s.Result.Ruling.Leader != nil && c.Broker == *s.Result.Ruling.Leader && c.State == replica.Live {
				s.copy = i
				break
			}
		}
		return s.show(ctl)
	case error:
		s.Err, s.failed = v, s.all != nil
	case txnChunk:
		s.list = append(s.list, v.list...)
		s.complete, s.truncated = v.end, v.truncated
		return s.SetRows(s.newRows())
	}
	return nil
}

func (s *txnsScreen) newRows() *ui.Rows { return txnRows(s.Result, s.all.Copies[s.copy].Copy, s.list) }

func txnRows(p *incident.Partition, c *incident.Copy, list []txn) *ui.Rows {
	stateOf := func(i int) string {
		if x := list[i].open; x != nil {
			return x.StateText()
		}
		return string(list[i].state)
	}
	ended := &incident.OpenTransaction{}
	id := func(i int) string { return cmp.Or(list[i].open, ended).TransactionalID }
	return &ui.Rows{Count: len(list), Columns: []ui.Column{
		ui.TextColumn("state", 0, stateOf),
		ui.NumberColumn("producer", ui.Itoa, func(i int) int64 { return list[i].producer }),
		ui.NumberColumn("epoch", ui.Itoa, func(i int) int16 { return list[i].epoch }),
		ui.OptionalColumn("first", ui.Itoa, "", func(i int) int64 { return list[i].first }),
		ui.OptionalColumn("last", ui.Itoa, "", func(i int) int64 { return list[i].last }),
		ui.OptionalColumn("marker", ui.Itoa, "", func(i int) int64 { return list[i].marker }),
		ui.NumberColumn("records", words.Comma, func(i int) int64 { return list[i].records }),
		clockColumn("began", func(i int) int64 { return list[i].firstMs }),
		ui.TextColumn("transactional id", 30, id),
	}, Severity: func(i int) narrate.Level {
		t := &list[i]
		return max(narrate.LevelOK, narrate.LevelNote.When(t.open != nil || t.state == replica.TransactionAborted), narrate.LevelWarning.When(t.open != nil && t.open.Hanging))
	}, JSON: func(i int) any {
		t := &list[i]
		return map[string]any{
			"type": "transaction", "partition": p.Name, "broker": state.BrokerJSON(c.Broker), "producerId": t.producer, "producerEpoch": t.epoch,
			"state": stateOf(i), "from": ui.OrNil(t.first), "to": ui.OrNil(t.marker), "transactionalId": ui.OrNull(id(i)),
		}
	}}
}

// show begins with the copy that is chosen.
func (s *txnsScreen) show(ctl ui.Control) ui.Task {
	s.list, s.complete, s.truncated, s.failed = nil, false, false, false
	if len(s.all.Copies) == 0 {
		s.complete = true
		return nil
	}
	c := &s.all.Copies[s.copy]
	for i := range c.Open {
		x := &c.Open[i]
		t := txnOf(&x.Transaction)
		t.open = x
		s.list = append(s.list, t)
	}
	s.Reset(s.newRows())
	s.MoveTo(0)
	ctl.Run(s.Rearrange())
	log := c.Copy.Log
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		add := ui.Progress(ctx, "transactions", log.LogEndOffset-log.LogStartOffset, false)
		var list []txn
		n, at, due := 0, log.LogStartOffset, ui.Throttle()
		for t, err := range log.Transactions(ctx) {
			if err != nil {
				return err
			}
			if t.State == replica.TransactionOpen {
				continue // already listed
			}
			if n == maxTxns {
				return txnChunk{list, true, true}
			}
			n++
			list = append(list, txnOf(&t))
			if due() && emit(txnChunk{list: list}) {
				add(max(t.Marker-at, 0))
				list, at = nil, max(at, t.Marker)
			}
		}
		return txnChunk{list, true, false}
	})
}

func txnOf(t *replica.Transaction) txn {
	return txn{producer: t.ProducerID, first: t.First, last: t.Last, marker: t.Marker, firstMs: t.FirstMs, records: t.Records, epoch: t.ProducerEpoch, state: t.State}
}

func (s *txnsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if s.all == nil {
		return nil
	}
	switch in {
	case ui.Open, "marker":
		r := s.Row()
		if r < 0 {
			return nil
		}
		t := &s.list[r]
		at := t.first
		switch {
		case in == "marker" && t.marker < 0:
			at = t.last
		case in == "marker" || at < 0:
			at = t.marker
		}
		if at < 0 {
			ctl.Warn("this replica has no record of this transaction")
			return nil
		}
		s.OpenRecords(s.all.Copies[s.copy].Copy, at, ctl)
		return nil
	case "next-aborted", "previous-aborted":
		by := 1
		if in == "previous-aborted" {
			by = -1
		}
		for i := s.Cursor + by; i >= 0 && i < s.Len(); i += by {
			if s.list[s.At(i)].state == replica.TransactionAborted {
				s.MoveTo(i)
				return nil
			}
		}
		if !s.complete {
			ctl.Notify("no aborted transaction so far; still reading")
			return nil
		}
		ctl.Notify("no further aborted transaction in this direction")
		return nil
	case "next-replica":
		if len(s.all.Copies) < 2 {
			ctl.Notify("there is only one replica")
			return nil
		}
		s.copy = (s.copy + 1) % len(s.all.Copies)
		ctl.Restart()
		return s.show(ctl)
	}
	return s.Split.Handle(in, ctl)
}

func (s *txnsScreen) View(w, h int, st *ui.Theme) string {
	if s.all == nil {
		return s.Waiting(w, st)
	}
	l, text := s.verdict()
	head := append(s.Subject.Head(l, text, w, h, st), st.UnreadPaths(s.all.Errors, w)...)
	if len(s.list) == 0 {
		note := "No transactions."
		if !s.complete {
			note = "No transactions so far."
		}
		return ui.Stack(head, "", st.Dim.Render(note))
	}
	return s.ViewSplit(head, func(i int) narrate.Lines { return s.details(&s.list[i]) }, w, h, st)
}

// verdict is the copy in a sentence.
func (s *txnsScreen) verdict() (narrate.Level, string) {
	if len(s.all.Copies) == 0 {
		return narrate.LevelUnread, "NOT READ: no copy could be read."
	}
	l, text := narrate.TransactionHeadline(s.all, &s.all.Copies[s.copy])
	tail := fmt.Sprintf(" This is replica %d of %d.", s.copy+1, len(s.all.Copies))
	if s.truncated {
		tail += fmt.Sprintf(" Only the first %s finished transactions are listed. kafsck txns --all lists every one.", words.Comma(maxTxns))
	} else if s.failed {
		tail += " Some transactions could not be read."
	} else if !s.complete {
		tail += " Still reading."
	}
	return l, text + tail
}

func (s *txnsScreen) details(t *txn) narrate.Lines {
	if t.open != nil {
		return narrate.OpenTransaction(s.Result, s.all, t.open)
	}
	return narrate.EndedTransaction(&replica.Transaction{
		ProducerID: t.producer, ProducerEpoch: t.epoch, State: t.state, First: t.first, Last: t.last, Marker: t.marker, Records: t.records,
	})
}

func (s *txnsScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "records"}} }
