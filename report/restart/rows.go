package restart

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/report/terminal"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Limits on what is printed by default.
const (
	maxStartActions = 6  // actions of one partition directory
	maxStartRows    = 20 // rows in the table of one broker
)

// partitionRow is the table row of a partition directory that the start affects.
type partitionRow struct {
	rank  int // worst first
	cells []string
	notes []string // prose
}

// Ranks of rows, worst first.
const (
	rankFails = iota
	rankUnread
	rankFollows
	rankGone
	rankStray
	rankRest
)

var startHeader = []string{"PARTITION", "OUTCOME", ">START", ">END", ">RECOVERY POINT", "EPOCHS"}

// rowName names the partition. It adds the directory if the broker has two directories of the partition in the
// same state. That happens with two disks, or because Kafka reads p-12 and p-012 as the same name.
func (t *Starts) rowName(x *model.Partition, ps *model.PartitionStart) string {
	name := page.PartitionLabel(t.Paths, x)
	if st := ps.Partition.State; st != logdir.Live {
		name += " (" + st.String() + ")"
	}
	if slices.ContainsFunc(x.Starts, func(o *model.PartitionStart) bool {
		return o != ps && o.Start == ps.Start && o.Partition.State == ps.Partition.State
	}) {
		name += " in " + ps.Partition.Dir
	}
	return name
}

// row returns the row of a partition directory. matters is false if the start changes nothing of value there.
func (t *Starts) row(x *model.Partition, ps *model.PartitionStart) (row partitionRow, matters bool) {
	name := t.rowName(x, ps)
	if ps.Loaded == nil {
		return partitionRow{rank: rankUnread, cells: []string{name, "not read", "?", "?", "?", "?"}, notes: []string{"not read: " + fmt.Sprint(ps.Err)}}, true
	}
	row = partitionRow{rank: rankRest, cells: []string{name, string(ps.Loaded.Outcome), "-", "-", "-", "-"}}
	note := func(format string, args ...any) { row.notes = append(row.notes, fmt.Sprintf(format, args...)) }
	worse := func(rank int) { row.rank, matters = min(row.rank, rank), true }
	if ps.Loaded.Outcome == broker.DirOffline || ps.Loaded.Outcome == broker.BrokerAborts {
		note("%s", ps.Loaded.Why)
		worse(rankFails)
	} else {
		row.cells = append(row.cells[:2], fmt.Sprint(ps.LogStartOffset), fmt.Sprint(ps.LogEndOffset), fmt.Sprint(ps.RecoveryPoint), narrate.StartEpochs(ps, 4))
	}
	if f := ps.Follows; f != nil && len(f.Lost) > 0 {
		note("%s", narrate.AsFollower(f))
		worse(rankFollows)
	}
	if ps.Stray != "" {
		note("%s", narrate.Stray(ps))
		worse(rankStray)
	}
	if ps.Unsure != "" {
		note("%s", ps.Unsure)
	}
	value, rest := t.actions(ps)
	if len(value) > 0 {
		worse(rankGone)
	}
	row.notes = append(row.notes, value...)
	if s := ps.BelowWatermark; s.From < s.To {
		note("%s", narrate.BelowWatermark(ps))
		worse(rankGone)
	}
	if verdict.DirectoryEffects(ps)&verdict.StartEmpties != 0 {
		note("retention then deletes every record")
		worse(rankGone)
	}
	if verdict.DirectoryEffects(ps)&verdict.StartExpires != 0 {
		note("%s in zeros", words.Count(len(ps.Undated), "sealed .timeindex ends", "sealed .timeindex files end"))
		worse(rankGone)
	}
	switch {
	case t.All:
		row.notes = append(row.notes, rest...)
	case ps.Stray == "" && ps.Partition.State != logdir.Delete:
		if s := harmlessWork(ps); s != "" {
			note("%s", s)
		}
	}
	return row, matters
}

// table returns the rows of a broker, worst first. Rows with the same notes share them, below the last of these
// rows.
func (t *Starts) table(rows []partitionRow) narrate.Table {
	slices.SortStableFunc(rows, func(a, b partitionRow) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), slices.Compare(a.notes, b.notes))
	})
	tab := narrate.Table{Header: startHeader, Limit: terminal.Limit(maxStartRows, t.All || page.ShowsDetail(t.Paths)),
		More: fmt.Sprintf("… the %d worst; %%s more with --full or --json", maxStartRows)}
	same := 0
	for i, r := range rows {
		tab.Add(r.cells...)
		same++
		if lastShown := i+1 == len(rows) || i+1 == tab.Limit; !lastShown && slices.Equal(r.notes, rows[i+1].notes) {
			continue
		}
		tab.Rows[i].Notes = slices.Clone(r.notes)
		if same > 1 && len(r.notes) > 0 {
			tab.Rows[i].Notes[0] = fmt.Sprintf("each of these %d: %s", same, r.notes[0])
		}
		same = 0
	}
	return tab
}

// actions describes the actions of a start. The result value lists the actions that remove records, and rest
// lists the harmless ones.
func (t *Starts) actions(ps *model.PartitionStart) (value, rest []string) {
	for _, x := range ps.Actions {
		if verdict.ActionMatters(ps, x) {
			value = append(value, narrate.StartAction(ps, x))
		} else {
			rest = append(rest, narrate.StartAction(ps, x))
		}
	}
	more := 0
	if len(value) > maxStartActions && !t.All && !t.Paths.Full {
		more = len(value) - maxStartActions
		value = value[:maxStartActions]
	}
	if ps.Partition.State == logdir.Delete && len(ps.Gone) > 0 {
		s := "the directory is deleted, because it was queued for deletion"
		if ps.RemovedAt >= 0 {
			s = "the directory is deleted, because the topic was deleted (" + ps.Start.Cluster.Numbering().Position(ps.RemovedAt) + ")"
		}
		value = append(value, s)
	}
	if more > 0 {
		value = append(value, "… and "+words.Quantity(more, "action")+" like these, all with --full")
	}
	return value, rest
}
