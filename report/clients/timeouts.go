package clients

import (
	"fmt"

	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// timeoutsListed limits the rows that are shown without --full or --all.
const timeoutsListed = 10

// timeouts gathers the transactions that ran into their timeout.
type timeouts struct {
	distinct map[abort]bool // a transaction has a row in each of its partitions
	records  int64
	rows     [][]string
	more     int
}

type abort struct {
	producer int64
	epoch    int16
}

// AddTimedOut adds the transactions of a partition that ran into their timeout.
func (t *Txns) AddTimedOut(p *model.Partition, list []txns.TimedOutTransaction) {
	all := &t.timeouts
	if all.distinct == nil {
		all.distinct = map[abort]bool{}
	}
	for _, x := range list {
		all.distinct[abort{x.ProducerID, x.MarkerEpoch}] = true
		all.records += x.Records
		if len(all.rows) >= timeoutsListed && !t.All && !page.ShowsAll(t.Paths) {
			all.more++
			continue
		}
		all.rows = append(all.rows, []string{
			page.PartitionLabel(t.Paths, p), words.NumberOr(x.First, "-"), words.NumberOr(x.Last, "-"), words.Comma(x.Records),
			fmt.Sprintf("%d ms", x.TimeoutMs), words.TimeOr(x.MarkerMs, "-"), visible.Escape(x.TransactionalID),
		})
	}
}

// lines returns the headline and the table, or nothing if no transaction has timed out.
func (all *timeouts) lines(width int) (out page.Lines) {
	n := len(all.distinct)
	if n == 0 {
		return nil
	}
	out.Wrapf("TIMEOUT ", "%s; read_committed consumers never get %s %s. That is normal after a producer has died, "+
		"but a stream processor that commits late has lost them.",
		words.Count(n, "transaction ran into its timeout and was aborted", "transactions ran into their timeout and were aborted"),
		words.Plural(n, "its", "their"), words.Records(all.records))
	table := page.Table{Header: []string{"PARTITION", ">FIRST", ">LAST", ">RECORDS", ">TIMEOUT", "ABORTED AT", "TRANSACTIONAL ID"}}
	for _, row := range all.rows {
		table.Add(row...)
	}
	if all.more > 0 {
		table.Note("… " + words.Comma(all.more) + " more (--full shows all)")
	}
	out.Add(fitted(&table, width, ">LAST", ">TIMEOUT", "ABORTED AT")...)
	return out
}
