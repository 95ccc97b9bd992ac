package analysis

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/words"
	"kafsck/replica/transactions"
	"kafsck/report/jsonline"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// txnsScreen lists the transactions of one copy. Open ones come first, each with the reason why it is or is not
// hanging. Finished ones follow.
type txnsScreen struct {
	state.PartitionList
	want  string // the directory of the copy to show first; "" means the leader's
	all   *txns.Transactions
	judge *txns.TransactionJudge
	copy  int // index into all.Copies
	list  []txn
	// caveat says why the list lacks finished transactions of this copy. It is "" once all are there.
	caveat string
}

// txn holds only a few facts about a transaction, because there may be millions.
type txn struct {
	producer, first, last, marker, firstMs, records int64
	epoch                                           int16
	state                                           transactions.State
	open                                            *txns.OpenTransaction // nil if it has ended
	timeoutMs                                       int32                 // 0 unless it ran into its timeout
}

// maxTxns bounds the finished transactions in memory. The headline says when it is reached.
const maxTxns = 500_000

// NewTxns lists the transactions of the route's copy, else of the leader's. Without a partition, it counts those of each.
func NewTxns(w *state.Session, r state.ScreenRoute) ui.Screen {
	if r.Partition < 0 {
		return &allTxnsScreen{List: ui.NewList(1), w: w}
	}
	s := &txnsScreen{PartitionList: state.NewPartitionList(w, r.Partition)}
	s.Options = func(o *incident.Options) { o.Transactions, o.Quick = true, false }
	if r.Copy != nil {
		s.want = r.Copy.Dir
	}
	return s
}

func (s *txnsScreen) Title() string   { return "transactions" }
func (s *txnsScreen) Command() string { return s.CommandFor("txns", "--all") }

func (s *txnsScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		ui.Enter("records", "the first record"),
		ui.Key("a", "next aborted", "next aborted transaction", func(ctl ui.Control) { s.toAborted(1, ctl) }),
		ui.Key("A", "previous", "previous aborted transaction", func(ctl ui.Control) { s.toAborted(-1, ctl) }),
		ui.Key("r", "next replica", "next replica", s.nextReplica),
		ui.Key("e", "end marker", "end marker of the transaction, or its last record", func(ctl ui.Control) {
			if row := s.Row(); row >= 0 {
				s.openAt(max(s.list[row].marker, s.list[row].last), ctl)
			}
		}),
	}
}

func (s *txnsScreen) Start() ui.Task {
	inc := s.Session.Source.Incident
	return s.Load(func(p *model.Partition) ui.Task {
		judge := inc.TransactionJudge(txns.TransactionOptions{})
		s.judge = judge
		return ui.Then(func(ctx context.Context) (*txns.Transactions, error) {
			all := judge.Judge(ctx, p)
			all.Errors = append(all.Errors, judge.Errors()...)
			return all, nil
		}, s.begin)
	})
}

// begin shows the copy that was asked for.
func (s *txnsScreen) begin(all *txns.Transactions) ui.Task {
	if s.all, s.copy = all, 0; len(all.Copies) == 0 {
		return s.Show(s.Headed(narrate.LevelUnread, "NOT READ: no copy could be read."))
	}
	for i, c := range slices.Backward(all.Copies) {
		if c.Copy.Dir == s.want || s.want == "" && c.Copy == s.Result.Ruling.LeaderCopy {
			s.copy = i
		}
	}
	return s.read()
}

// Deliver receives the finished transactions, which arrive in the order of their markers.
func (s *txnsScreen) Deliver(v any, _ ui.Control) ui.Task {
	switch v := v.(type) {
	case txnChunk:
		s.list, s.caveat = append(s.list, v.list...), v.caveat
	case error:
		if s.caveat = "Some transactions could not be read."; s.Waiting() != "" { // there is no list yet to show the caveat on
			return nil
		}
	}
	return s.show()
}

type txnChunk struct {
	list   []txn
	caveat string
}

func (s *txnsScreen) show() ui.Task {
	shown, list := &s.all.Copies[s.copy], s.list
	level, headline := narrate.TransactionHeadline(s.all, shown)
	c := s.Headed(level, fmt.Sprintf("%s This is replica %d of %d. %s", headline, s.copy+1, len(s.all.Copies), s.caveat))
	c.Unread = append(c.Unread, s.all.Errors...)
	c.Rows, c.Empty = txnRows(s.Result, shown.Copy, list), words.If(s.caveat == "", "No transactions.", "No transactions so far.")
	c.Details = func(row int) narrate.Lines { return s.details(&list[row]) }
	c.Open = func(row int, ctl ui.Control) {
		if t := &list[row]; t.first >= 0 {
			s.openAt(t.first, ctl)
		} else {
			s.openAt(t.marker, ctl)
		}
	}
	return s.Show(c)
}

