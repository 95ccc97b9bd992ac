package document

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

type table struct {
	ID      string
	Columns []string
	Rows    [][]cell
	Omitted int
}

type cell struct {
	Text   string
	Link   string // an id in the page
	Detail string // folded
}

func texts(values ...string) []cell {
	row := make([]cell, len(values))
	for i, s := range values {
		row[i].Text = visible.Escape(s)
	}
	return row
}

func newTable(id string, rows [][]cell, columns ...string) table {
	return table{ID: id, Columns: columns, Rows: rows}
}

func (t *table) add(values ...string) []cell {
	t.Rows = append(t.Rows, texts(values...))
	return t.Rows[len(t.Rows)-1]
}

// First returns the table cut to n rows.
func (t table) First(n int) table {
	if len(t.Rows) > n {
		t.Rows, t.Omitted = t.Rows[:n], len(t.Rows)-n
	}
	return t
}

func holders(t verdict.Totals) string {
	if len(t.Holders) == 0 {
		return "–"
	}
	return page.Brokers(t.Holders)
}

// groupRows has one row for each consumer group that had read missing records of a partition.
func groupRows(name string, p *incident.Partition) (rows [][]cell) {
	read, effects := map[string][]incident.Loss{}, map[string]string{}
	for _, l := range p.Losses {
		if !l.Counts() {
			continue
		}
		for _, g := range l.Groups {
			l.To = &g.Read
			read[g.Group] = append(read[g.Group], l)
			// The group has one position, which is described relative to the first range.
			effects[g.Group] = cmp.Or(effects[g.Group], sentence(narrate.GroupEffect(&g)))
		}
	}
	for _, group := range slices.Sorted(maps.Keys(read)) {
		ranges := narrate.RangesOf(read[group], narrate.LossGrades...)
		rows = append(rows, texts(group, name, ranges.Where(), effects[group]))
	}
	return rows
}

func (d *Document) fillTables(inc *incident.Incident) {
	v := &d.view
	v.Groups = newTable("groups", d.groups, "Group", "Partition", "Had read", "What happens to it")
	v.Records = newTable("records", d.records, "Partition", "Offset", "Time", "Key", "Value")

	v.Topics = newTable("topics", nil, "Topic", "Lost", "Recoverable", "Partitions", "Still held by")
	for _, t := range v.Verdict.Topics() {
		v.Topics.add(t.Name, t.Lost().Cell(), t.Recoverable.Cell(), words.Comma(t.Partitions), holders(t.Totals))
	}

	v.Affected = newTable("partitions", nil, "Partition", "Lost", "Recoverable", "Verdict", "Still held by")
	for i, p := range v.Partitions {
		p.ID = fmt.Sprint("p", i)
		lost := words.If(p.incomplete && p.gone.Partitions == 0, "?", p.gone.Lost().Cell())
		v.Affected.add(p.Name, lost, p.gone.Recoverable.Cell(), p.Class.Word(), holders(p.gone))[0].Link = p.ID
	}

	v.Findings = newTable("findings", nil, "Verdict", "Finding")
	v.Unknown = newTable("unknown", nil, "Open question or limit")
	for _, limit := range v.Limits {
		v.Unknown.add(limit)
	}
	for _, question := range slices.Sorted(maps.Keys(d.unknowns)) {
		v.Unknown.add(question + " (" + words.Some(d.unknowns[question], 5) + ")")
	}
	for _, s := range v.Statements {
		switch s.Class {
		case verdict.NotRead:
			v.Unknown.add("Could not read " + s.Text)
		case verdict.Undetermined:
			v.Unknown.add(words.Capital(s.Text))
		case verdict.Damaged, verdict.Differs, verdict.Warning, verdict.OK:
			v.Findings.add(s.Word, s.Text)[1].Detail = s.Detail
		}
	}

	v.Brokers = newTable("brokers", nil, "Broker", "Log directory", "Partitions", "Cluster")
	for _, b := range inc.Case.Brokers {
		for _, dir := range b.Dirs {
			v.Brokers.add(b.String(), dir.Path, words.Comma(len(dir.Partitions)), b.ClusterID)
		}
	}
}
