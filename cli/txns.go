package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/replica/transactions"
	"kafsck/report"
	"kafsck/report/clients"
	"kafsck/verdict"
)

type txnsOptions struct {
	all       bool
	producers producerFlag
	ids       input.Patterns
	states    stateFlag
}

// producerFlag is --producer-id, repeatable.
type producerFlag []int64

func (f *producerFlag) String() string { return "" }
func (f *producerFlag) Type() string   { return "N" }

func (f *producerFlag) Set(s string) error { return eachItem(s, f.add) }

func (f *producerFlag) add(s string) error {
	n, err := parse.Number(s)
	if err != nil {
		return fmt.Errorf("want a number, 0 or more")
	}
	*f = append(*f, n)
	return nil
}

// stateFlag is --state, repeatable.
type stateFlag []string

func (f *stateFlag) String() string { return "" }
func (f *stateFlag) Type() string   { return "STATE" }

func (f *stateFlag) Set(s string) error { return eachItem(parse.Word(s), f.add) }

func (f *stateFlag) add(s string) error {
	switch s {
	case "open", "hanging", "committed", "aborted":
		*f = append(*f, s)
		return nil
	}
	return fmt.Errorf("want open, hanging, committed or aborted")
}

func newTxnsCommand(a *console.App) *cobra.Command {
	o := &txnsOptions{}
	cmd := &cobra.Command{
		Use:   "txns PATH...",
		Short: "Show open and hanging transactions and the last stable offset",
		Long: `Show the open and hanging transactions of each replica, its last stable offset, and
markers that one replica has and another lacks. A transaction hangs if nothing will
ever end it; read_committed consumers then stop at its first offset.
Finished transactions are counted; --all lists them. After a loss, committed transactions
that are visible only in part are listed with their records. So are those that ran into
their timeout, as far as __transaction_state still has them.

Include the brokers that hold __transaction_state among the PATHs: the coordinator's
state distinguishes a hanging transaction from an open one, and gives its
transactional id. Without it, a transaction counts as hanging only once it has been
open for longer than transaction.max.timeout.ms.` + pathHelp + exitHelp(
			"0  no transaction hangs; open transactions are normal",
			"1  a transaction hangs or is visible only in part, a producer is blocked, or a replica lacks a marker",
			"2  something could not be read (3: both)"),
		Example: `  kafsck txns copies/
  kafsck txns --topic orders --all copies/
  kafsck txns --state hanging --json copies/
  kafsck txns --transactional-id 'billing-*' copies/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, judging(txnsCase)) },
	}
	f := cmd.Flags()
	addInputFlags(f)
	addFullFlag(f)
	addJudgeFlags(f)
	f.BoolVar(&o.all, "all", false, "also show finished transactions, and partitions that have only finished ones")
	f.Var(&o.producers, "producer-id", "only transactions of this producer id (repeatable)")
	f.Var(&o.ids, "transactional-id", "only transactions of transactional ids that match, such as 'billing-*' (repeatable)")
	f.Var(&o.states, "state", "only transactions that are open, hanging, committed or aborted (repeatable)")
	addMaxTimeoutFlag(f)
	return cmd
}

// filtered reports whether only some transactions were asked for.
func (o *txnsOptions) filtered() bool { return len(o.producers)+len(o.ids)+len(o.states) > 0 }

// finished reports whether finished transactions are listed.
func (o *txnsOptions) finished() bool {
	if len(o.states) > 0 {
		return slices.Contains(o.states, "committed") || slices.Contains(o.states, "aborted")
	}
	return o.all
}

func (o *txnsOptions) keeps(state string, x *transactions.Transaction, id string) bool {
	return (len(o.producers) == 0 || slices.Contains(o.producers, x.ProducerID)) &&
		(len(o.states) == 0 || slices.Contains(o.states, state)) &&
		(len(o.ids) == 0 || id != "" && o.ids.Match(id))
}

// txnsCase runs the verb on discovered inputs.
func txnsCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *txnsOptions, opt incident.Options) error {
	opt.Transactions = true
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	// Compare is set only after opening, because opening with it reports every partition that was not copied as an
	// error.
	s.inc = s.inc.With(func(opt *incident.Options) { opt.Compare = true })
	tracer := s.inc.Tracer(false)
	var partial []txns.PartialTransaction
	var untraced bool
	var blocked []txns.BlockedProducer
	judge := s.inc.TransactionJudge(txns.TransactionOptions{})
	var tx *txns.Transactions // of the current partition
	var timedOut []txns.TimedOutTransaction
	told := 0 // failed reads of __transaction_state
	fail := func(p *model.Partition, list ...logdir.PathError) {
		for _, e := range list {
			if !slices.ContainsFunc(p.Errors, func(x logdir.PathError) bool { return x.Error() == e.Error() }) {
				p.Errors = append(p.Errors, e)
				s.scope.Errors++
			}
		}
	}
	bits := func(p *model.Partition) verdict.Status {
		tx = judge.Judge(ctx, p)
		fail(p, tx.Errors...)
		var failed []logdir.PathError
		timedOut, failed = judge.TimedOut(ctx, p)
		timedOut = lists.Filter(timedOut, func(x txns.TimedOutTransaction) bool {
			return o.keeps(string(x.State), &x.Transaction, x.TransactionalID)
		})
		fail(p, failed...)
		fail(p, judge.Errors()[told:]...)
		told = len(judge.Errors())
		if o.filtered() {
			tx.Keep(o.keeps)
		}
		tracer.Add(ctx, p)
		return verdict.StatusOf(tx.Counts(), false)
	}
	later := func() {
		trace := tracer.Finish(ctx)
		partial = slices.DeleteFunc(trace.Partial, func(t txns.PartialTransaction) bool {
			return !o.keeps("committed", &transactions.Transaction{ProducerID: t.ProducerID}, t.TransactionalID)
		})
		blocked = lists.Filter(judge.Blocked(ctx), func(b txns.BlockedProducer) bool {
			return o.keeps("hanging", &transactions.Transaction{ProducerID: b.ProducerID}, b.TransactionalID)
		})
		a.Fail(verdict.StatusOf(len(blocked) > 0, false))
		a.ComplainAll(trace.Errors)
		untraced = trace.Untraced && len(trace.Errors) == 0
		a.Fail(verdict.StatusOf(len(partial) > 0 && partial[0].Proven, len(trace.Errors) > 0))
	}
	// each calls f for every selected finished transaction of a copy, until f returns false.
	each := func(p *model.Partition, c *model.Copy, f func(x *transactions.Transaction, id string) bool) {
		for x, err := range c.Log.Transactions(ctx) {
			if err != nil {
				if ctx.Err() == nil {
					fail(p, logdir.PathError{Path: c.Dir, Err: err})
					a.Fail(exit.Incomplete)
				}
				return
			}
			if x.State == transactions.Open {
				return // the finished ones come first
			}
			id := judge.TransactionalID(ctx, p, x.ProducerID)
			if o.keeps(string(x.State), &x, id) && !f(&x, id) {
				return
			}
		}
	}
	return s.writeOutput(ctx, verbOutput{
		verb: "txns", question: asks("txns"), bits: bits, later: later,
		end: func(j *report.JSON) {
			j.PartialTransactions(partial)
			for _, b := range blocked {
				j.CaseFindings(s.c, []finding.Finding{b.Finding})
			}
		},
		lines: func(j *report.JSON, p *model.Partition) {
			if o.finished() {
				for i := range tx.Copies {
					c := tx.Copies[i].Copy
					each(p, c, func(x *transactions.Transaction, id string) bool {
						j.FinishedTransaction(p, c, x, id)
						return j.Err() == nil
					})
				}
			}
			j.TimedOutTransactions(p, timedOut)
			j.Transactions(p, tx)
			j.Remedies(p, clients.Remedies(s.paths, p, tx))
			j.Missed(p, func(m *model.Missed) bool { return slices.Contains(tx.Missed, m) })
		},
		text: func() (func(*model.Partition), func() error) {
			t := &clients.Txns{Paths: s.paths, Scope: &s.scope, All: o.all, Filtered: o.filtered()}
			if !s.paths.Full {
				t.Width = console.TerminalWidth(a.RawOut)
			}
			add := func(p *model.Partition) {
				var finished []clients.Finished
				if o.finished() {
					finished = finishedOf(tx, func(c *model.Copy, f func(x *transactions.Transaction, id string) bool) { each(p, c, f) })
				}
				t.AddTimedOut(p, timedOut)
				t.Add(p, tx, finished)
			}
			return add, func() error {
				s.explainErrors()
				t.Partial, t.Untraced = partial, untraced
				for _, b := range blocked {
					t.Blocked = append(t.Blocked, b.TransactionalID)
				}
				return t.Print(a.Stdout)
			}
		},
	})
}

// finishedOf lists the finished transactions of each copy. Live replicas that hold the same
// are listed once.
func finishedOf(tx *txns.Transactions, each func(*model.Copy, func(*transactions.Transaction, string) bool)) []clients.Finished {
	var out []clients.Finished
	for i := range tx.Copies {
		c := tx.Copies[i].Copy
		if !tx.Copies[i].Any() || slices.ContainsFunc(out, func(f clients.Finished) bool { return f.Copy.Log.SameBlocks(c.Log) }) {
			continue
		}
		f, ids := clients.Finished{Copy: c}, map[int64]string{}
		f.ID = func(producer int64) string { return ids[producer] }
		each(c, func(x *transactions.Transaction, id string) bool {
			if len(f.List) == clients.MaxFinished {
				f.More++
				return true
			}
			f.List = append(f.List, *x)
			ids[x.ProducerID] = id
			return true
		})
		out = append(out, f)
	}
	return out
}