func txnRows(p *model.Partition, c *model.Copy, list []txn) *ui.Rows {
	stateOf := func(i int) string {
		if x := list[i].open; x != nil {
			return x.StateText()
		}
		return string(list[i].state)
	}
	ended := &txns.OpenTransaction{}
	id := func(i int) string { return cmp.Or(list[i].open, ended).TransactionalID }
	return &ui.Rows{Count: len(list), Columns: []ui.Column{
		ui.TextColumn("state", 0, func(i int) string { return words.If(list[i].timeoutMs > 0, "timed out", stateOf(i)) }),
		ui.IntColumn("producer", func(i int) int64 { return list[i].producer }),
		ui.IntColumn("epoch", func(i int) int16 { return list[i].epoch }),
		ui.OptionalColumn("first", ui.Itoa, "", func(i int) int64 { return list[i].first }),
		ui.OptionalColumn("last", ui.Itoa, "", func(i int) int64 { return list[i].last }),
		ui.OptionalColumn("marker", ui.Itoa, "", func(i int) int64 { return list[i].marker }),
		ui.CountColumn("records", func(i int) int64 { return list[i].records }),
		clockColumn("began", func(i int) int64 { return list[i].firstMs }),
		ui.TextColumn("transactional id", 30, id),
	}, Severity: func(i int) narrate.Level {
		t := &list[i]
		return max(narrate.LevelOK, narrate.LevelNote.When(t.open != nil || t.state == transactions.Aborted), narrate.LevelWarning.When(t.open != nil && t.open.Hanging))
	}, JSON: func(i int) any {
		t := &list[i]
		return map[string]any{
			"type": "transaction", "partition": p.Name, "broker": jsonline.BrokerOf(c.Broker), "producerId": t.producer, "producerEpoch": t.epoch,
			"state": stateOf(i), "from": ui.OrNil(t.first), "to": ui.OrNil(t.marker), "transactionalId": jsonline.Text(id(i)),
		}
	}}
}

// read lists the open transactions of the current copy, and returns the task that adds the finished ones.
func (s *txnsScreen) read() ui.Task {
	const reading = "Still reading."
	c := &s.all.Copies[s.copy]
	s.list, s.caveat = nil, reading
	for i := range c.Open {
		t := txnOf(&c.Open[i].Transaction)
		t.open = &c.Open[i]
		s.list = append(s.list, t)
	}
	s.Reset(&ui.Rows{})
	s.MoveTo(0)
	s.Wait("Reading the transactions")
	log := c.Copy.Log
	judge := s.judge
	p := s.Result
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		add := ui.Progress(ctx, "transactions", log.LogEndOffset-log.LogStartOffset, false)
		emit(txnChunk{nil, reading})
		var list []txn
		n, at, due := 0, log.LogStartOffset, ui.Throttle()
		for t, err := range log.Transactions(ctx) {
			if err != nil {
				return err
			}
			if t.State == transactions.Open {
				continue // already listed
			}
			if n == maxTxns {
				return txnChunk{list, "Only the first " + words.Comma(maxTxns) + " finished transactions are listed. kafsck txns --all lists every one."}
			}
			n++
			row := txnOf(&t)
			if x, timedOut := judge.TimeoutOf(ctx, p, &t); timedOut {
				row.timeoutMs = x.TimeoutMs
			}
			list = append(list, row)
			if due() && emit(txnChunk{list, reading}) {
				add(max(t.Marker-at, 0))
				list, at = nil, max(at, t.Marker)
			}
		}
		return txnChunk{list, ""}
	})
}

func txnOf(t *transactions.Transaction) txn {
	return txn{producer: t.ProducerID, first: t.First, last: t.Last, marker: t.Marker, firstMs: t.FirstMs, records: t.Records, epoch: t.ProducerEpoch, state: t.State}
}

func (s *txnsScreen) openAt(offset int64, ctl ui.Control) {
	if offset < 0 {
		ctl.Warn("this replica has no record of this transaction")
	} else {
		s.OpenRecords(s.all.Copies[s.copy].Copy, offset, ctl)
	}
}

func (s *txnsScreen) toAborted(step int, ctl ui.Control) {
	if !s.Find(step, func(row int) bool { return s.list[row].state == transactions.Aborted }) {
		ctl.Notify("no further aborted transaction in this direction%s", words.If(s.caveat == "", "", " so far"))
	}
}

func (s *txnsScreen) nextReplica(ctl ui.Control) {
	if len(s.all.Copies) < 2 {
		ctl.Notify("there is only one replica")
		return
	}
	s.copy = (s.copy + 1) % len(s.all.Copies)
	ctl.Restart()
	ctl.Run(s.read())
}

func (s *txnsScreen) details(t *txn) narrate.Lines {
	if t.open != nil {
		return narrate.OpenTransaction(s.Result, s.all, t.open)
	}
	lines := narrate.EndedTransaction(&transactions.Transaction{
		ProducerID: t.producer, ProducerEpoch: t.epoch, State: t.state, First: t.first, Last: t.last, Marker: t.marker, Records: t.records,
	})
	if t.timeoutMs > 0 {
		lines.Add("timed out", fmt.Sprintf("it was open for longer than its transaction.timeout.ms of %d", t.timeoutMs))
	}
	return lines
}
