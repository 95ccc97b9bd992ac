package tui

import (
	"cmp"
	"context"
	"fmt"

	"kafsck/incident"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
)

// txnsScreen lists the transactions of one copy: open ones first, with why they hang or
// do not, then the finished ones.
type txnsScreen struct {
	subject
	split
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

// maxTxns bounds the finished transactions that are kept; more are told, not dropped in
// silence.
const maxTxns = 500_000

// newTxns lists the transactions of the route's copy, else of the leader's.
func newTxns(w *session, r screenRoute) screen {
	s := &txnsScreen{subject: subject{session: w, index: r.partition, options: func(o *incident.Options) { o.Transactions = true }}}
	if s.table = newTable(txnRows(nil, nil, nil), 1); r.copy != nil {
		s.want = r.copy.Dir
	}
	return s
}

func (s *txnsScreen) title() string   { return "transactions" }
func (s *txnsScreen) command() string { return s.commandFor("txns", "--all") }

func (s *txnsScreen) bindings() []binding {
	return []binding{
		{keys: []string{"a"}, intent: "next-aborted", help: "next aborted transaction", hint: "next aborted"},
		{keys: []string{"A"}, intent: "previous-aborted", help: "previous aborted transaction", hint: "previous"},
		{keys: []string{"r"}, intent: "next-replica", help: "next replica"},
		{keys: []string{"e"}, intent: "marker", help: "end marker of the transaction, or its last record", hint: "end marker"},
	}
}

// analysedTxns is a story with its transactions judged.
type analysedTxns struct {
	p   *incident.Partition
	all *incident.Transactions
}

func (s *txnsScreen) start() task {
	s.all, s.list = nil, nil
	judge, inc := s.load(), s.session.source.Incident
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

func (s *txnsScreen) deliver(v any, ctl control) task {
	switch v := v.(type) {
	case analysedTxns:
		s.result, s.all, s.copy = v.p, v.all, 0
		for i := range s.all.Copies {
			c := s.all.Copies[i].Copy
			if c.Dir == s.want || s.want == "" && s.result.Ruling.Leader != nil && c.Broker == *s.result.Ruling.Leader && c.State == replica.Live {
				s.copy = i
				break
			}
		}
		return s.show(ctl)
	case error:
		s.err, s.failed = v, s.all != nil
	case txnChunk:
		s.list = append(s.list, v.list...)
		s.complete, s.truncated = v.end, v.truncated
		return s.setRows(s.newRows())
	}
	return nil
}

func (s *txnsScreen) newRows() *rows { return txnRows(s.result, s.all.Copies[s.copy].Copy, s.list) }

func txnRows(p *incident.Partition, c *incident.Copy, list []txn) *rows {
	stateOf := func(i int) string {
		if x := list[i].open; x != nil {
			return x.StateText()
		}
		return string(list[i].state)
	}
	ended := &incident.OpenTransaction{}
	id := func(i int) string { return cmp.Or(list[i].open, ended).TransactionalID }
	return &rows{count: len(list), columns: []column{
		textColumn("state", 0, stateOf),
		numberColumn("producer", itoa, func(i int) int64 { return list[i].producer }),
		numberColumn("epoch", itoa, func(i int) int16 { return list[i].epoch }),
		optionalColumn("first", itoa, "", func(i int) int64 { return list[i].first }),
		optionalColumn("last", itoa, "", func(i int) int64 { return list[i].last }),
		optionalColumn("marker", itoa, "", func(i int) int64 { return list[i].marker }),
		numberColumn("records", words.Comma, func(i int) int64 { return list[i].records }),
		clockColumn("began", func(i int) int64 { return list[i].firstMs }),
		textColumn("transactional id", 30, id),
	}, severity: func(i int) level {
		t := &list[i]
		return max(levelOK, levelNote.when(t.open != nil || t.state == replica.TransactionAborted), levelWarning.when(t.open != nil && t.open.Hanging))
	}, json: func(i int) any {
		t := &list[i]
		return map[string]any{
			"type": "transaction", "partition": p.Name, "broker": brokerJSON(c.Broker), "producerId": t.producer, "producerEpoch": t.epoch,
			"state": stateOf(i), "from": orNil(t.first), "to": orNil(t.marker), "transactionalId": orNull(id(i)),
		}
	}}
}

// show begins with the copy that is chosen.
func (s *txnsScreen) show(ctl control) task {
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
	s.reset(s.newRows())
	s.moveTo(0)
	ctl.run(s.rearrange())
	log := c.Copy.Log
	return stream(func(ctx context.Context, emit func(any) bool) any {
		add := progress(ctx, "transactions", log.LogEndOffset-log.LogStartOffset, false)
		var list []txn
		n, at, due := 0, log.LogStartOffset, throttle()
		for t, err := range log.Transactions(ctx) {
			if err != nil {
				return err
			}
			if t.State == replica.TransactionOpen {
				continue // told already, and judged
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

func (s *txnsScreen) handle(in intent, ctl control) task {
	if s.all == nil {
		return nil
	}
	switch in {
	case open, "marker":
		r := s.row()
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
			ctl.warn("none of its records is in this copy")
			return nil
		}
		s.openOffset(s.all.Copies[s.copy].Copy, at, ctl)
		return nil
	case "next-aborted", "previous-aborted":
		by := 1
		if in == "previous-aborted" {
			by = -1
		}
		for i := s.cursor + by; i >= 0 && i < s.len(); i += by {
			if s.list[s.at(i)].state == replica.TransactionAborted {
				s.moveTo(i)
				return nil
			}
		}
		if !s.complete {
			ctl.notify("no aborted transaction so far; still reading")
			return nil
		}
		ctl.notify("no further aborted transaction in this direction")
		return nil
	case "next-replica":
		if len(s.all.Copies) < 2 {
			ctl.notify("there is one replica only")
			return nil
		}
		s.copy = (s.copy + 1) % len(s.all.Copies)
		ctl.restart()
		return s.show(ctl)
	}
	return s.split.handle(in, ctl)
}

func (s *txnsScreen) view(w, h int, st *theme) string {
	if s.all == nil {
		return s.waiting(w, st)
	}
	l, text := s.verdict()
	head := append(s.subject.head(l, text, w, h, st), st.unreadPaths(s.all.Errors, w)...)
	if len(s.list) == 0 {
		note := "No transactions."
		if !s.complete {
			note = "No transactions so far; reading."
		}
		return stack(head, "", st.dim.Render(note))
	}
	return s.viewSplit(head, func(i int) detailLines { return s.details(&s.list[i]) }, w, h, st)
}

// verdict is the copy in a sentence.
func (s *txnsScreen) verdict() (level, string) {
	if len(s.all.Copies) == 0 {
		return levelUnread, "NOT READ: no copy could be read."
	}
	c := &s.all.Copies[s.copy]
	hanging := 0
	for i := range c.Open {
		if c.Open[i].Hanging {
			hanging++
		}
	}
	who := fmt.Sprintf("Broker %s (replica %d of %d)", c.Copy.Broker.Name, s.copy+1, len(s.all.Copies))
	tail := fmt.Sprintf(" %s, %s, %d open. Read-committed consumers stop at offset %d of %d.", words.Count(c.Committed, "committed", "committed"), words.Count(c.Aborted, "aborted", "aborted"), len(c.Open), c.LastStable, c.Copy.Log.LogEndOffset)
	if s.truncated {
		tail += fmt.Sprintf(" Only the first %s finished ones are listed; kafsck txns --all has all.", words.Comma(maxTxns))
	} else if s.failed {
		tail += " Not all could be read."
	} else if !s.complete {
		tail += " Still reading."
	}
	if s.all.MissingCount > 0 {
		tail += fmt.Sprintf(" %s on one replica and not on another.", words.Count(s.all.MissingCount, "marker is", "markers are"))
	}
	switch {
	case hanging > 0:
		return levelWarning, fmt.Sprintf("HANGING: %s. %s:%s", words.Count(hanging, "transaction that nothing will end", "transactions that nothing will end"), who, tail)
	case s.all.Counts():
		return levelWarning, fmt.Sprintf("MARKERS DIFFER. %s:%s", who, tail)
	}
	return levelOK, who + ":" + tail
}

func (s *txnsScreen) details(t *txn) (d detailLines) {
	if t.open == nil {
		switch {
		case t.first < 0:
			d.add(string(t.state), "producer %d: only its marker at offset %d is in this copy", t.producer, t.marker)
		default:
			d.add(string(t.state), "producer %d, epoch %d: %s at offsets %s, %s marker at offset %d", t.producer, t.epoch, words.Count(t.records, "record", "records"), words.Span(t.first, max(t.last, t.first)+1), markerWord(t.state), t.marker)
		}
		if t.state == replica.TransactionAborted {
			d.add("", "read_committed consumers do not see its records; read_uncommitted ones do")
		}
		return d
	}
	x := t.open
	l := levelNote
	if x.Hanging {
		l = levelWarning
	}
	d.at(l, x.StateText(), "producer %d, epoch %d, from offset %d on: %s", x.ProducerID, x.ProducerEpoch, x.First, x.Why)
	if x.Uncertain != "" {
		d.at(levelWarning, "uncertain", "%s", x.Uncertain)
	}
	if x.Decision != "" {
		d.add("coordinator", "it decided: %s; the marker is not here", x.Decision)
	}
	if s.all.CoordinatorUnknown != "" && x.TransactionalID == "" {
		d.add("coordinator", "%s", s.all.CoordinatorUnknown)
	}
	if x.Hanging {
		d.add("to end it", "%s", visible.Command(incident.AbortCommand(s.result, x)...))
	}
	return d
}

func markerWord(st replica.TransactionState) string {
	if st == replica.TransactionCommitted {
		return "COMMIT"
	}
	return "ABORT"
}

func (s *txnsScreen) hints() []keyHint { return []keyHint{{"enter", "records"}} }
