package clients

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

// openRow is one open transaction and the copies that hold it.
type openRow struct {
	*txns.OpenTransaction
	copies []*txns.CopyTransactions
	live   bool // on some live replica
	// behind is set if the transaction has ended in the leader's log, and these copies have not fetched its marker yet.
	behind bool
}

// leaderCopy returns the transactions in the leader's replica, or nil if there is no leader or its log is not
// among the inputs.
func leaderCopy(p *model.Partition, tx *txns.Transactions) *txns.CopyTransactions {
	for c := range lists.Pointers(tx.Copies) {
		if ruling(p, c.Copy) && !c.Copy.Extra {
			return c
		}
	}
	return nil
}

// ended reports whether a transaction that is open on followers has ended on the leader. That is so if the
// leader's log covers the transaction, is longer than the followers' logs, and does not list it as open.
func (r *openRow) ended(leader *txns.CopyTransactions) bool {
	if leader == nil || slices.Contains(r.copies, leader) || r.Hanging || r.MarkerMissed {
		return false
	}
	log := leader.Copy.Log
	for _, c := range r.copies {
		if c.Copy.Log.LogEndOffset >= log.LogEndOffset {
			return false
		}
	}
	return log.LogStartOffset <= r.First && r.Last < log.LogEndOffset && leader.Any()
}

// openRows merges the same open transaction of several replicas into one row. The row describes the leader's copy
// if it has the transaction, and otherwise the first copy.
func openRows(p *model.Partition, tx *txns.Transactions) (out []openRow) {
	type key struct {
		producer, first int64
		epoch           int16
	}
	at := map[key]int{}
	for c := range lists.Pointers(tx.Copies) {
		for x := range lists.Pointers(c.Open) {
			k := key{x.ProducerID, x.First, x.ProducerEpoch}
			n, known := at[k]
			if !known {
				n = len(out)
				at[k] = n
				out = append(out, openRow{OpenTransaction: x})
			}
			r := &out[n]
			if r.copies = append(r.copies, c); len(r.copies) > 1 && ruling(p, c.Copy) {
				r.OpenTransaction = x
			}
			r.live = r.live || c.Copy.State == replica.Live && !c.Copy.Extra
		}
	}
	leader := leaderCopy(p, tx)
	for i := range out {
		out[i].behind = out[i].ended(leader)
	}
	lists.SortStableBy(out, func(r openRow) int64 { return r.First })
	return out
}

func ruling(p *model.Partition, c *model.Copy) bool {
	return p.Ruling.Leader != nil && *p.Ruling.Leader == c.Broker && c.State == replica.Live
}

// endedText counts the finished transactions of the copy that has the most.
func endedText(tx *txns.Transactions) string {
	var most *txns.CopyTransactions
	for c := range lists.Pointers(tx.Copies) {
		if most == nil || c.Committed+c.Aborted > most.Committed+most.Aborted {
			most = c
		}
	}
	return narrate.EndedTransactions(most)
}

func (t *Txns) openTable(rows []openRow) []string {
	if len(rows) == 0 {
		return nil
	}
	ids := slices.ContainsFunc(rows, func(r openRow) bool { return r.TransactionalID != "" })
	tab := page.Table{Header: []string{"STATE", ">PRODUCER", ">EPOCH", ">FIRST", ">LAST", ">RECORDS", "SINCE", "BROKER"}}
	if ids {
		tab.Header = append(tab.Header, "TRANSACTIONAL ID")
	}
	for i, r := range rows {
		if i == openListed && !t.All && !page.ShowsAll(t.Paths) {
			tab.Note("… " + words.Count(len(rows)-openListed, "more", "more") + " (--full shows all)")
			break
		}
		state := "open"
		switch {
		case r.behind:
			state = "lagging"
		case r.Hanging:
			state = "hanging"
		}
		first := fmt.Sprint(r.First)
		if r.FromSnapshot {
			first += "*"
		}
		cells := []string{state, fmt.Sprint(r.ProducerID), producerEpochs(&r.Transaction), first, words.NumberOr(r.Last, "-"), words.Comma(r.Records), words.TimeOr(r.SinceMs, "-"), holders(r.copies)}
		if ids {
			cells = append(cells, r.TransactionalID)
		}
		tab.Add(cells...)
	}
	lines := append([]string{""}, fitted(&tab, t.Width, ">EPOCH", ">LAST", ">RECORDS", "SINCE")...)
	if slices.ContainsFunc(rows, func(r openRow) bool { return r.FromSnapshot }) {
		lines = append(lines, "  *: below the log start; known from a producer snapshot")
	}
	return append(lines, "")
}

// holders names the brokers of copies, with the state of those that are not live.
func holders(copies []*txns.CopyTransactions) string {
	var names []string
	for _, c := range copies {
		names = lists.AppendNew(names, page.CopyName(c.Copy))
	}
	return strings.Join(names, ", ")
}

// whys explains why each transaction is open or hanging. Transactions that are open but not hanging share one
// explanation.
func whys(rows []openRow, all bool) []string {
	var lines page.Lines
	said := map[string]bool{}
	var n, left int
	for _, r := range rows {
		if r.behind {
			continue
		}
		if !r.Hanging && said[r.Why] && r.Uncertain == "" {
			continue
		}
		if said[r.Why] = true; n >= whysListed && !all {
			left++
			continue
		}
		n++
		lines.WideRow(2, words.If(r.Hanging, "hanging", "open"), narrate.WhyOpen(r.OpenTransaction))
	}
	if left > 0 {
		lines.Add("  … " + words.Count(left, "more reason (--full shows all)", "more reasons (--full shows all)"))
	}
	return lines
}

func producerEpochs(x *transactions.Transaction) string {
	if x.SpansEpochs() {
		return fmt.Sprintf("%d–%d", x.FirstEpoch, x.ProducerEpoch)
	}
	return fmt.Sprint(x.ProducerEpoch)
}
